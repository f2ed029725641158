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

/** Whether `own` had run beside `other` before it awaited the outcome at `position`. False if that is unknown. */
export function ranBeside(own: Strand | undefined, other: Strand | undefined, position: number): boolean {
  let first = own;
  while (first && first.position >= position) first = first.parent;
  const start = first;
  let second = other;
  while (first && second && first !== second) {
    if (first.depth > second.depth) first = first.parent;
    else second = second.parent;
  }
  return first !== undefined && first === second && first !== start && first !== other;
}
