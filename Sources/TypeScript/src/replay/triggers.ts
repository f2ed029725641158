/**
 * Follows which outcome the running code has awaited last, through V8's promise hooks. It never decides which
 * checkpoint a call gets. It shows whether two calls are in sequence or in parallel, which their timing cannot.
 */

import v8 from "node:v8";
import { areParallel, type Continuation, continued } from "./continuations.ts";
import { PromisePath } from "./promise-paths.ts";

let lastSerial = 0;

/**
 * What has let the running code continue: an outcome that the agent has got, or the start of a level.
 *
 *     const page = await ctx.step("fetch", load); // the trigger of this call is the start of the level
 *     await ctx.step("save", () => save(page)); // the trigger of this call is the outcome of "fetch"
 */
export class Trigger {
  readonly serial = ++lastSerial;
  readonly level: number;
  /** How many outcomes the level had returned. */
  readonly position: number;
  /** The checkpoint of the outcome; empty for the start. */
  readonly name: string;
  time = performance.now();
  /** Whether the code has got `Cancelled` on its way here. */
  followsCancellation: boolean;
  /** The unsettled promises that the agent has created since: work outside of checkpoints. */
  openPromises = 0;
  /** Called when code that has awaited this outcome settles a promise that a parallel chain has created. */
  onHandover?: (creator: Continuation | undefined, createdAt: number) => void;
  /** The branch that had left the call of this outcome behind. */
  leftBehindBy?: object;
  /** The error of a given-up wait that the code has got on its way here. */
  givenUpError?: Error;
  /** Only an outcome that follows `Cancelled` has one. */
  promisePath?: PromisePath;

  constructor(level: number, position: number, name: string, followsCancellation = false) {
    this.level = level;
    this.position = position;
    this.name = name;
    this.followsCancellation = followsCancellation;
  }

  /** The copy has no open promises. */
  copy(followsCancellation = this.followsCancellation): Trigger {
    const copy = new Trigger(this.level, this.position, this.name, followsCancellation);
    copy.time = this.time;
    copy.onHandover = this.onHandover;
    copy.leftBehindBy = this.leftBehindBy;
    copy.givenUpError = this.givenUpError;
    copy.promisePath = this.promisePath;
    return copy;
  }
}

/** The package's own work runs under it, and passes no trigger on. */
export const INTERNAL = new Trigger(0, 0, "");

/** Where a call is made. */
export interface Origin {
  /** Undefined in a timer's callback. In that of a queue that tasks share, it may be of another level. */
  awaited: Trigger | undefined;
  /** A copy of `awaited` that all calls between the same two `await`s share. It passes to what that code starts. */
  syncRun: Trigger;
  continuation?: Continuation;
}

/** What is known of one promise. */
interface Trace {
  created: Trigger;
  /** The serial number of the newest trigger at its creation. */
  createdAt: number;
  continuation: Continuation | undefined;
  settled?: Trigger;
  isDerived: boolean;
  /** How often it was awaited, or its `then` was called. */
  consumers: number;
  parent?: Trace;
  parentPromise?: Promise<unknown>;
  /** The underived promise that was created last before it. For a member of `Promise.all`, that is the result. */
  group?: Trace;
  /** How many promises have it as their `group`. */
  members: number;
  /** The triggers of the members that have settled. */
  joined?: Trigger;
}

const TRACE = Symbol("amas");
type Traced = Promise<unknown> & { [TRACE]?: () => Trace };

let awaited: Trigger | undefined;
let current: Trigger | undefined;
let continuation: Continuation | undefined;
let running: Trace | undefined;
let lastUnderived: Trace | undefined;
let users = 0;
let stopHooks: () => void;

/** The levels in which a call has thrown. Their continuations keep the promises that they have awaited. */
export const levelsWithErrors = new Set<number>();

function hasPromiseHooks(): boolean {
  let isCalled = false;
  try {
    const stop = v8.promiseHooks.onInit(() => {
      isCalled = true;
    });
    void Promise.resolve();
    stop();
  } catch {
    // Another runtime may lack the function, or throw in it.
  }
  return isCalled;
}

/** Returns a function that ends the tracking for this caller. */
export function trackTriggers(): () => void {
  if (users === 0 && !hasPromiseHooks()) {
    throw new Error(
      "a worker needs Node 20 or later: this runtime lacks v8.promiseHooks. amas/client works without them.",
    );
  }
  if (users++ === 0) stopHooks = v8.promiseHooks.createHook({ init, settled, before, after }) as () => void;
  return () => {
    if (--users === 0) stopHooks();
  };
}

