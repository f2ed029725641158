/** Shows whether a promise that the package has returned is only awaited by races that have ended. */

import { consumersOf, watchCombinator } from "./causes.ts";

/** The result is false again once other code awaits the promise, as a loop around the race does. */
export function watchRaces(promise: Promise<unknown>): () => boolean {
  const earlierConsumers = consumersOf(promise) ?? 0;
  const listeners: (() => boolean)[] = [];
  // `Promise.race` and its relatives call this method with their own functions. `await` does not call it.
  const then = (...handlers: Parameters<Promise<unknown>["then"]>): Promise<unknown> => {
    const isCombinator = handlers.length === 2 && handlers.every(isAnonymousBuiltIn);
    const derived = Promise.prototype.then.apply(promise, handlers);
    const hasEnded = isCombinator ? watchCombinator(derived) : undefined;
    listeners.push(hasEnded ?? watchRaces(derived));
    return derived;
  };
  const atEnd = (action: () => void): Promise<unknown> =>
    then(
      (value) => Promise.resolve(action?.()).then(() => value),
      (error) => Promise.resolve(action?.()).then(() => Promise.reject(error)),
    );
  // biome-ignore lint/suspicious/noThenProperty: the object is a promise
  Object.defineProperty(promise, "then", { value: then });
  // The built-in `finally` would look like a combinator.
  Object.defineProperty(promise, "finally", { value: atEnd });
  return () =>
    listeners.length > 0 &&
    consumersOf(promise) === earlierConsumers + listeners.length &&
    listeners.every((hasLost) => hasLost());
}

function isAnonymousBuiltIn(handler: unknown): boolean {
  return typeof handler === "function" && handler.name === "" && String(handler).includes("[native code]");
}
