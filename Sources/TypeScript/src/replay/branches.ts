/** `ctx.branch` and `ctx.patched`. */

import { NonRetryableError } from "../errors.ts";
import type { Attempt } from "./attempt.ts";
import { guarded, isCancellation, store, warnOfNextItem } from "./calls.ts";
import { reportRace } from "./inferences.ts";
import { type Key, labelOf } from "./names.ts";
import type { Operation } from "./operation.ts";
import { endBranch, startAwaitable } from "./races.ts";
import { type Awaitable, Branch, type Call, type Level, type Outcome } from "./tree.ts";
import { currentTrigger, inNewContinuation, isIgnored, originOfCall, restartCount } from "./triggers.ts";

export type Body<Value = unknown> = (branch: Branch) => Value | PromiseLike<Value>;

/** The options of `ctx.branch`. */
export interface BranchOptions {
  /** Its waits for a message stay open until the branch that has started it ends. */
  background?: boolean;
}

/** Runs the code of a branch or a level, and then gives up its waits for a message. */
export async function runBody(attempt: Attempt, branch: Branch, body: Body): Promise<Outcome> {
  let outcome: Outcome;
  try {
    outcome = { value: await body(branch) };
    if (branch.swallowedCancellation) throw branch.swallowedCancellation;
    checkToolsCalled(attempt, branch);
  } catch (error) {
    outcome = { error };
  }
  const { id, latest } = branch.level;
  try {
    // After a failure a wait stays pending, so that the next attempt keeps its deadline.
    endBranch(branch, currentTrigger(id) ?? latest, "value" in outcome);
  } catch (error) {
    attempt.fail(error);
  }
  return outcome;
}

/** With its own `toolApproval`, the AI SDK leaves out the tool and returns as if it had finished. */
function checkToolsCalled(attempt: Attempt, { uncalledTools, hasLost }: Branch): void {
  const [tool] = uncalledTools.values();
  if (tool === undefined || hasLost) return;
  const problem = `the model has called the tool ${tool}, which has not run, and no user was asked`;
  attempt.fail(new NonRetryableError(`${problem}. Pass toolApproval to durableTools, not to the AI SDK.`));
}

/**
 * Called when a level's function has returned. A checkpoint that began after the last awaited outcome has lost no race,
 * so the function has only not awaited it. Returns nothing if the attempt ends before these have finished, and an error
 * that no code has looked at in place of the value.
 */
export async function awaitUnawaited(attempt: Attempt, level: Level, outcome: Outcome): Promise<Outcome | undefined> {
  if (level.callCount === 0 || "error" in outcome) return outcome;
  const { position } = currentTrigger(level.id) ?? level.latest;
  const hasLost = ({ awaitable }: Branch): boolean =>
    awaitable?.owner.level === level &&
    awaitable.isLeftBehind &&
    !isIgnored(awaitable.promise) &&
    awaitable.position < position;
  const isUnawaited = (call: Call): boolean =>
    call.branch.level === level &&
    !call.abandon &&
    !call.branch.hasLost &&
    !call.branch.lineage.some(hasLost) &&
    (call.position >= position || isIgnored(call.promise));
  await attempt.settle(() => !attempt.ending && attempt.hasCall(isUnawaited));
  if (attempt.ending && attempt.hasCall(isUnawaited)) return undefined;
  for (const [promise, error] of level.rejections) if (isIgnored(promise)) return { error };
  return outcome;
}

export function runBranch<Value>(
  attempt: Attempt,
  parent: Branch,
  name: Key,
  body: Body<Value>,
  source: string,
  options: BranchOptions & Pick<Operation, "mayOverlap">,
): Promise<Value> {
  let awaitable: Awaitable | undefined;
  const promise: Promise<Value> = guarded(attempt, parent, () => {
    const { level, message } = parent;
    const origin = originOfCall(level.latest);
    if (attempt.host.onInference) reportRace(attempt, parent, origin, source);
    attempt.caught.noteRejections(origin, parent.hasItemSource(source));
    if (!parent.hasItemSource(source)) attempt.caught.noteNextCall(parent, origin);
    const started = startAwaitable(parent, origin, options.background);
    awaitable = started;
    const use = parent.branchNames.next({ label: labelOf(name) }, origin);
    if (options.mayOverlap) use.freeAt = level.latest.position + 1;
    const branch = new Branch(level, parent, `${use.name}:`, started);
    if (parent.isNextItem(source, branch.isCompensating)) {
      branch.isCompensating = false;
      warnOfNextItem(attempt, use.name);
    }
    parent.branches.add(branch);
    return inNewContinuation(() => runBody(attempt, branch, body)).then((outcome) => {
      const trigger = currentTrigger(level.id);
      use.freeAt = trigger?.position ?? 0;
      parent.branches.delete(branch);
      started.end(trigger?.position ?? level.latest.position);
      if (trigger && started.isLeftBehind) started.annotate(trigger);
      parent.isCompensating ||= "error" in outcome && (branch.isCompensating || isCancellation(outcome));
      if (branch.message !== message) parent.message = branch.message;
      if (!parent.isWorking && trigger && trigger === branch.lastOutcome) parent.lastOutcome = restartCount(trigger);
      if ("value" in outcome) return outcome.value as Value;
      if (!isCancellation(outcome)) level.rejections.set(promise, outcome.error);
      // The agent would otherwise go on waiting beside a listener that has stopped.
      if (options.background && isIgnored(promise) && !isCancellation(outcome)) attempt.fail(outcome.error);
      throw outcome.error;
    });
  });
  if (awaitable) awaitable.promise = promise;
  return promise;
}

/** The record of a patch has the number of the branch's first call that returned true. */
export function isPatched(attempt: Attempt, branch: Branch, patch: string): boolean {
  const name = `${branch.prefix}(patch) ${labelOf(patch)}`;
  const count = (branch.patchCounts.get(name) ?? 0) + 1;
  branch.patchCounts.set(name, count);
  const first = attempt.history.get(name)?.value ?? branch.newPatches.get(name);
  if (first !== undefined) return count >= first;
  if (isOnOlderPath(attempt, branch)) return false;
  const content = { value: count, notes: { isRecord: true } };
  branch.newPatches.set(name, count);
  branch.level.deferred.push(() => {
    attempt.history.add({ name, ...content });
    return store(attempt, name, content);
  });
  return true;
}

/** Whether the branch may still reach a call that other code has stored. */
function isOnOlderPath(attempt: Attempt, branch: Branch): boolean {
  const { ahead } = branch.level.order.path;
  if (ahead.size === 0) return false;
  const others = branch.lineage
    .flatMap((outer) => [...outer.branches])
    .filter((open) => !branch.lineage.includes(open));
  for (const { name, notes } of ahead) {
    const isOlder = attempt.version === undefined || notes.version !== attempt.version;
    if (isOlder && !others.some((other) => name.startsWith(other.prefix))) return true;
  }
  return false;
}
