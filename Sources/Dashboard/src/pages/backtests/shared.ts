import type { Schemas } from "../../api/schema";

export type Backtest = Schemas["Backtest"];
export type Run = Backtest["runs"][number];

export const outcomes = ["same", "different", "diverged", "hidden", "failed"] as const;

export const outcomeMeanings: Record<(typeof outcomes)[number], string> = {
  same: "The run has the recorded effects, stream and result. Effects do not run, so their data and services are untested.",
  different: "The run has another result, stream or conversation, or has changed, left out or swapped effects.",
  diverged: "The run stopped before an effect that the record does not have.",
  hidden: "The run has the same result, but may not have tested the change.",
  failed: "The run ended with an error.",
};

export function backtestPath(id: string): string {
  return `/backtests/${encodeURIComponent(id)}`;
}

export function differenceText({ first_difference: first }: Pick<Run, "first_difference">): string {
  return first?.message ?? "";
}
