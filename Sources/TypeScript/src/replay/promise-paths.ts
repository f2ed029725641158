/**
 * Distinguishes a compensation from the next item of a limiter. A call that follows `Cancelled` counts as compensation,
 * and runs. But a limiter also starts its next item when an earlier one has thrown `Cancelled`, and that must not run.
 *
 *     try {
 *       await Promise.all(ids.map((id) => limit(() => ctx.step(`book ${id}`, book)))); // a queued item must not run
 *     } catch (error) {
 *       await ctx.step("undo", undo); // must run
 *       throw error;
 *     }
 *
 * They differ in the promises through which the outcome has reached the call.
 */

import { inspect } from "node:util";

/**
 * The promises that have settled one another, from an outcome to some code. Only those from before the cancellation
 * count. An outcome with several consumers has several paths.
 */
export class PromisePath {
  readonly #previous: PromisePath | undefined;
  /** The last promise of the path. The empty path has none. */
  readonly #promise: Promise<unknown> | undefined;
  /** Whether the path contains the result of `Promise.all` or of another combinator. */
  readonly #hasCombinator: boolean;
  /** All paths from the same outcome. */
  readonly #allPaths: PromisePath[];
  #endsInCall = false;

  constructor(previous?: PromisePath, promise?: Promise<unknown>, isCombinator = false) {
    this.#previous = previous;
    this.#promise = promise;
    this.#hasCombinator = isCombinator || (previous ? previous.#hasCombinator : false);
    this.#allPaths = previous ? previous.#allPaths : [];
    this.#allPaths.push(this);
  }

  /** Whether the call at the end of this path is a limiter's next item. It first lets the agent react to the outcome. */
  async leadsToNextItem(): Promise<boolean> {
    this.#endsInCall = true;
    await new Promise(setImmediate);
    // No limiter starts an item from the result of a combinator, so "undo" in the example above is a compensation.
    if (this.#hasCombinator) return false;
    const own = new Set<Promise<unknown> | undefined>();
    for (let path: PromisePath | undefined = this; path; path = path.#previous) own.add(path.#promise);
    const others = this.#allPaths.filter((path) => !own.has(path.#promise));

    // The error has travelled on beside the call. A compensation holds it back until it has finished.
    //
    //     job().finally(startNextJob).then(resolve, reject);
    if (others.some((path) => stateOf(path.#promise) === "rejected")) return true;

    // The call has got a permit instead of the error, and other code has got the outcome too.
    //
    //     await semaphore.acquire(); // fulfilled by the `release` of the cancelled item
    //     try { await job(); } finally { semaphore.release(); }
    //
    // A helper that catches the error and returns false also fulfills a promise, but it is the only consumer.
    const isShared = others.length > 0 || this.#allPaths.some((path) => path !== this && path.#endsInCall);
    // The last two belong to the call that has returned the outcome, and to the empty path.
    const intermediates = [...own].slice(0, -2);
    return isShared && intermediates.some((promise) => stateOf(promise) === "fulfilled");
  }
}

/** JavaScript has no other way to read the state of a promise synchronously. */
function stateOf(promise: Promise<unknown> | undefined): string {
  const text = inspect(promise, { depth: 0, maxStringLength: 0, maxArrayLength: 0, customInspect: false });
  return /^\w+ (?:\[Promise] )?\{\s*<(pending|rejected)>/.exec(text)?.[1] ?? "fulfilled";
}
