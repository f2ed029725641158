/** Decides which stored errors a failed attempt forgets, so that their functions are called again. */

import { OutcomeUnknown, RetryLater } from "../errors.ts";
import { leavesOf } from "../values/stored-errors.ts";
import { takeAwaited } from "./continuations.ts";
import type { Branch, Call } from "./tree.ts";
import { INTERNAL, levelsWithErrors, type Origin, withTrigger } from "./triggers.ts";

export interface Thrown {
  call: Call;
  error: unknown;
  /** The checkpoint, and those inside it whose errors have ended its function. Without those that must not run again. */
  names: string[];
  /** When the agent has got the error, and the name of that trigger. */
  delivery?: { at: number; trigger: string };
  /** Whether a checkpoint may have compensated for it. Throwing it again does not undo that. */
  isCompensated?: boolean;
}

export class CaughtErrors {
  readonly #all = new Map<unknown, Thrown>();
  /** The errors that the agent has not gone on from. */
  readonly #unhandled = new Set<Thrown>();

  add(thrown: Thrown): void {
    this.#all.set(thrown.error, thrown);
    this.#unhandled.add(thrown);
    levelsWithErrors.add(thrown.call.branch.level.id);
  }

  close(): void {
    for (const { call } of this.#all.values()) levelsWithErrors.delete(call.branch.level.id);
  }

  /**
   * Takes each new checkpoint, child and branch. One that the code makes after a rejection may be a compensation, unless
   * it is the next item of a limiter.
   *
   *     try {
   *       await ctx.step("ship", ship);
   *     } catch (error) {
   *       await ctx.step("refund", refund);
   *       throw error; // the next attempt must not ship
   *     }
   */
  noteRejections({ continuation }: Origin, isNextItem: boolean): void {
    if (this.#all.size === 0) return;
    const promises = takeAwaited(continuation);
    const note = (reason: unknown): void => {
      for (const thrown of this.#thrownIn(reason)) thrown.isCompensated = true;
    };
    if (!isNextItem) withTrigger(INTERNAL, () => promises.map((promise) => promise.then(undefined, note)));
  }

  /**
   * In sequential code the next call may also be one, although no rejection leads to it.
   *
   *     const error = await ctx.step("ship", ship).catch((error) => error);
   *     if (error) await ctx.step("refund", refund);
   */
  noteNextCall(branch: Branch, { syncRun }: Origin): void {
    for (const thrown of this.#unhandled) {
      const { call, delivery } = thrown;
      if (call.isAlone && delivery?.trigger === syncRun.name && call.branch.lineage.includes(branch)) {
        thrown.isCompensated = true;
      }
    }
  }

  #thrownIn(error: unknown): Thrown[] {
    return leavesOf(error).flatMap((leaf) => this.#all.get(leaf) ?? []);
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
    const leaves = leavesOf(error);
    // The checkpoints around an unknown outcome must run again to get the user's decision.
    const isUnknown = leaves.some((leaf) => leaf instanceof OutcomeUnknown);
    const isRetryWanted = isUnknown || leaves.some((leaf) => leaf instanceof RetryLater);
    const fatal = this.#thrownIn(error).filter(
      (thrown) => isRetryWanted || !thrown.isCompensated || this.#unhandled.has(thrown),
    );
    const taken = [...fatal, ...this.#unhandled].filter(({ call }) => call.branch.lineage.includes(root));
    this.markHandled(taken);
    // An earlier attempt has got further, and may have gone on from these errors.
    if (root.level.order.path.ahead.size > 0 && !isUnknown) return [];
    return [...new Set(taken.flatMap(({ names }) => names))];
  }
}
