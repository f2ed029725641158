/**
 * A branch that goes on without something that it has started has left it behind, as the loser of a race. The waits for
 * a message in there are given up, so that their messages stay in the mailbox.
 */

import { NonRetryableError } from "../errors.ts";
import { type Cause, isIgnored } from "./causes.ts";
import type { Branch, Call } from "./tree.ts";

/** A call or an inner branch, as the branch that has started it sees it. */
export class Member {
  readonly owner: Branch;
  readonly run: Cause;
  /** How many outcomes the owner's level had returned when it began. */
  readonly position: number;
  /** The open waits for a message, at any depth. */
  readonly waits = new Set<Call>();
  /** The last wait that has taken a message, with the position that the next outcome of the owner's level then got. */
  received?: { wait: Call; position: number };
  /** That of a checkpoint or a branch. Until the agent awaits it, it is in no race. */
  promise?: Promise<unknown>;
  isLeftBehind = false;

  constructor(owner: Branch, run: Cause) {
    this.owner = owner;
    this.run = run;
    this.position = owner.level.latest.position;
    owner.members.add(this);
  }

  get mayBeInRace(): boolean {
    return !this.promise || !isIgnored(this.promise);
  }

  /** Whether its owner works on after an outcome, which may have won a race against it. */
  get mayHaveLost(): boolean {
    return this.mayBeInRace && this.owner.isWorking;
  }

  end(): void {
    if (!this.received) this.owner.members.delete(this);
  }
}

/** Called for each call of a branch, and at its end. What began in the same synchronous `run` stays. */
export function moveOn(branch: Branch, run: Cause, isStored = true): void {
  branch.lastOutcome = undefined;
  if (branch.lastRun === run) return;
  branch.lastRun = run;
  for (const member of branch.members) {
    if (!member.mayBeInRace) continue;
    branch.members.delete(member);
    member.isLeftBehind = true;
    const { received } = member;
    if (received && run.position > member.position && run.position < received.position) {
      throw lostMessage(received.wait);
    }
    for (const wait of member.waits) wait.abandon?.(givenUp(wait), isStored);
  }
}

export function watchMessageWait(wait: Call): void {
  const { members } = wait;
  for (const member of members) member.waits.add(wait);
  if (members.some(({ isLeftBehind }) => isLeftBehind)) wait.abandon?.(givenUp(wait), true);
}

/** Call it before the message is delivered. */
export function noteMessage(wait: Call): void {
  for (const member of wait.members) member.received = { wait, position: member.owner.level.latest.position + 1 };
}

export function lostMessage(wait: Call): NonRetryableError {
  return new NonRetryableError(
    `the wait "${wait.name}" has taken a message after losing a race. Use ctx.select or a timeout, ` +
      "and resume the task from this wait to deliver the message again.",
  );
}

function givenUp(wait: Call): NonRetryableError {
  return new NonRetryableError(
    `the wait "${wait.name}" was given up, because the agent has gone on without it. To keep listening, run it in ` +
      "its own ctx.branch(name, fn, { background: true }). To wait for the first of several, use ctx.select.",
  );
}
