/**
 * Tells a compensation from the next item of a limiter. Both follow `Cancelled`, because a limiter starts that item when
 * an earlier one has failed. But the error then travels on beside the item, while it waits for a compensation.
 */

import { inspect } from "node:util";

/** The promises from before the cancellation through which an outcome has got to some code. */
export class Route {
  readonly #previous: Route | undefined;
  readonly #promise: Promise<unknown> | undefined;
  /** Whether a result of `Promise.all` or its like is among them. No limiter starts an item from that. */
  readonly #hasJoined: boolean;
  /** All routes of the outcome. */
  readonly #all: Route[];
  #hasCall = false;

  constructor(previous?: Route, promise?: Promise<unknown>, isJoin = false) {
    this.#previous = previous;
    this.#promise = promise;
    this.#hasJoined = isJoin || (previous ? previous.#hasJoined : false);
    this.#all = previous ? previous.#all : [];
    this.#all.push(this);
  }

  /** Tells whether a call at the end of this route is a limiter's next item, once the agent has reacted to the outcome. */
  async leadsToNextItem(): Promise<boolean> {
    this.#hasCall = true;
    await new Promise(setImmediate);
    if (this.#hasJoined) return false;
    const own = new Set<Promise<unknown> | undefined>();
    for (let route: Route | undefined = this; route; route = route.#previous) own.add(route.#promise);
    const others = this.#all.filter((route) => !own.has(route.#promise));
    if (others.some((route) => stateOf(route.#promise) === "rejected")) return true;
    // The call has got a permit instead of the error, and other code has got the outcome too.
    const isShared = others.length > 0 || this.#all.some((route) => route !== this && route.#hasCall);
    // The last two are the start of the route and the call's own promise.
    const handovers = [...own].slice(0, -2);
    return isShared && handovers.some((promise) => stateOf(promise) === "fulfilled");
  }
}

/** JavaScript has no other way to read this at once. */
function stateOf(promise: Promise<unknown> | undefined): string {
  const text = inspect(promise, { depth: 0, maxStringLength: 0, maxArrayLength: 0, customInspect: false });
  return /^\w+ (?:\[Promise] )?\{\s*<(pending|rejected)>/.exec(text)?.[1] ?? "fulfilled";
}
