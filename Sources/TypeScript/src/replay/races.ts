/**
 * A branch that goes on without something that it has started has left it behind, as the loser of a race. The waits for
 * a message in there are given up, so that their messages stay in the mailbox. If it was no loser, their error reaches
 * the code that has gone on, and fails the step.
 */

import { NonRetryableError } from "../errors.ts";
import { areParallel } from "./continuations.ts";
import { type Branch, type Call, Member } from "./tree.ts";
import { Cause, type Origin, withCause } from "./triggers.ts";

/** The owner moves on with it. */
export function startMember(owner: Branch, origin: Origin, isBackground = false): Member {
  const member = new Member(owner, origin, isBackground);
  member.isLeftBehind = !isBackground && isInChainLeftBehind(owner, origin);
  moveOn(owner, origin.run);
  if (!member.isLeftBehind) owner.members.add(member);
  return member;
}

/**
 * Such a chain is an `async` function without a branch of its own, which goes on while another chain of the branch waits.
 * Either may have lost a race, so neither keeps its wait for a message.
 */
function isInChainLeftBehind(branch: Branch, { run, strand }: Origin): boolean {
  if (run.leftBy !== branch) return false;
  for (const other of branch.members) {
    if (other.isOpen && other.mayBeInRace && areParallel(strand, other.origin.strand)) return true;
  }
  return false;
}

/** What began in the same synchronous `run` stays. */
function moveOn(branch: Branch, run: Cause): void {
  checkNothingGivenUp(branch, run);
  branch.lastOutcome = undefined;
  if (branch.lastRun === run) return;
  branch.lastRun = run;
  for (const member of branch.members) if (member.mayBeInRace) leaveBehind(member, run, true);
}

/** Without `isStored`, a wait stays pending in the cluster. */
export function endBranch(branch: Branch, cause: Cause, isStored: boolean): void {
  checkNothingGivenUp(branch, cause);
  for (const member of branch.members) leaveBehind(member, cause, isStored);
}

/** `Promise.allSettled` or a `catch` would hide that the agent has needed the wait. */
function checkNothingGivenUp(branch: Branch, { givenUp }: Cause): void {
  if (givenUp && !branch.lineage.some(({ member }) => member?.isLeftBehind)) throw givenUp;
}

function leaveBehind(member: Member, cause: Cause, isStored: boolean): void {
  const { received, position, mayBeInRace } = member;
  member.owner.members.delete(member);
  member.isLeftBehind = true;
  if (received && mayBeInRace && cause.position > position && cause.position < received.position) {
    throw lostMessage(received.wait);
  }
  for (const wait of member.waits) giveUp(wait, isStored);
}

function giveUp(wait: Call, isStored: boolean): void {
  const { members, branch } = wait;
  // A listener ends quietly with its branch.
  if (members.some(({ isLeftBehind, mayBeInRace }) => isLeftBehind && !mayBeInRace)) {
    wait.abandon?.(undefined, isStored);
    return;
  }
  const error = givenUpError(`the wait "${wait.use.name}"`);
  const outermost = members.findLastIndex(({ isLeftBehind }) => isLeftBehind);
  for (const member of members.slice(0, outermost + 1)) member.givenUp = error;
  const cause = new Cause(branch.level.id, branch.level.latest.position, "");
  wait.member.mark(cause);
  withCause(cause, () => wait.abandon?.(error, isStored));
}

export function givenUpDepth({ members }: Call): number {
  return members.findLastIndex(({ givenUp, isLeftBehind }) => givenUp && isLeftBehind) + 1;
}

/** A replay may return the error of a race's loser before the agent has made the call that left it behind. */
export function restoreGivenUp(call: Call, depth: number): void {
  const error = givenUpError(`a wait in "${call.name}"`);
  const members = call.members.slice(0, depth);
  for (const member of [call.member, ...members]) member.givenUp ??= error;
  const loser = members.at(-1);
  if (loser) loser.isLeftBehind = true;
}

export function watchMessageWait(wait: Call): void {
  const { members } = wait;
  for (const member of members) member.waits.add(wait);
  if (members.some(({ isLeftBehind }) => isLeftBehind)) giveUp(wait, true);
}

/** Call it before the message is delivered. */
export function noteMessage(wait: Call): void {
  for (const member of wait.members) member.received = { wait, position: member.owner.level.latest.position + 1 };
}

function givenUpError(subject: string): NonRetryableError {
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
