/** Returns the outcomes of a backtest in their recorded order, for as long as the run follows the record. */

import { setTimeout as sleep } from "node:timers/promises";
import { Diverged } from "../errors.ts";
import type { Attempt } from "./attempt.ts";
import type { Entry } from "./history.ts";
import type { Delivery } from "./order.ts";
import type { Call, Level } from "./tree.ts";

/** Ticks are counted instead of time, so that a blocked event loop ends no wait. */
const TICK_MILLISECONDS = 10;
/** How long a run may make no call before an earlier record counts as skipped. */
const SKIP_TICKS = 200;
/** How long a call without a record waits for its branch to lose a race. */
const RACE_TICKS = 10;
/** How long a run may make no call before one that has lost a race counts as needed: if the run only waits, and if it works. */
const BLOCKED_TICKS = 500;
const WORKING_TICKS = 6_000;

interface Ready {
  level: Level;
  entry: Entry | undefined;
  deliver: Delivery;
}

export class BacktestOrder {
  readonly #attempt: Attempt;
  readonly #recordOf: (level: Level) => Entry[];
  /** The records whose outcomes each level has not got yet, in order. */
  readonly #ahead = new Map<Level, Set<Entry>>();
  readonly #ready: Ready[] = [];
  readonly #held: Call[] = [];
  /** The calls for which `isNeeded` has not returned true. */
  readonly #doubted = new Set<Call>();
  #idleTicks = 0;
  /** A loop that has lost a call must not wait for it in every round. */
  #hasSkipped = false;

  constructor(attempt: Attempt, recordOf: (level: Level) => Entry[]) {
    this.#attempt = attempt;
    this.#recordOf = recordOf;
    this.#run().catch((error) => attempt.fail(error));
  }

  add(level: Level, entry: Entry | undefined, deliver: Delivery): void {
    const later = this.#ready.findLastIndex((other) => (other.entry?.sequence ?? 0) <= (entry?.sequence ?? 0)) + 1;
    this.#ready.splice(later, 0, { level, entry, deliver });
    this.#idleTicks = 0;
  }

  /** The call has no outcome. The run diverges if it cannot go on without it. */
  hold(call: Call): void {
    this.#held.push(call);
    this.#idleTicks = 0;
  }

  /**
   * A call in a branch may lack a record because the branch had lost a race, and its level had ended. Returns false if
   * that happens again.
   */
  async isNeeded(call: Call): Promise<boolean> {
    const mayHaveLost = (): boolean =>
      call.branch.lineage.some(({ awaitable }) => awaitable && (awaitable.isLeftBehind || awaitable.mayHaveLost));
    this.#doubted.add(call);
    for (let ticks = 0; !this.#attempt.ending && call.state !== "finished"; ticks++) {
      if (ticks >= RACE_TICKS && (!mayHaveLost() || this.#isStuck)) {
        this.#doubted.delete(call);
        this.#idleTicks = 0;
        return true;
      }
      await sleep(TICK_MILLISECONDS);
    }
    return false;
  }

  /** The calls without a record that the run has ended without. */
  get unneeded(): Call[] {
    return [...this.#doubted];
  }

  /** Lets the losers of races reach their records, after the level's function has returned. */
  async drain(level: Level): Promise<void> {
    this.#idleTicks = 0;
    const isBusy = (): boolean => this.#ready.length > 0 || this.#idleTicks <= SKIP_TICKS;
    while (!this.#attempt.ending && this.#aheadIn(level).size > 0 && isBusy()) await sleep(TICK_MILLISECONDS);
  }

  #aheadIn(level: Level): Set<Entry> {
    const ahead = this.#ahead.get(level) ?? new Set(this.#recordOf(level));
    this.#ahead.set(level, ahead);
    return ahead;
  }

  async #run(): Promise<void> {
    const attempt = this.#attempt;
    while (!attempt.ending) {
      if (this.#deliverNext()) {
        this.#idleTicks = 0;
        await new Promise(setImmediate);
        continue;
      }
      await sleep(TICK_MILLISECONDS);
      if (attempt.requests === 0) this.#idleTicks++;
      const needed = this.#held.find((call) => attempt.calls.has(call));
      if (needed && this.#isStuck && !attempt.hasCall((call) => this.#doubted.has(call))) {
        throw new Diverged(`the run waits for "${needed.name}", which has no recorded outcome`);
      }
    }
  }

  get #isStuck(): boolean {
    const limit = this.#attempt.top?.root.isBlocked ? BLOCKED_TICKS : WORKING_TICKS;
    return this.#idleTicks > limit && !this.#attempt.hasCall((call) => call.isRunning);
  }

  #deliverNext(): boolean {
    const position = this.#ready.findIndex(({ level, entry }) => {
      const [first] = this.#aheadIn(level);
      const isAlone = this.#attempt.calls.size === 1 && this.#idleTicks > 0 && this.#hasSkipped;
      return !entry || !first || first.sequence >= entry.sequence || isAlone || this.#idleTicks >= SKIP_TICKS;
    });
    const [next] = position < 0 ? [] : this.#ready.splice(position, 1);
    if (!next) return false;
    const ahead = this.#aheadIn(next.level);
    for (const entry of ahead) {
      if (entry.sequence > (next.entry?.sequence ?? 0)) break;
      this.#hasSkipped ||= entry !== next.entry;
      ahead.delete(entry);
    }
    next.deliver?.();
    return true;
  }
}
