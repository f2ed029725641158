/** Decides which stored errors a failed attempt forgets, so that their functions are called again. */

import { RetryLater } from "../errors.ts";
import { causesOf } from "../values/stored-errors.ts";
import type { Branch, Call } from "./tree.ts";

export interface Thrown {
  call: Call;
  error: unknown;
  /** The checkpoint, and those inside it whose errors have ended its function. */
  names: string[];
  /** When the agent has got the error, and the name of that trigger. */
  delivery?: { at: number; trigger: string };
}

export class CaughtErrors {
  readonly #all = new Map<unknown, Thrown>();
  /** The errors that the agent has not gone on from. */
  readonly #unhandled = new Set<Thrown>();

  add(thrown: Thrown): void {
    this.#all.set(thrown.error, thrown);
    this.#unhandled.add(thrown);
  }

  has(error: unknown): boolean {
    return this.#all.has(error);
  }

  /** The errors to which a call may react. A branch that merely continues beside a failed one does not. */
  before(branch: Branch, beganAt: number, trigger: string | undefined): Thrown[] {
    return [...this.#unhandled].filter(({ call, delivery }) => {
      if (!delivery || delivery.at > beganAt) return false;
      const sibling = branch.lineage.findLast((outer) => !call.branch.lineage.includes(outer));
      return !sibling || sibling.openedAt > delivery.at || trigger === call.name;
    });
  }

  /** A replay throws these again. */
  markHandled(errors: Thrown[]): void {
    for (const thrown of errors) this.#unhandled.delete(thrown);
  }

  /** Removes the errors in a level that has ended, and returns the names to forget if it has failed with `error`. */
  take(root: Branch, error?: unknown): string[] {
    const causes = causesOf(error);
    const isRetryWanted = causes.some((cause) => cause instanceof RetryLater);
    const fatal = causes
      .flatMap((cause) => this.#all.get(cause) ?? [])
      .filter((thrown) => isRetryWanted || this.#unhandled.has(thrown));
    const taken = [...fatal, ...this.#unhandled].filter(({ call }) => call.branch.lineage.includes(root));
    this.markHandled(taken);
    // An earlier attempt has got further, and may have gone on from these errors.
    if (root.level.order.path.ahead.size > 0) return [];
    return [...new Set(taken.flatMap(({ names }) => names))];
  }
}
