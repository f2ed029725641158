/**
 * A branch that goes on without something that it has started has left it behind, as the loser of a race. The waits for
 * a message in there are given up, so that their messages stay in the mailbox. If it was no loser, their error reaches
 * the code that has gone on, and fails the step.
 */

import { NonRetryableError } from "../errors.ts";
import { areParallel } from "./continuations.ts";
import { Awaitable, type Branch, type Call } from "./tree.ts";
import { type Origin, Trigger, withTrigger } from "./triggers.ts";

/** The owner moves on with it. */
export function startAwaitable(owner: Branch, origin: Origin, isBackground = false): Awaitable {
  const awaitable = new Awaitable(owner, origin, isBackground);
  awaitable.isLeftBehind = !isBackground && isInChainLeftBehind(owner, origin);
  moveOn(owner, origin.syncRun);
  if (!awaitable.isLeftBehind) owner.awaitables.add(awaitable);
  return awaitable;
}

/**
 * Such a chain is an `async` function without a branch of its own, which goes on while another chain of the branch waits.
 * Either may have lost a race, so neither keeps its wait for a message.
 */
function isInChainLeftBehind(branch: Branch, { syncRun, continuation }: Origin): boolean {
  if (syncRun.leftBehindBy !== branch) return false;
  for (const other of branch.awaitables) {
    if (other.isOpen && other.mayBeInRace && areParallel(continuation, other.origin.continuation)) return true;
  }
  return false;
}

/** What began in the same synchronous `run` stays. */
function moveOn(branch: Branch, syncRun: Trigger): void {
  checkNothingGivenUp(branch, syncRun);
  branch.lastOutcome = undefined;
  if (branch.lastSyncRun === syncRun) return;
  branch.lastSyncRun = syncRun;
  for (const awaitable of branch.awaitables) if (awaitable.mayBeInRace) leaveBehind(awaitable, syncRun, true);
}

/** Without `isStored`, a wait stays pending in the cluster. */
export function endBranch(branch: Branch, trigger: Trigger, isStored: boolean): void {
  checkNothingGivenUp(branch, trigger);
  for (const awaitable of branch.awaitables) leaveBehind(awaitable, trigger, isStored);
}

/** `Promise.allSettled` or a `catch` would hide that the agent has needed the wait. */
function checkNothingGivenUp(branch: Branch, { givenUpError }: Trigger): void {
  if (givenUpError && !branch.lineage.some(({ awaitable }) => awaitable?.isLeftBehind)) throw givenUpError;
}

function leaveBehind(awaitable: Awaitable, trigger: Trigger, isStored: boolean): void {
  const { lastReceived, position, mayBeInRace } = awaitable;
  awaitable.owner.awaitables.delete(awaitable);
  awaitable.isLeftBehind = true;
  if (lastReceived && mayBeInRace && trigger.position > position && trigger.position < lastReceived.position) {
    throw lostMessage(lastReceived.wait);
  }
  for (const wait of awaitable.messageWaits) giveUp(wait, isStored);
}

function giveUp(wait: Call, isStored: boolean): void {
  const { enclosingAwaitables: awaitables, branch } = wait;
  // A listener ends quietly with its branch.
  if (awaitables.some(({ isLeftBehind, mayBeInRace }) => isLeftBehind && !mayBeInRace)) {
    wait.abandon?.(undefined, isStored);
    return;
  }
  const error = createGivenUpError(`the wait "${wait.use.name}"`);
  const outermost = awaitables.findLastIndex(({ isLeftBehind }) => isLeftBehind);
  for (const awaitable of awaitables.slice(0, outermost + 1)) awaitable.givenUpError = error;
  const trigger = new Trigger(branch.level.id, branch.level.latest.position, "");
  wait.awaitable.annotate(trigger);
  withTrigger(trigger, () => wait.abandon?.(error, isStored));
}

export function givenUpDepth({ enclosingAwaitables: awaitables }: Call): number {
  return awaitables.findLastIndex(({ givenUpError, isLeftBehind }) => givenUpError && isLeftBehind) + 1;
}

/** A replay may return the error of a race's loser before the agent has made the call that left it behind. */
export function restoreGivenUp(call: Call, depth: number): void {
  const error = createGivenUpError(`a wait in "${call.name}"`);
  const awaitables = call.enclosingAwaitables.slice(0, depth);
  for (const awaitable of [call.awaitable, ...awaitables]) awaitable.givenUpError ??= error;
  const loser = awaitables.at(-1);
  if (loser) loser.isLeftBehind = true;
}

export function watchMessageWait(wait: Call): void {
  const awaitables = wait.enclosingAwaitables;
  for (const awaitable of awaitables) awaitable.messageWaits.add(wait);
  if (awaitables.some(({ isLeftBehind }) => isLeftBehind)) giveUp(wait, true);
}

/** Call it before the message is delivered. */
export function noteMessage(wait: Call): void {
  for (const awaitable of wait.enclosingAwaitables)
    awaitable.lastReceived = { wait, position: awaitable.owner.level.latest.position + 1 };
}

function createGivenUpError(subject: string): NonRetryableError {
  return new NonRetryableError(
    `${subject} was given up, because another call has gone on without it. Run each parallel chain in its own ` +
      "ctx.branch, with { background: true } if that must keep listening. To wait for the first of several, use " +
      "ctx.select.",
  );
}

export function lostMessage(wait: Call): NonRetryableError {
  return new NonRetryableError(
    `the wait "${wait.name}" has taken a message after losing a race. Use ctx.select or a timeout, ` +
      "and resume the task from this wait to deliver the message again.",
  );
}
