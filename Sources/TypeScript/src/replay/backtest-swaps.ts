/** Finds two effects that a run makes one after the other, and that its record has in the opposite order. */

import { digest } from "../values/text.ts";
import type { Entry, History } from "./history.ts";
import { ranBeside } from "./strands.ts";
import type { Call } from "./tree.ts";

/** A call follows the outcome that it has awaited. A set of records is an integer with one bit for each. */
export class Swaps {
  /** The names of the first such pair, in the order of the run. */
  first: string[] = [];
  /** The records that are effects or contain one. */
  readonly #records = new Map<Entry, { bit: bigint; before: bigint; hasInnerEffect: boolean }>();
  readonly #effects: { name: string; before: bigint }[] = [];
  /** By a call's name: the records that had preceded the run's effects up to its start, and up to its end. */
  readonly #overtaken = new Map<string, { call: Call; atStart: bigint; atEnd: bigint }>();

  constructor(history: History) {
    this.#read(history, "", 0n);
  }

  /** Takes every call of the run, with the record whose outcome it gets. */
  add(call: Call, reused: Entry | undefined, isReadOnly: boolean): void {
    const atStart = this.#overtakenBefore(call);
    let atEnd = atStart;
    const record = reused && this.#records.get(reused);
    if (record && (!isReadOnly || record.hasInnerEffect)) {
      const early = atStart & record.bit ? this.#effects.find(({ before }) => before & record.bit) : undefined;
      if (early && this.first.length === 0) this.first = [early.name, reused.name];
      this.#effects.push({ name: reused.name, before: record.before });
      atEnd |= record.before;
    }
    this.#overtaken.set(call.name, { call, atStart, atEnd });
    for (const { level } of call.branch.lineage) {
      const outer = level.call && this.#overtaken.get(level.call.name);
      if (outer) outer.atEnd |= atEnd;
    }
  }

  #overtakenBefore({ origin: { run, strand }, branch: { level } }: Call): bigint {
    const awaited = this.#overtaken.get(run.name);
    // Timing decides in which order parallel chains get a mutex.
    if (awaited && !ranBeside(strand, awaited.call.origin.strand, run.position)) return awaited.atEnd;
    return (level.call && this.#overtaken.get(level.call.name)?.atStart) ?? 0n;
  }

  /** Returns the effects of a level, with those inside them. */
  #read(history: History, prefix: string, atStart: bigint): bigint {
    const through = new Map<string, bigint>();
    let all = 0n;
    for (const entry of history.callsOf(prefix).filter(({ pending }) => !pending)) {
      const before = through.get(entry.notes.after?.[0] ?? "") ?? atStart;
      const inner = this.#read(history, `${entry.name}/`, before);
      const bit = inner || !entry.notes.isReadOnly ? 1n << BigInt(this.#records.size) : 0n;
      if (bit) this.#records.set(entry, { bit, before, hasInnerEffect: inner > 0n });
      through.set(digest(entry.name), before | inner | bit);
      all |= inner | bit;
    }
    return all;
  }
}
