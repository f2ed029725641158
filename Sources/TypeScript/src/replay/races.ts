/**
 * Finds the losers of races. The package cannot see `Promise.race`, so it uses one rule instead: when a branch makes
 * its next call, it *leaves behind* the calls and branches that it has started earlier and that are still running.
 *
 *     await Promise.race([ctx.receive("reply"), ctx.delay(60)]); // the delay wins
 *     await ctx.step("remind", remind); // leaves the `receive` behind
 *
 * What is left behind keeps running, but `message-waits.ts` gives up its waits for a message.
 */

import { areParallel } from "./continuations.ts";
import { checkNothingGivenUp, giveUp, lostMessage } from "./message-waits.ts";
import { Awaitable, type Branch } from "./tree.ts";
import type { Origin, Trigger } from "./triggers.ts";

/** Registers a new call or inner branch of `owner`, and leaves the earlier ones behind. */
export function startAwaitable(owner: Branch, origin: Origin, isBackground = false): Awaitable {
  const awaitable = new Awaitable(owner, origin, isBackground);
  awaitable.isLeftBehind = !isBackground && isInChainLeftBehind(owner, origin);
  leaveEarlierBehind(owner, origin.syncRun);
  if (!awaitable.isLeftBehind) owner.awaitables.add(awaitable);
  return awaitable;
}

/**
 * The end of a branch leaves everything behind, also what runs in the background. Without `isStored`, a wait stays
 * pending in the cluster.
 *
 *     await ctx.branch("phase", async (ctx) => {
 *       const stop = ctx.branch("stop", (ctx) => ctx.receive("stop"), { background: true });
 *       await Promise.race([stop, ctx.delay(60)]);
 *     }); // "stop" listens no longer
 */
export function endBranch(branch: Branch, trigger: Trigger, isStored: boolean): void {
  checkNothingGivenUp(branch, trigger);
  for (const awaitable of branch.awaitables) leaveBehind(awaitable, trigger, isStored);
}

/**
 * A chain is an `async` function without a branch of its own. If it continues after a call that was left behind, while
 * a parallel chain is still waiting, its next call is left behind from the start. Either chain may be the loser, so
 * neither keeps its wait for a message.
 *
 *     const chain = async () => {
 *       await ctx.delay(120, { key: "slow" });
 *       await ctx.receive("reply"); // is given up at once
 *     };
 *     await Promise.race([chain(), ctx.delay(60)]);
 *     await ctx.delay(600, { key: "next" }); // leaves "slow" behind, and is still waiting when that ends
 */
function isInChainLeftBehind(branch: Branch, { syncRun, continuation }: Origin): boolean {
  if (syncRun.leftBehindBy !== branch) return false;
  for (const other of branch.awaitables) {
    if (other.isOpen && other.mayBeInRace && areParallel(continuation, other.origin.continuation)) return true;
  }
  return false;
}

/**
 * Calls without an `await` between them start together, so none leaves another behind.
 *
 *     await Promise.all([ctx.receive("a"), ctx.receive("b")]); // both keep listening
 */
function leaveEarlierBehind(branch: Branch, syncRun: Trigger): void {
  checkNothingGivenUp(branch, syncRun);
  branch.lastOutcome = undefined;
  if (branch.lastSyncRun === syncRun) return;
  branch.lastSyncRun = syncRun;
  for (const awaitable of branch.awaitables) if (awaitable.mayBeInRace) leaveBehind(awaitable, syncRun, true);
}

/**
 * Fails the step if the loser has taken a message between the end of the race and now, because no code would read it.
 *
 *     await Promise.race([ctx.receive("reply"), ctx.delay(60)]); // the delay wins
 *     await longWorkOutsideCheckpoints(); // the `receive` takes a message meanwhile
 *     await ctx.step("remind", remind); // fails the step
 */
function leaveBehind(awaitable: Awaitable, trigger: Trigger, isStored: boolean): void {
  const { lastReceived, position, mayBeInRace } = awaitable;
  awaitable.owner.awaitables.delete(awaitable);
  awaitable.isLeftBehind = true;
  if (lastReceived && mayBeInRace && trigger.position > position && trigger.position < lastReceived.position) {
    throw lostMessage(lastReceived.wait);
  }
  for (const wait of awaitable.messageWaits) giveUp(wait, isStored);
}
