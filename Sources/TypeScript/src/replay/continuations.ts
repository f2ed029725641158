/**
 * A continuation is the code after an `await` or in a `then`. Each refers to the one that has created it, so they form
 * a tree, which shows parallel chains even where a mutex runs them one after the other.
 */

/** A deeper continuation starts a new tree, so that a long loop does not keep its past in memory. */
const LONGEST = 4_096;

export interface Continuation {
  /** The code that has awaited the promise, or called its `then`. */
  parent: Continuation | undefined;
  depth: number;
  /** The position of the last awaited outcome. */
  position: number;
  /** The promise that it has awaited, until `takeAwaited` returns it. Set only while its level has an error. */
  awaited?: Promise<unknown>;
  isTaken?: boolean;
}

/** The promises that have led to this code, as far as no earlier call has taken them. */
export function takeAwaited(last: Continuation | undefined): Promise<unknown>[] {
  const promises: Promise<unknown>[] = [];
  for (let each = last; each && !each.isTaken; each = each.parent) {
    if (each.awaited) promises.push(each.awaited);
    each.awaited = undefined;
    each.isTaken = true;
  }
  return promises;
}

export function continued(parent: Continuation | undefined, position: number): Continuation {
  if (!parent || parent.depth === LONGEST) return { parent: undefined, depth: 0, position };
  return { parent, depth: parent.depth + 1, position };
}

/** Whether neither continuation continues the other. False if that is unknown. */
export function areParallel(one: Continuation | undefined, other: Continuation | undefined): boolean {
  let first = one;
  let second = other;
  while (first && second && first !== second) {
    if (first.depth > second.depth) first = first.parent;
    else second = second.parent;
  }
  return first !== undefined && first === second && first !== one && first !== other;
}

/** Whether `own` had run beside `other` before it awaited the outcome at `position`. */
export function ranBeside(own: Continuation | undefined, other: Continuation | undefined, position: number): boolean {
  let earlier = own;
  while (earlier && earlier.position >= position) earlier = earlier.parent;
  return areParallel(earlier, other);
}
