/**
 * Tells a compensation from the next item of a limiter. Both follow `Cancelled`, because a limiter starts that item when
 * an earlier one has failed. But the error then travels on beside the item, while it waits for a compensation.
 */

import { inspect } from "node:util";

/** The promises from before the cancellation through which an outcome has got to some code. */
export class PromisePath {
  readonly #previous: PromisePath | undefined;
  readonly #promise: Promise<unknown> | undefined;
  /** Whether a result of `Promise.all` or its like is among them. No limiter starts an item from that. */
  readonly #hasJoined: boolean;
  /** All paths of the outcome. */
  readonly #all: PromisePath[];
  #hasCall = false;

  constructor(previous?: PromisePath, promise?: Promise<unknown>, isJoin = false) {
    this.#previous = previous;
    this.#promise = promise;
    this.#hasJoined = isJoin || (previous ? previous.#hasJoined : false);
    this.#all = previous ? previous.#all : [];
    this.#all.push(this);
  }

  /** Tells whether a call at the end of this path is a limiter's next item, once the agent has reacted to the outcome. */
  async leadsToNextItem(): Promise<boolean> {
    this.#hasCall = true;
    await new Promise(setImmediate);
    if (this.#hasJoined) return false;
    const own = new Set<Promise<unknown> | undefined>();
    for (let path: PromisePath | undefined = this; path; path = path.#previous) own.add(path.#promise);
    const others = this.#all.filter((path) => !own.has(path.#promise));
    if (others.some((path) => stateOf(path.#promise) === "rejected")) return true;
    // The call has got a permit instead of the error, and other code has got the outcome too.
    const isShared = others.length > 0 || this.#all.some((path) => path !== this && path.#hasCall);
    // The last two are the start of the path and the call's own promise.
    const handovers = [...own].slice(0, -2);
    return isShared && handovers.some((promise) => stateOf(promise) === "fulfilled");
  }
}

/** JavaScript has no other way to read this at once. */
function stateOf(promise: Promise<unknown> | undefined): string {
  const text = inspect(promise, { depth: 0, maxStringLength: 0, maxArrayLength: 0, customInspect: false });
  return /^\w+ (?:\[Promise] )?\{\s*<(pending|rejected)>/.exec(text)?.[1] ?? "fulfilled";
}
