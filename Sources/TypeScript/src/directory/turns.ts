/** Decides which writer may change the directory. The writers that enclose it share its turn. */

import type { Attempt } from "../replay/attempt.ts";
import type { Call } from "../replay/tree.ts";
import type { Checkout } from "./checkout.ts";
import type { Verdict } from "./queue.ts";
import { NO_CHANGES } from "./tree.ts";
import type { Writer } from "./writer.ts";

export class Turns {
  /** Counts how often a writer has got the turn. */
  count = 0;
  readonly #attempt: Attempt;
  readonly #checkout: Checkout;
  #holder: Writer | undefined;
  /** The idle writers that were found to have changes, since the turn last passed. */
  readonly #dirty = new Set<Writer>();

  constructor(attempt: Attempt, checkout: Checkout) {
    this.#attempt = attempt;
    this.#checkout = checkout;
  }

  /** The writers that have the turn, from the outside. */
  get chain(): readonly Writer[] {
    return this.#holder?.chain ?? [];
  }

  /** The writers that have the turn, and are neither this one nor around it. */
  rivalsOf(writer: Writer | undefined): Writer[] {
    return this.chain.filter((each) => !writer?.chain.includes(each));
  }

  /** Whether its function only awaits inner checkpoints and waits, none of which is about to return from the history. */
  isIdle({ call }: Writer): boolean {
    const root = call.inner?.root;
    if (!root?.isBlocked || call.isOnce) return false;
    const isReturning = (inner: Call): boolean =>
      (inner.state === "held" || (inner.state === "active" && inner.abandon !== undefined)) && !inner.isStalled;
    return !this.#attempt.hasCall((inner) => isReturning(inner) && inner.branch.lineage.includes(root));
  }

  /** Takes the turn from idle rivals, unless they have changes that no snapshot has. */
  async clearFor(writer: Writer): Promise<Verdict> {
    // A checkpoint around it has ended without it.
    if (!writer.call.branch.level.admitsCalls && !this.chain.includes(writer)) return "stalled";
    const rivals = this.rivalsOf(writer);
    const [outermost] = rivals;
    if (!outermost) return "now";
    if (!rivals.every((rival) => this.isIdle(rival))) return "later";
    if (this.#dirty.has(outermost) || (await this.#checkout.findChange(outermost.inherited))) {
      this.#dirty.add(outermost);
      return "stalled";
    }
    this.release(outermost);
    return "now";
  }

  /** Only the writer and those around it may have the turn already. */
  async take(writer: Writer): Promise<void> {
    const newcomers = writer.chain.slice(this.chain.length);
    const inherited = this.#holder && newcomers.length > 0 ? await this.#checkout.capture() : NO_CHANGES;
    for (const each of newcomers) each.inherited = inherited;
    this.#holder = writer;
    this.noteActivity();
  }

  /** Call it before a function with the turn continues. */
  noteActivity(): void {
    this.count++;
    this.#dirty.clear();
  }

  /** Returns the turn to the enclosing writer. */
  release(writer: Writer): void {
    if (this.chain.includes(writer)) this.#holder = writer.parent;
    this.#dirty.clear();
  }
}
