/** Finds two effects that a run makes one after the other, and that its record has in the opposite order. */

import { digest } from "../values/text.ts";
import { ranBeside } from "./continuations.ts";
import type { Entry, History } from "./history.ts";
import type { Call } from "./tree.ts";
import { isIgnored } from "./triggers.ts";

interface RecordedEffect {
  /** The sequence of the outcome that its call had awaited. All that was stored up to there precedes it. */
  follows: number;
  hasInnerEffect: boolean;
}

export class Swaps {
  /** The names of the first such pair, in the order of the run. */
  first: string[] = [];
  /** The records that are effects or contain one. */
  readonly #records = new Map<Entry, RecordedEffect>();
  readonly #effects: { call: Call; name: string; follows: number }[] = [];
  #lastFollowed = 0;

  constructor(history: History) {
    this.#read(history, "", 0);
  }

  /** Takes each call of the run that gets the outcome of a record. */
  add(call: Call, reused: Entry, isReadOnly: boolean): void {
    const record = this.#records.get(reused);
    if (!record || (isReadOnly && !record.hasInnerEffect) || this.first.length > 0) return;
    if (reused.sequence <= this.#lastFollowed) {
      const early = this.#effects.find((effect) => reused.sequence <= effect.follows && precedes(effect.call, call));
      if (early) this.first = [early.name, reused.name];
    }
    this.#effects.push({ call, name: reused.name, follows: record.follows });
    this.#lastFollowed = Math.max(this.#lastFollowed, record.follows);
  }

  /** Returns whether the level has an effect. */
  #read(history: History, prefix: string, atStart: number): boolean {
    const sequences = new Map<string, number>();
    let hasEffect = false;
    for (const entry of history.callsOf(prefix).filter(({ pending }) => !pending)) {
      const follows = sequences.get(entry.notes.after?.[0] ?? "") ?? atStart;
      const hasInnerEffect = this.#read(history, `${entry.name}/`, follows);
      sequences.set(digest(entry.name), entry.sequence);
      if (entry.notes.isReadOnly && !hasInnerEffect) continue;
      this.#records.set(entry, { follows, hasInnerEffect });
      hasEffect = true;
    }
    return hasEffect;
  }
}

/** Whether the code had awaited the first call before it made the second. It compares them in their common branch. */
function precedes(first: Call, second: Call): boolean {
  const awaitables = first.enclosingAwaitables;
  for (const later of second.enclosingAwaitables) {
    const earlier = awaitables.find(({ owner }) => owner === later.owner);
    if (!earlier) continue;
    const { syncRun, continuation } = later.origin;
    if (earlier.endPosition > syncRun.position || isIgnored(earlier.promise)) return false;
    // Timing decides in which order parallel chains get a mutex.
    return !ranBeside(continuation, earlier.origin.continuation, earlier.endPosition);
  }
  return false;
}
