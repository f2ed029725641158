/**
 * Follows which outcome the running code has awaited last, through V8's promise hooks. It never decides which
 * checkpoint a call gets. It shows whether two calls are in sequence or in parallel, which their timing cannot.
 */

import { promiseHooks } from "node:v8";

let lastSerial = 0;

/** An outcome that the agent has got, or the start of a level. */
export class Cause {
  readonly serial = ++lastSerial;
  readonly level: number;
  /** How many outcomes the level had returned. */
  readonly position: number;
  /** The checkpoint of the outcome; empty for the start. */
  readonly name: string;
  readonly time: number;
  /** The unsettled promises that the agent has created since: work outside of checkpoints. */
  openPromises = 0;

  constructor(level: number, position: number, name: string, time = performance.now()) {
    this.level = level;
    this.position = position;
    this.name = name;
    this.time = time;
  }
}

/** The package's own work runs under it, and passes no cause on. */
export const INTERNAL = new Cause(0, 0, "");

/** Where a call is made. */
export interface Origin {
  /** Undefined in a callback of a timer, or of a queue that other tasks share. */
  awaited: Cause | undefined;
  /** A copy of it that identifies the synchronous run of code with this call, and passes to what that run starts. */
  run: Cause;
}

const CREATED = Symbol("amas.created");
const SETTLED = Symbol("amas.settled");
const PARENT = Symbol("amas.parent");
type Tracked = Promise<unknown> & { [CREATED]?: Cause; [SETTLED]?: Cause; [PARENT]?: Tracked | null };

let awaited: Cause | undefined;
let current: Cause | undefined;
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
  const outer = { awaited, current };
  awaited = cause;
  current = cause;
  try {
    return action();
  } finally {
    awaited = outer.awaited;
    current = outer.current;
  }
}

export function currentCause(level: number): Cause | undefined {
  return current?.level === level ? current : undefined;
}

/** Continues under a copy of the cause that has no open promises. Libraries leave some that never settle. */
export function restartCount({ level, position, name, time }: Cause): Cause {
  current = new Cause(level, position, name, time);
  return current;
}

/** `latest` is the last outcome of the call's level. */
export function originOfCall(latest: Cause): Origin {
  const known = awaited?.level === latest.level ? awaited : undefined;
  if (current === awaited || current?.level !== latest.level) {
    const { position, name, time } = known ?? { ...latest, name: "" };
    current = new Cause(latest.level, position, name, time);
  }
  return { awaited: known, run: current };
}

function init(promise: Tracked, parent: Tracked | undefined): void {
  if (!current) return;
  promise[CREATED] = current;
  promise[PARENT] = parent;
  if (!parent) current.openPromises++;
}

function settled(promise: Tracked): void {
  const cause = promise[CREATED];
  if (!cause || Object.isFrozen(promise)) return;
  if (promise[PARENT] === undefined) cause.openPromises--;
  promise[PARENT] = null;
  promise[SETTLED] = current;
}

function before(promise: Tracked): void {
  const own = promise[CREATED];
  const other = promise[PARENT]?.[SETTLED];
  const isLater = own && other?.level === own.level && (other.position - own.position || other.serial - own.serial) > 0;
  awaited = isLater ? other : own;
  current = awaited;
}

function after(): void {
  awaited = undefined;
  current = undefined;
}
