import { type ReactElement, useEffect, useState } from "react";
import { api } from "../api/client";
import { type ApiError, asApiError } from "../api/http";
import type { Schemas } from "../api/schema";
import { describe, Empty } from "../components/Feedback";
import { Card, Facts } from "../components/Layout";
import { type Prediction, predictedValues, predictionBasis, Reasons } from "../components/Prediction";

const debounceMilliseconds = 400;

/** The prediction for the task in the form. The last one stays until the next arrives. */
export function Estimate({ task }: { task: Schemas["NewTask"] }): ReactElement {
  const [{ prediction, error }, setState] = useState<{ prediction?: Prediction; error?: ApiError }>({});
  const body = JSON.stringify(task);
  useEffect(() => {
    let isCurrent = true;
    const timer = setTimeout(async () => {
      const state = await api("POST /api/v1/predict/task", { body: JSON.parse(body) }).then(
        (prediction) => ({ prediction }),
        (cause) => ({ error: asApiError(cause) }),
      );
      if (isCurrent) setState(state);
    }, debounceMilliseconds);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [body]);

  if (!prediction)
    return (
      <Card title="Estimate">
        <Empty>
          {/* Invalid fields are reported when the user submits the form. */}
          {error && error.fields.length === 0
            ? `No estimate is available. ${describe(error)}`
            : "The estimate appears when the form is complete."}
        </Empty>
      </Card>
    );
  const { success, duration, cost, quality } = predictedValues(prediction);
  const { recommended_agents: agents, risk_factors: risks } = prediction;
  const ranking = agents.map(({ agent_id, reasons }) => `${agent_id}: ${reasons.join(", ")}`);
  return (
    <Card title="Estimate" note={predictionBasis(prediction)}>
      <Facts
        items={{
          Outcome: success,
          "Median duration": duration,
          "Median cost": cost,
          "Quality score": quality,
          "Agents, best first": ranking.length > 1 && <Reasons items={ranking} />,
          Risks: risks.length > 0 && <Reasons items={risks} />,
        }}
      />
    </Card>
  );
}
