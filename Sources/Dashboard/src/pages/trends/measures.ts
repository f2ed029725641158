import type { Schemas } from "../../api/schema";
import { count, dollars, duration, percent } from "../../format";

export type Totals = Schemas["TrendTotals"];

/** A value that has a chart and a column. */
export interface Measure {
  title: string;
  value: (totals: Totals) => number | null;
  format: (value: number | null) => string;
}

const shownScores = 5;

function perRun(field: "failures" | "tokens" | "cost_usd"): Measure["value"] {
  return (totals) => (totals.runs ? totals[field] / totals.runs : null);
}

export const runs: Measure = { title: "Runs", value: (totals) => totals.runs, format: count };

export function frequentScores({ scores }: Totals): Totals["scores"] {
  return [...scores].sort((one, other) => other.count - one.count).slice(0, shownScores);
}

/** The measures of runs, and the most frequent scores. */
export function measuresOf(all: Totals): Measure[] {
  return [
    runs,
    { title: "Failures", value: perRun("failures"), format: percent },
    { title: "Median duration", value: (totals) => totals.duration_seconds.p50, format: duration },
    { title: "Tokens per run", value: perRun("tokens"), format: (value) => count(value && Math.round(value)) },
    { title: "Cost per run", value: perRun("cost_usd"), format: dollars },
    ...frequentScores(all).map(({ name }) => ({
      title: `Score: ${name}`,
      value: (totals: Totals) => totals.scores.find((score) => score.name === name)?.mean ?? null,
      format: percent,
    })),
  ];
}
