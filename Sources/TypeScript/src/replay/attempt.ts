/** One run of an agent under one lease. */

import { setTimeout as sleep } from "node:timers/promises";
import { Interrupted } from "../errors.ts";
import { type Lease, NoRoomForChild } from "../transport/lease.ts";
import type { ErrorClasses } from "../values/error-classes.ts";
import { digest } from "../values/text.ts";
import { AttemptFiles } from "./attempt-files.ts";
import { CaughtErrors } from "./caught-errors.ts";
import { type Entry, History } from "./history.ts";
import type { Content, Operation } from "./operation.ts";
import { Readiness } from "./readiness.ts";
import type { Slots } from "./slots.ts";
import { StoredPath } from "./stored-path.ts";
import { Stream } from "./stream.ts";
import { type Call, Level } from "./tree.ts";

const SETTLE_MILLISECONDS = 5;
const REVIEW_MILLISECONDS = 100;
/** How long work outside of checkpoints keeps a waiting agent in memory. */
const OTHER_WORK_SECONDS = 600;
/** Before a long delay, work that has started together with it gets this long. */
const LONG_DELAY_SECONDS = 5;
const MOST_WAITS = 1_000;
const MOST_IDLE_ATTEMPTS = 256;
/** An agent whose replay is long stays in memory for a multiple of `idleSeconds`. */
const CALLS_PER_IDLE_PERIOD = 100;
const MOST_IDLE_PERIODS = 60;
/** After this many refused calls, further ones never return, so that a loop with a `catch` ends. */
const MOST_INTERRUPTIONS = 10_000;

/** What the attempts of a worker share. */
export interface Host {
  readonly version: string | undefined;
  readonly runAhead: boolean;
  readonly errors: ErrorClasses;
  readonly slots: Slots;
  idleSeconds: number;
  settleSeconds: number;
  warn(message: string): void;
  /** Only a test with `explicit` has it. It gets what the agent does, and what to write instead. */
  onInference?: (attempt: Attempt, finding: string, remedy: string) => void;
  /** Only a test has it, in place of `AMAS_DIRECTORY_ROOT`. */
  testDirectoryRoot?: string;
}

/** What a checkpoint's function does with the directory. The contestants of a race may only read it. */
export type DirectoryUse = "read" | "write" | "race";

/** The use of the directory by one checkpoint. A method never returns if the checkpoint may not go on. */
export interface DirectoryAccess {
  /** Before each try: waits for the turn, and restores the files. */
  begin(): Promise<void>;
  /** After a try that another one follows: takes back its changes, and passes the turn on. */
  discard(): Promise<void>;
  /** After the last try: adds the snapshot to a value, or takes back the changes of an error. */
  end(content: Content): Promise<void>;
  /** Passes the turn on, once the content is stored. */
  release(content?: Content): Promise<void>;
}

/** Where `ctx.directory` takes part in an attempt. */
export interface DirectoryHooks {
  readonly path: string;
  /** The packs of the last snapshot, if the step has stored one. */
  readonly newSnapshot: readonly string[] | undefined;
  accessFor(call: Call, use: DirectoryUse): DirectoryAccess;
  /** Returns when the call's function may get an inner outcome. Only a replayed outcome has an entry. */
  resume(call: Call, outcome?: Entry): Promise<void>;
  /** Gets the turn for the function around a wait. Taking the outcome holds back the writes of the turn's holder. */
  beforeTaking(wait: Call): Promise<void>;
  /** In a backtest: takes each record whose outcome the run gets. */
  noteRecord(entry: Entry): void;
  /** In a test: fails the attempt if the agent has changed the directory outside of checkpoints. */
  checkUnchanged(): Promise<void>;
  /** Removes the files after the end of the lease. */
  close(): Promise<void>;
}

/** Where a backtest takes part in an attempt. */
export interface BacktestHooks {
  /** Takes the place of replaying or running the call. */
  perform(call: Call, operation: Operation): Promise<void>;
  noteModelCall(level: Level, isReplayed: boolean): void;
  /** Waits until the losers of races have reached their records, after the level's function has returned. */
  drain(level: Level): Promise<void>;
  /** The fields of the protocol's `replay`, besides the outcome. */
  report(hasReturned: boolean): object;
}

export type Ending =
  | { kind: "result"; value: unknown }
  | { kind: "failure"; error: unknown }
  | { kind: "suspension"; waits: string[] }
  | { kind: "release" }
  | { kind: "end of dry replay" };

export class Attempt {
  readonly lease: Lease;
  readonly host: Host;
  readonly history: History;
  readonly stream: Stream;
  readonly files: AttemptFiles;
  readonly caught = new CaughtErrors();
  readonly readiness = new Readiness();
  /** The digest of the worker's version. */
  readonly version: string | undefined;
  /** The unfinished calls of all levels. */
  readonly calls = new Set<Call>();
  readonly ended: Promise<Ending>;
  /** In a recorded step without a version: the digest of the program and of the agent's function. */
  agentCode = "";
  top?: Level;
  backtest?: BacktestHooks;
  directory?: DirectoryHooks;
  ending?: Ending;
  callCount = 0;
  /** The running requests that are no calls, such as those for a model. */
  requests = 0;
  /** The checkpoints without `readOnly` whose functions run or are about to. */
  effects = 0;
  /** True if its running work is not expected to finish. */
  isStalled = false;
  /** Writes to the task's journal and the worker's log. */
  warn: (message: string) => void = (message) => this.host.warn(message);
  #resolveEnded: (ending: Ending) => void = () => {};
  #review?: NodeJS.Timeout;
  #interruptions = 0;

