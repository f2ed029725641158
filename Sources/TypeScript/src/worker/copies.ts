/** What the copies of the package in one process share, as when a library of a monorepo has its own. */

/** Other versions of the package read this, so its members must stay. */
interface Shared {
  /** Each returns the context of the running agent if its copy runs that agent. */
  contexts: Set<() => unknown>;
  /** The listeners that workers have added to the process. */
  listeners: WeakSet<object>;
}

const KEY = Symbol.for("amas.shared");
const scope = globalThis as { [KEY]?: Shared };
scope[KEY] ??= { contexts: new Set(), listeners: new WeakSet() };

export const shared: Shared = scope[KEY];

export function contextOfAnyCopy(): unknown {
  return [...shared.contexts].map((find) => find()).find(Boolean);
}

/** Whether the application handles this event of the process itself. */
export function hasOwnListener(event: "uncaughtException" | NodeJS.Signals): boolean {
  return process.listeners(event as NodeJS.Signals).some((listener) => !shared.listeners.has(listener));
}
