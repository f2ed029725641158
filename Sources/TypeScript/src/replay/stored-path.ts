/** The stored calls of one level that a replay must reach, and how far it has got. */

import { digest } from "../values/text.ts";
import type { Entry } from "./history.ts";

export class StoredPath {
  /** In the order of storing. */
  readonly required = new Set<Entry>();
  /** The required entries that the replay has neither reached nor passed over. */
  readonly ahead: Set<Entry>;
  readonly passedOver = new Set<Entry>();
  lastReached = 0;
  readonly #byDigest: Map<string, Entry>;

  constructor(entries: Entry[]) {
    this.#byDigest = new Map(entries.map((entry) => [digest(entry.name), entry]));
    for (const entry of entries) {
      if (entry.discarded || (entry.pending && entry.notes.hadNoEffect)) continue;
      // A trigger that is pending or later was an error whose function is called again, and may now lead elsewhere.
      if (this.#triggersOf(entry).every((trigger) => !trigger.pending && this.required.has(trigger)))
        this.required.add(entry);
    }
    this.ahead = new Set(this.required);
  }

  /** If the code gets here without the calls that this one first had to await, they were removed. */
  reach(entry: Entry): void {
    this.passedOver.delete(entry);
    if (!this.ahead.delete(entry)) return;
    this.lastReached = Math.max(this.lastReached, entry.sequence);
    for (let trigger = this.awaitedBy(entry); trigger && this.ahead.has(trigger); trigger = this.awaitedBy(trigger)) {
      this.passOver(trigger);
    }
  }

  passOver(entry: Entry): void {
    this.ahead.delete(entry);
    this.passedOver.add(entry);
  }

  awaitedBy(entry: Entry): Entry | undefined {
    return this.named(entry.notes.after?.[0]);
  }

  named(nameDigest: string | undefined): Entry | undefined {
    return this.#byDigest.get(nameDigest ?? "");
  }

  #triggersOf(entry: Entry): Entry[] {
    return (entry.notes.after ?? []).flatMap((name) => this.#byDigest.get(name) ?? []);
  }
}
