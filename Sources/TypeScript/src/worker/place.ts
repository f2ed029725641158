/** Finds the branch that a method of a context works for. */

import { AsyncLocalStorage } from "node:async_hooks";
import { NonRetryableError } from "../errors.ts";
import type { Attempt } from "../replay/attempt.ts";
import { idempotencyKey } from "../replay/steps.ts";
import type { Branch, Call } from "../replay/tree.ts";
import type { Turn } from "./conversation.ts";
import type { JournalLog, Logger } from "./log.ts";
import type { ModelCalls } from "./models.ts";

/** A branch, with what all contexts of its attempt share. */
export interface Place {
  branch: Branch;
  attempt: Attempt;
  turn: Turn | undefined;
  models: ModelCalls;
  journal: JournalLog;
  logger: Logger | null;
  /** The `durableTools` of the copy of the package that runs the agent. Other copies call it. */
  durableTools: (...parameters: never[]) => unknown;
  /** True if only `AsyncLocalStorage` has found it. */
  isUncertain?: boolean;
}

export const places = new AsyncLocalStorage<Place>();

/** The function that runs before its first `await`. Only there is the place certain. */
let starting: Place | undefined;

export function runAt<Value>(place: Place, action: () => Value): Value {
  const outer = starting;
  starting = place;
  try {
    return places.run(place, action);
  } finally {
    starting = outer;
  }
}

export function runningPlace(): Place | undefined {
  const place = places.getStore();
  return place && { ...place, isUncertain: place !== starting };
}

/** A context works for the running code if that is inside it, and otherwise for its own branch. */
export function branchOf(own: Place): Branch {
  const running = places.getStore()?.branch;
  return running?.lineage.includes(own.branch) ? running : own.branch;
}

/** A queue may call one checkpoint's callback in the context of another. That must never give both the same key. */
export function keyOf(own: Place): string {
  const { attempt } = own;
  const branch = branchOf(own);
  const { level } = branch;
  const isRival = ({ inner }: Call): boolean =>
    inner !== undefined && !branch.lineage.includes(inner.root) && inner.root.lineage.includes(own.branch);
  const isOwnCode = level.call && places.getStore()?.branch === own.branch;
  const isOnlyCandidate = (): boolean => (level.isOpen || level === own.branch.level) && !attempt.hasCall(isRival);
  if (branch === starting?.branch || (!own.isUncertain && (isOwnCode || isOnlyCandidate()))) {
    return idempotencyKey(attempt, branch);
  }
  throw refuse(
    attempt,
    "idempotencyKey was read in code that may belong to another checkpoint. Use the function's own context, as in " +
      "ctx.step(name, async (ctx) => …), or call current() before the function's first await.",
  );
}

/** Fails the step, even if the agent catches the returned error. */
export function refuse(attempt: Attempt, message: string): NonRetryableError {
  const error = new NonRetryableError(message);
  attempt.fail(error);
  return error;
}
