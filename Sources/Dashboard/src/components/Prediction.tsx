import type { ReactElement } from "react";
import type { Schemas } from "../api/schema";
import { dollars, duration, percent, plural } from "../format";

export type Prediction = Schemas["Prediction"];

export function predictionBasis({ samples, confidence }: Prediction): string {
  return samples === 0
    ? "These values are priors: there is no history for this agent and task type."
    : `Based on ${plural(samples, "finished step")}; confidence ${percent(confidence, 0)}.`;
}

/** The predicted values as text, each marked if it is a prior. */
export function predictedValues(
  prediction: Prediction,
): Record<"success" | "duration" | "cost" | "quality", ReactElement> {
  const value = (text: string, isPrior: boolean, note?: string): ReactElement => (
    <>
      <span className="strong">{text}</span> {note && <span className="muted small">{note}</span>}{" "}
      {isPrior && <span className="badge neutral">prior</span>}
    </>
  );
  // Confidence is 0 until the agent has completed a step with the current provider.
  const amount = ({ p50, p90 }: Prediction["cost_usd"], format: (value: number) => string): ReactElement =>
    value(format(p50), prediction.confidence === 0, `p90 ${format(p90)}`);
  return {
    success: value(percent(prediction.success_probability, 0), prediction.samples === 0, "chance of success"),
    duration: amount(prediction.duration_seconds, duration),
    cost: amount(prediction.cost_usd, dollars),
    quality: value(percent(prediction.quality_score, 0), prediction.samples === 0),
  };
}

/** Reasons from the API. They can start with an agent's ID, so they keep their case. */
export function Reasons({ items }: { items: string[] }): ReactElement {
  return (
    <ul className="reasons">
      {items.map((item) => (
        <li key={item}>{item}</li>
      ))}
    </ul>
  );
}