export function withTrigger<Value>(trigger: Trigger, action: () => Value): Value {
  const outer = { awaited, current, continuation };
  continuation = continued(undefined, trigger.position);
  awaited = trigger;
  current = trigger;
  try {
    return action();
  } finally {
    awaited = outer.awaited;
    current = outer.current;
    continuation = outer.continuation;
  }
}

export function currentTrigger(level: number): Trigger | undefined {
  return current?.level === level ? current : undefined;
}

/** Continues under a copy of the trigger that has no open promises. Libraries leave some that never settle. */
export function restartCount(trigger: Trigger): Trigger {
  current = trigger.copy();
  return current;
}

/** Call it before throwing a `Cancelled` that is no outcome of a call. */
export function noteCancellation(): void {
  current = current?.copy(true);
}

/** Whether the agent has not yet awaited a promise that the package has returned. The package is one consumer. */
export function isIgnored(promise: Traced | undefined): boolean {
  return promise?.[TRACE]?.().consumers === 1;
}

/** No continuation of `action` counts as parallel to one outside it. */
export function inNewContinuation<Value>(action: () => Value): Value {
  const outer = continuation;
  continuation = outer && continued(undefined, outer.position);
  try {
    return action();
  } finally {
    continuation = outer;
  }
}

/** `latest` is the last outcome of the call's level. */
export function originOfCall(latest: Trigger): Origin {
  if (current?.level !== latest.level) current = new Trigger(latest.level, latest.position, "", true);
  else if (current === awaited) current = current.copy();
  return { awaited, syncRun: current, continuation };
}

/** The trigger of code that has awaited both. Nothing passes from one level to another. */
function join(own: Trigger, other: Trigger | undefined): Trigger {
  if (other?.level !== own.level) return own;
  const later = (other.position - own.position || other.serial - own.serial) > 0 ? other : own;
  const followsCancellation = own.followsCancellation || other.followsCancellation;
  const givenUpError = later.givenUpError ?? own.givenUpError ?? other.givenUpError;
  if (later.followsCancellation === followsCancellation && later.givenUpError === givenUpError) return later;
  return Object.assign(later.copy(followsCancellation), { givenUpError });
}

function init(promise: Traced, parent: Traced | undefined): void {
  if (current === INTERNAL) return;
  const source = parent?.[TRACE]?.();
  if (source) source.consumers++;
  if (!current) return;
  const trace = {
    created: current,
    createdAt: lastSerial,
    continuation,
    isDerived: Boolean(parent),
    consumers: 0,
    members: 0,
    parent: source,
    parentPromise: parent,
    group: lastUnderived,
  };
  // Behind a function, it stays out of what `console.log` prints of the promise.
  promise[TRACE] = (): Trace => trace;
  if (parent && lastUnderived) lastUnderived.members++;
  if (parent) return;
  current.openPromises++;
  lastUnderived = trace;
}

function settled(promise: Traced): void {
  const trace = promise[TRACE]?.();
  if (!trace) return;
  if (!trace.isDerived && !trace.settled) {
    trace.created.openPromises--;
    if (current?.onHandover && areParallel(continuation, trace.continuation))
      current.onHandover(trace.continuation, trace.createdAt);
  }
  // `Promise.all` wraps a member that is no promise.
  if (lastUnderived === trace) lastUnderived = trace.group;
  const isGroup = running?.group === trace;
  trace.settled = join(current ?? INTERNAL, isGroup ? trace.joined : undefined);
  const { promisePath, level } = trace.settled;
  const isOlder = !trace.isDerived && trace.created.level === level && !trace.created.followsCancellation;
  if (promisePath && isOlder && trace.consumers > 0) {
    trace.settled = trace.settled.copy();
    trace.settled.promisePath = new PromisePath(promisePath, promise, isGroup && trace.members > 1);
  }
  trace.parent = undefined;
  trace.parentPromise = undefined;
  trace.group = undefined;
}

function before(promise: Traced): void {
  running = promise[TRACE]?.();
  awaited = running && join(running.created, running.parent?.settled);
  current = awaited;
  continuation = awaited && continued(running?.continuation, awaited.position);
  if (continuation && awaited && levelsWithErrors.has(awaited.level)) continuation.awaited = running?.parentPromise;
  if (awaited && running?.group) running.group.joined = join(awaited, running.group.joined);
}

function after(): void {
  awaited = undefined;
  current = undefined;
  continuation = undefined;
  running = undefined;
  lastUnderived = undefined;
}
