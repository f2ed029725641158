/**
 * Returns the outcomes of one level to the agent in the order of storing, one in each turn of the event loop. The agent
 * has then reacted to one before it gets the next, in the first attempt and in a replay alike.
 */

import { Diverged } from "../errors.ts";
import type { Entry } from "./history.ts";
import { stemOf } from "./names.ts";
import type { StoredPath } from "./stored-path.ts";
import { TimedCalls } from "./timing.ts";

/** How long a replay waits for a missing call. Unchanged code is more likely slow than on another path. */
const OTHER_VERSION_SECONDS = 5;
const SAME_VERSION_SECONDS = 20;
/** How much longer unchanged code may take while it wants to do nothing new. The attempt is then retried. */
const OVERTAKEN_SECONDS = 280;
/** Ticks are counted instead of time, so that a blocked event loop does not end that wait. */
const TICK_SECONDS = 0.1;

/** Settles the promise of a call, if there is an outcome. */
export type Delivery = (() => void) | undefined;

export interface Surroundings {
  readonly version: string | undefined;
  isOpen(): boolean;
  /** Whether the agent waits for the cluster outside of checkpoints, as in a model call. */
  isBusy(): boolean;
  fail(error: unknown): void;
  /** Returns when the level's code may continue. A replayed outcome has its entry. */
  beforeDelivery?: (entry: Entry | undefined) => Promise<void>;
}

export class Order {
  readonly path: StoredPath;
  readonly timedCalls: TimedCalls;
  readonly #surroundings: Surroundings;
  readonly #replayed: Promise<void>;
  readonly #reached = new Map<Entry, { load: () => Promise<Delivery>; time: number }>();
  /** What waits for the end of the replay: calls, and whether each is new. */
  readonly #held = new Map<string, boolean>();
  readonly #removedStems = new Set<string>();
  #delivered: Promise<unknown> = Promise.resolve();
  #exclusiveWrite: Promise<unknown> = this.#delivered;
  #wake?: () => void;

  constructor(path: StoredPath, surroundings: Surroundings) {
    this.path = path;
    this.timedCalls = new TimedCalls(path);
    this.#surroundings = surroundings;
    this.#replayed = this.#replay().catch(surroundings.fail);
  }

  /** `load` gives the entry's outcome, unless it is pending. */
  reach(entry: Entry, load?: () => Promise<Delivery>): void {
    if (load && this.path.ahead.has(entry)) this.#reached.set(entry, { load, time: performance.now() });
    else if (load) void this.#deliver(load(), entry);
    this.path.reach(entry);
    this.#wake?.();
  }

  /** Nothing new happens before the whole stored path has been replayed. Returns false if the level has ended. */
  async afterReplay(subject: string, isNew: boolean): Promise<boolean> {
    this.#held.set(subject, isNew);
    await this.#replayed;
    this.#held.delete(subject);
    return this.#surroundings.isOpen();
  }

  /** `write` must call the lease synchronously, so that the order of storing is that of these calls. */
  commit(write: () => Promise<Delivery>): Promise<unknown> {
    return this.#deliver(this.#exclusiveWrite.then(write));
  }

  /** Writes only when the agent has reacted to all earlier outcomes, and holds back later writes. */
  commitAlone(write: () => Promise<Delivery>): Promise<unknown> {
    const written = this.#delivered.then(() => new Promise(setImmediate)).then(write);
    this.#exclusiveWrite = written.catch(() => {});
    return this.#deliver(written);
  }

  #deliver(outcome: Promise<Delivery>, entry?: Entry): Promise<unknown> {
    const ready = outcome.catch(this.#surroundings.fail);
    this.#delivered = this.#delivered
      .then(async () => {
        const delivery = await ready;
        await new Promise(setImmediate);
        if (delivery && this.#surroundings.beforeDelivery) await this.#surroundings.beforeDelivery(entry);
        if (delivery) delivery();
      })
      .catch(this.#surroundings.fail);
    return this.#delivered;
  }

  async #replay(): Promise<void> {
    for (const entry of this.path.required) {
      if (this.path.ahead.has(entry)) await this.#awaitCall(entry);
      if (!this.#surroundings.isOpen()) return;
      // A new call in its place may be the same work under another name.
      if (this.path.passedOver.has(entry) && this.#newCall) throw this.#divergence(entry);
      const reached = this.#reached.get(entry);
      this.#reached.delete(entry);
      if (reached) {
        await this.#holdBack(entry, reached.time);
        await this.#deliver(reached.load(), entry);
      }
      this.timedCalls.notePassed(entry);
    }
  }

  async #holdBack(entry: Entry, reachedTime: number): Promise<void> {
    const { isOpen, isBusy } = this.#surroundings;
    while (isOpen()) {
      const milliseconds = this.timedCalls.delayOf(entry, reachedTime, isBusy());
      if (milliseconds <= 0) return;
      await this.#tick(Math.min(milliseconds, TICK_SECONDS * 1_000));
    }
  }

  async #awaitCall(entry: Entry): Promise<void> {
    const { version, isOpen, isBusy } = this.#surroundings;
    const isSameVersion = version !== undefined && entry.notes.version === version;
    let seconds = (isSameVersion ? SAME_VERSION_SECONDS : OTHER_VERSION_SECONDS) + 2 * (entry.notes.seconds ?? 0);
    await new Promise(setImmediate);
    while (this.path.ahead.has(entry) && isOpen()) {
      const isOvertaken = this.path.lastReached > entry.sequence;
      const mayBeRemoved = isOvertaken && !isSameVersion && !this.#newCall;
      if (mayBeRemoved && (seconds <= 0 || this.#removedStems.has(stemOf(entry.name)))) {
        this.#removedStems.add(stemOf(entry.name));
        this.path.passOver(entry);
      } else if (seconds <= -OVERTAKEN_SECONDS && !this.#newCall) {
        throw new Error(`the replay has not reached the stored "${entry.name}"; it may be waiting for a lock`);
      } else if (seconds <= 0 && (this.#newCall || !isSameVersion)) {
        throw this.#divergence(entry);
      } else if ((await this.#tick()) && (isOvertaken || this.#held.size > 0) && !isBusy()) {
        seconds -= TICK_SECONDS;
      }
    }
  }

  get #newCall(): string | undefined {
    return [...this.#held].find(([, isNew]) => isNew)?.[0];
  }

  #divergence(entry: Entry): Diverged {
    return new Diverged(
      `the replay has diverged: it got to ${this.#newCall ?? "a later call"} without reaching the stored ` +
        `"${entry.name}". The code may have changed, or its path depends on something outside checkpoints.`,
    );
  }

  /** Returns false early if the agent reaches a stored call. */
  #tick(milliseconds = TICK_SECONDS * 1_000): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, milliseconds, true);
      this.#wake = (): void => {
        clearTimeout(timer);
        resolve(false);
      };
    });
  }
}
