/** Finds the calls whose replay relies on an inferred rule, for a test with `explicit`. */

import type { Attempt } from "./attempt.ts";
import { areParallel } from "./continuations.ts";
import type { Operation } from "./operation.ts";
import type { Branch, Call } from "./tree.ts";
import type { Origin } from "./triggers.ts";

/** Call it before the new call or branch leaves the earlier ones behind. */
export function reportRace(attempt: Attempt, branch: Branch, origin: Origin, source: string | undefined): void {
  if (branch.lastSyncRun === origin.syncRun || branch.hasItemSource(source)) return;
  const loser = [...branch.awaitables].find(
    (earlier) =>
      earlier.isOpen && earlier.mayBeInRace && !areParallel(origin.continuation, earlier.origin.continuation),
  );
  if (!loser) return;
  const call = [...attempt.calls].find(({ enclosingAwaitables }) => enclosingAwaitables.includes(loser));
  attempt.host.onInference?.(
    attempt,
    `it goes on while ${call ? `"${call.name}"` : "a branch"} still runs`,
    "Use ctx.race or ctx.select for a race, and ctx.branch for each parallel chain.",
  );
}

export function reportCall(attempt: Attempt, call: Call, operation: Operation): void {
  const report = (finding: string, remedy: string): void =>
    attempt.host.onInference?.(attempt, `"${call.name}" ${finding}`, remedy);
  if (operation.functionText === undefined || operation.isInterchangeable) return;
  if (call.use.count > 1) report("repeats a name", "Give each call a key, as in ctx.step(name, fn, { key: item.id }).");
  if (call.isCompensating && !operation.isCompensation && !call.branch.level.call?.isCompensating) {
    report("runs after a cancellation", "Give it { compensation: true }.");
  }
}
