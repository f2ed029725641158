/** The function of the checkpoint that `ctx.race` creates. */

import type { Attempt } from "./attempt.ts";
import { type Body, runBranch } from "./branches.ts";
import { lostRace } from "./calls.ts";
import type { Branch, Outcome } from "./tree.ts";

interface Ending {
  key: string;
  outcome: Outcome;
}

/** The signal of the innermost contestant around the branch, or else that of the lease. */
export function signalOf(attempt: Attempt, branch: Branch): AbortSignal {
  return branch.lineage.find(({ contest }) => contest)?.contest?.signal ?? attempt.lease.signal;
}

/** Runs each function as a branch of `root`, and returns the key and value of the first that ends. */
export async function runContest(attempt: Attempt, root: Branch, bodies: [string, Body][]): Promise<object> {
  const outer = signalOf(attempt, root);
  const branches = new Map<string, Branch>();
  const endings: Ending[] = [];
  const abortAll = (): void => {
    for (const { contest } of branches.values()) contest?.abort(outer.reason);
  };
  outer.addEventListener("abort", abortAll);

  const winner = await new Promise<Ending>((resolve) => {
    function end(ending: Ending): void {
      if (endings.push(ending) > 1) return;
      const messages = new Map([...branches].map(([key, { message }]) => [key, message]));
      for (const [key, branch] of branches) branch.isOvertaken = key !== ending.key;
      // The cluster may be storing a message for another contestant. That one then wins, or the message would be lost.
      const hasReceived = ({ key }: Ending): boolean => branches.get(key)?.message !== messages.get(key);
      const decide = (): void => resolve(endings.find(hasReceived) ?? ending);
      if (attempt.backtest) decide();
      else void root.level.order.commitAlone(async () => decide);
    }

    for (const [key, body] of bodies) {
      const contestant: Body = (branch) => {
        branch.contest = new AbortController();
        branches.set(key, branch);
        return body(branch);
      };
      runBranch(attempt, root, key, contestant, key, { background: true }).then(
        (value) => end({ key, outcome: { value } }),
        (error) => end({ key, outcome: { error } }),
      );
    }
  });

  outer.removeEventListener("abort", abortAll);
  for (const [key, branch] of branches) {
    branch.isOvertaken = key !== winner.key;
    if (branch.isOvertaken) stop(attempt, branch, "value" in winner.outcome);
  }
  if ("error" in winner.outcome) throw winner.outcome.error;
  return { key: winner.key, value: winner.outcome.value };
}

/** After an error a wait stays pending, so that the next attempt keeps its deadline. */
function stop(attempt: Attempt, loser: Branch, isStored: boolean): void {
  const reason = lostRace();
  if (loser.message !== loser.level.call?.notes.message) {
    attempt.warn(
      "the loser of a race had begun to handle a message, which no later wait gets. " +
        "Race only the receive, and handle its value after the race.",
    );
  }
  for (const call of attempt.calls) {
    if (call.branch.level === loser.level && call.branch.lineage.includes(loser)) call.abandon?.(reason, isStored);
  }
  loser.contest?.abort(reason);
}