  constructor(lease: Lease, host: Host) {
    this.lease = lease;
    this.host = host;
    this.history = new History(lease);
    this.stream = new Stream(lease, (error) => this.fail(error));
    this.files = new AttemptFiles(this);
    this.version = host.version && digest(host.version);
    this.ended = new Promise((resolve) => {
      this.#resolveEnded = resolve;
    });
    lease.signal.addEventListener("abort", () => this.fail(lease.signal.reason));
    lease.onFailure = (error): void => this.fail(error);
  }

  /** A running effect could use an uncommitted value through a variable, without making another call. */
  get mayRunAhead(): boolean {
    return this.host.runAhead && this.effects === 0 && !this.lease.job.dry_replay && !this.backtest;
  }

  openLevel(call?: Call): Level {
    const stored = this.backtest ? [] : this.history.callsOf(call ? `${call.name}/` : "");
    const { directory } = this;
    return new Level(call, new StoredPath(stored), {
      beforeDelivery: directory && call && (async (entry) => call.inner && directory.resume(call, entry)),
      version: this.version,
      isOpen: () => !this.ending,
      isBusy: () => this.requests > 0,
      fail: (error) => this.fail(error),
    });
  }

  /** The first ending counts. No call starts after it. */
  end(ending: Ending): void {
    this.ending ??= ending;
    this.#resolveEnded(this.ending);
    clearTimeout(this.#review);
  }

  /** The agent does not get the error. If it caught that, it would take a branch that its replay does not take. */
  fail(error: unknown): void {
    this.end(error instanceof NoRoomForChild ? { kind: "release" } : { kind: "failure", error });
  }

  /** Runs a request whose failure ends the attempt. */
  async request<Value>(action: () => Promise<Value>): Promise<Value> {
    this.requests++;
    try {
      return await action();
    } catch (error) {
      this.fail(error);
      throw error;
    } finally {
      this.requests--;
    }
  }

  hasCall(matches: (call: Call) => boolean): boolean {
    for (const call of this.calls) if (matches(call)) return true;
    return false;
  }

  /** Waits for running work, for up to `settleSeconds`. */
  async settle(isRunning: () => boolean): Promise<void> {
    const start = this.lease.elapsed;
    const mayFinish = (): boolean => !this.isStalled && !this.lease.signal.aborted;
    while (isRunning() && mayFinish() && this.lease.elapsed < start + this.host.settleSeconds) {
      await sleep(SETTLE_MILLISECONDS);
    }
  }

  /**
   * Throws in the agent, so that it frees what it shares with other tasks, such as a semaphore. A checkpoint's function
   * is not unwound, because its `catch` may have effects.
   */
  interrupt(level: Level, reject: (error: Interrupted) => void): void {
    if (level.call || this.ending?.kind === "suspension") return;
    this.refuse(reject, this.lease.signal.reason ?? new Interrupted("the attempt has ended"));
  }

  /** Rejects a call that does not run. */
  refuse(reject: (error: Error) => void, error: Error): void {
    if (++this.#interruptions <= MOST_INTERRUPTIONS) setImmediate(reject, error);
  }

  /** Frees the slot of an agent that only waits, and later suspends it. Called whenever a call parks or finishes. */
  watchForIdleness(since = this.lease.elapsed, milliseconds = 0): void {
    clearTimeout(this.#review);
    if (this.ending || this.calls.size === 0) return;
    this.#review = setTimeout(() => this.#suspendIfIdle(since), milliseconds).unref();
  }

  #secondsInMemory(since: number): number {
    if (!this.top?.root.isBlocked) return OTHER_WORK_SECONDS;
    if (this.host.slots.idleCount > MOST_IDLE_ATTEMPTS) return 0;
    const periods = Math.min(Math.max(this.callCount / CALLS_PER_IDLE_PERIOD, 1), MOST_IDLE_PERIODS);
    const seconds = periods * this.host.idleSeconds;
    const mayWake = this.hasCall(({ state, dueAt }) => state === "parked" && dueAt <= since + seconds);
    return mayWake ? seconds : Math.min(seconds, LONG_DELAY_SECONDS);
  }

  #suspendIfIdle(since: number): void {
    if (!this.hasCall(({ state }) => state === "parked")) return;
    const parked = [...this.calls].filter((call) => call.state === "parked");
    if (parked.length === 0 || this.requests > 0 || this.hasCall((call) => call.isBusy)) {
      this.watchForIdleness(this.lease.elapsed, REVIEW_MILLISECONDS);
      return;
    }
    const { slots } = this.host;
    slots.markIdle(this);
    if (this.lease.elapsed < since + this.#secondsInMemory(since)) {
      this.watchForIdleness(since, REVIEW_MILLISECONDS);
      return;
    }
    slots.remove(this);
    // An earlier delay wakes the step before the later ones are due.
    parked.sort((first, second) => first.dueAt - second.dueAt);
    const needed = parked.filter((_, index) => !parked[index - 1]?.dueAt);
    this.end({ kind: "suspension", waits: (parked.length > MOST_WAITS ? needed : parked).map(({ name }) => name) });
  }
}
