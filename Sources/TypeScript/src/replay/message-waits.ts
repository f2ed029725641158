/**
 * Gives up the waits for a message inside what a branch has left behind (see `races.ts`), so that their messages stay
 * in the mailbox. Such a wait throws. If the agent still needed it, that error fails the step.
 */

import { NonRetryableError } from "../errors.ts";
import type { Branch, Call } from "./tree.ts";
import { Trigger, withTrigger } from "./triggers.ts";

/**
 * Registers a new wait for a message. If it begins inside something that is already left behind, it is given up.
 *
 *     const slow = ctx.branch("slow", async (ctx) => {
 *       await ctx.delay(120);
 *       await ctx.receive("reply"); // is given up at once
 *     });
 *     await Promise.race([slow, ctx.delay(60)]);
 *     await ctx.delay(600, { key: "next" }); // leaves "slow" behind
 */
export function watchMessageWait(wait: Call): void {
  const awaitables = wait.enclosingAwaitables;
  for (const awaitable of awaitables) awaitable.messageWaits.add(wait);
  if (awaitables.some(({ isLeftBehind }) => isLeftBehind)) giveUp(wait, true);
}

/** Records that the wait has taken a message. Call it before the message is delivered. */
export function noteMessage(wait: Call): void {
  for (const awaitable of wait.enclosingAwaitables) {
    awaitable.lastReceived = { wait, position: awaitable.owner.level.latest.position + 1 };
  }
}

/** Rejects the wait, and attaches its error to everything around it, up to the outermost that is left behind. */
export function giveUp(wait: Call, isStored: boolean): void {
  const { enclosingAwaitables, branch } = wait;
  // A listener that was in no race, such as one in the background, ends with its branch and throws nothing.
  if (enclosingAwaitables.some(({ isLeftBehind, mayBeInRace }) => isLeftBehind && !mayBeInRace)) {
    wait.abandon?.(undefined, isStored);
    return;
  }
  const error = createGivenUpError(`the wait "${wait.use.name}"`);
  const outermost = enclosingAwaitables.findLastIndex(({ isLeftBehind }) => isLeftBehind);
  for (const awaitable of enclosingAwaitables.slice(0, outermost + 1)) awaitable.givenUpError = error;
  const trigger = new Trigger(branch.level.id, branch.level.latest.position, "");
  wait.awaitable.annotate(trigger);
  withTrigger(trigger, () => wait.abandon?.(error, isStored));
}

/**
 * Throws if code that is not left behind continues after a given-up wait, even if it has caught the error. The wait was
 * then no loser of a race.
 *
 *     const reply = ctx.receive("reply");
 *     await ctx.step("first", work);
 *     await ctx.step("second", work); // gives up the wait
 *     await Promise.allSettled([reply]);
 *     await ctx.step("third", work); // fails the step
 */
export function checkNothingGivenUp(branch: Branch, { givenUpError }: Trigger): void {
  if (givenUpError && !branch.lineage.some(({ awaitable }) => awaitable?.isLeftBehind)) throw givenUpError;
}

/** What a checkpoint stores for `restoreGivenUp`: how many enclosing awaitables, from the inside, have the error. */
export function givenUpDepth({ enclosingAwaitables }: Call): number {
  return enclosingAwaitables.findLastIndex(({ givenUpError, isLeftBehind }) => givenUpError && isLeftBehind) + 1;
}

/**
 * A replay may return the stored error of a loser before the agent has made the call that left it behind. This restores
 * the state that the first attempt had at that point.
 *
 *     await Promise.race([ctx.step("loser", (ctx) => ctx.receive("reply")), ctx.step("winner", work)]);
 *     await workOutsideCheckpoints(); // a replay returns the error of "loser" here
 *     await ctx.step("next", work); // the first attempt has given up the wait here
 */
export function restoreGivenUp(call: Call, depth: number): void {
  const error = createGivenUpError(`a wait in "${call.name}"`);
  const awaitables = call.enclosingAwaitables.slice(0, depth);
  for (const awaitable of [call.awaitable, ...awaitables]) awaitable.givenUpError ??= error;
  const loser = awaitables.at(-1);
  if (loser) loser.isLeftBehind = true;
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
