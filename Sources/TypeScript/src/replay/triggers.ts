/**
 * Follows which outcome the running code has awaited last, through V8's promise hooks. It never decides which
 * checkpoint a call gets. It shows whether two calls are in sequence or in parallel, which their timing cannot.
 */

import { promiseHooks } from "node:v8";
import { areParallel, continued, type Strand } from "./continuations.ts";
import { Route } from "./promise-paths.ts";

let lastSerial = 0;

/** An outcome that the agent has got, or the start of a level. */
export class Cause {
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
  onHandover?: (creator: Strand | undefined, createdAt: number) => void;
  /** The branch that had left the call of this outcome behind. */
  leftBy?: object;
  /** The error of a given-up wait that the code has got on its way here. */
  givenUp?: Error;
  /** Only an outcome that follows `Cancelled` has one. */
  route?: Route;

  constructor(level: number, position: number, name: string, followsCancellation = false) {
    this.level = level;
    this.position = position;
    this.name = name;
    this.followsCancellation = followsCancellation;
  }

  /** The copy has no open promises. */
  copy(followsCancellation = this.followsCancellation): Cause {
    const copy = new Cause(this.level, this.position, this.name, followsCancellation);
    copy.time = this.time;
    copy.onHandover = this.onHandover;
    copy.leftBy = this.leftBy;
    copy.givenUp = this.givenUp;
    copy.route = this.route;
    return copy;
  }
}

/** The package's own work runs under it, and passes no cause on. */
export const INTERNAL = new Cause(0, 0, "");

/** Where a call is made. */
export interface Origin {
  /** Undefined in a timer's callback. In that of a queue that tasks share, it may be of another level. */
  awaited: Cause | undefined;
  /** A copy of it that identifies the synchronous run of code with this call, and passes to what that run starts. */
  run: Cause;
  strand?: Strand;
}

/** What is known of one promise. */
interface Trace {
  created: Cause;
  /** The serial number of the newest cause at its creation. */
  createdAt: number;
  strand: Strand | undefined;
  settled?: Cause;
  isDerived: boolean;
  /** How often it was awaited, or its `then` was called. */
  consumers: number;
  parent?: Trace;
  /** The underived promise that was created last before it. For a member of `Promise.all`, that is the result. */
  group?: Trace;
  /** How many promises have it as their `group`. */
  members: number;
  /** The causes of the members that have settled. */
  joined?: Cause;
}

const TRACE = Symbol("amas");
type Traced = Promise<unknown> & { [TRACE]?: () => Trace };

let awaited: Cause | undefined;
let current: Cause | undefined;
let strand: Strand | undefined;
let running: Trace | undefined;
let lastUnderived: Trace | undefined;
let users = 0;
let stopHooks: () => void;

/** Returns a function that ends the tracking for this caller. */
export function trackCauses(): () => void {
  if (users++ === 0) stopHooks = promiseHooks.createHook({ init, settled, before, after }) as () => void;
  return () => {
    if (--users === 0) stopHooks();
  };
}

export function withCause<Value>(cause: Cause, action: () => Value): Value {
  const outer = { awaited, current, strand };
  strand = continued(undefined, cause.position);
  awaited = cause;
  current = cause;
  try {
    return action();
  } finally {
    awaited = outer.awaited;
    current = outer.current;
    strand = outer.strand;
  }
}

export function currentCause(level: number): Cause | undefined {
  return current?.level === level ? current : undefined;
}

/** Continues under a copy of the cause that has no open promises. Libraries leave some that never settle. */
export function restartCount(cause: Cause): Cause {
  current = cause.copy();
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

/** No strand of `action` runs beside one outside it. */
export function inNewStrand<Value>(action: () => Value): Value {
  const outer = strand;
  strand = outer && continued(undefined, outer.position);
  try {
    return action();
  } finally {
    strand = outer;
  }
}

/** `latest` is the last outcome of the call's level. */
export function originOfCall(latest: Cause): Origin {
  if (current?.level !== latest.level) current = new Cause(latest.level, latest.position, "", true);
  else if (current === awaited) current = current.copy();
  return { awaited, run: current, strand };
}

/** The cause of code that has awaited both. Nothing passes from one level to another. */
function join(own: Cause, other: Cause | undefined): Cause {
  if (other?.level !== own.level) return own;
  const later = (other.position - own.position || other.serial - own.serial) > 0 ? other : own;
  const followsCancellation = own.followsCancellation || other.followsCancellation;
  const givenUp = later.givenUp ?? own.givenUp ?? other.givenUp;
  if (later.followsCancellation === followsCancellation && later.givenUp === givenUp) return later;
  return Object.assign(later.copy(followsCancellation), { givenUp });
}

function init(promise: Traced, parent: Traced | undefined): void {
  if (current === INTERNAL) return;
  const source = parent?.[TRACE]?.();
  if (source) source.consumers++;
  if (!current) return;
  const trace = {
    created: current,
    createdAt: lastSerial,
    strand,
    isDerived: Boolean(parent),
    consumers: 0,
    members: 0,
    parent: source,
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
    if (current?.onHandover && areParallel(strand, trace.strand)) current.onHandover(trace.strand, trace.createdAt);
  }
  // `Promise.all` wraps a member that is no promise.
  if (lastUnderived === trace) lastUnderived = trace.group;
  const isGroup = running?.group === trace;
  trace.settled = join(current ?? INTERNAL, isGroup ? trace.joined : undefined);
  const { route, level } = trace.settled;
  const isOlder = !trace.isDerived && trace.created.level === level && !trace.created.followsCancellation;
  if (route && isOlder && trace.consumers > 0) {
    trace.settled = trace.settled.copy();
    trace.settled.route = new Route(route, promise, isGroup && trace.members > 1);
  }
  trace.parent = undefined;
  trace.group = undefined;
}

function before(promise: Traced): void {
  running = promise[TRACE]?.();
  awaited = running && join(running.created, running.parent?.settled);
  current = awaited;
  strand = awaited && continued(running?.strand, awaited.position);
  if (awaited && running?.group) running.group.joined = join(awaited, running.group.joined);
}

function after(): void {
  awaited = undefined;
  current = undefined;
  strand = undefined;
  running = undefined;
  lastUnderived = undefined;
}
