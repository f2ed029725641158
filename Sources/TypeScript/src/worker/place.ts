/** Finds the branch that a method of a context works for. */

import { AsyncLocalStorage } from "node:async_hooks";
import { NonRetryableError } from "../errors.ts";
import type { Attempt } from "../replay/attempt.ts";
import { stemOf } from "../replay/names.ts";
import { idempotencyKey } from "../replay/steps.ts";
import type { Branch, Call, Level } from "../replay/tree.ts";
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
}

export const places = new AsyncLocalStorage<Place>();

/** The levels whose key an outer context has returned before the present run of code. */
const readThroughOuter = new WeakSet<Level>();

/** A context works for the running code if that is inside it, and otherwise for its own branch. */
export function branchOf(own: Place): Branch {
  const running = places.getStore()?.branch;
  return running?.lineage.includes(own.branch) ? running : own.branch;
}

/** A queue may call one checkpoint's callback in the context of another. That must never give both the same key. */
export function keyOf(own: Place): string {
  const { attempt } = own;
  const running = places.getStore()?.branch;
  const branch = branchOf(own);
  const { level } = branch;
  const isOuter = level !== own.branch.level;
  const isLost = !running?.lineage.includes(own.branch) && !level.call && attempt.hasCall(({ inner }) => !!inner);
  const isRival = (other: Call): boolean =>
    Boolean(other.inner) && !other.hasReadKey && stemOf(other.name) === stemOf(level.call?.name ?? "");
  if (isLost || (isOuter && (!level.isOpen || (readThroughOuter.has(level) && attempt.hasCall(isRival))))) {
    throw refuse(
      attempt,
      "ctx.idempotencyKey was read in code that may belong to another checkpoint. " +
        "Use the function's own context: ctx.step(name, (ctx) => … ctx.idempotencyKey …).",
    );
  }
  if (isOuter) queueMicrotask(() => readThroughOuter.add(level));
  return idempotencyKey(attempt, branch);
}

/** Fails the step, even if the agent catches the returned error. */
export function refuse(attempt: Attempt, message: string): NonRetryableError {
  const error = new NonRetryableError(message);
  attempt.fail(error);
  return error;
}
