/** The `await`s that have led to the running code. Chains that a mutex puts in sequence still have separate strands. */

/** A longer strand starts again, so that a long loop does not keep its past in memory. */
const LONGEST = 4_096;

export interface Strand {
  /** The code that has awaited the promise, or called its `then`. */
  parent: Strand | undefined;
  depth: number;
  /** The position of the last awaited outcome. */
  position: number;
}

export function continued(parent: Strand | undefined, position: number): Strand {
  if (!parent || parent.depth === LONGEST) return { parent: undefined, depth: 0, position };
  return { parent, depth: parent.depth + 1, position };
}

/** Whether neither strand continues the other. False if that is unknown. */
export function areParallel(one: Strand | undefined, other: Strand | undefined): boolean {
  let first = one;
  let second = other;
  while (first && second && first !== second) {
    if (first.depth > second.depth) first = first.parent;
    else second = second.parent;
  }
  return first !== undefined && first === second && first !== one && first !== other;
}

/** Whether `own` had run beside `other` before it awaited the outcome at `position`. */
export function ranBeside(own: Strand | undefined, other: Strand | undefined, position: number): boolean {
  let earlier = own;
  while (earlier && earlier.position >= position) earlier = earlier.parent;
  return areParallel(earlier, other);
}
