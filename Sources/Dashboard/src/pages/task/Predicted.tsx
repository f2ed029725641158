import type { ReactElement } from "react";
import { isFinished, type Task } from "../../api/resources";
import { Empty } from "../../components/Feedback";
import { Card, Facts } from "../../components/Layout";
import { type Prediction, predictedValues, predictionBasis, Reasons } from "../../components/Prediction";
import { Table } from "../../components/Table";
import { Badge } from "../../components/Values";
import { dollars, duration, none, percent } from "../../format";

export function Predicted({ task }: { task: Task }): ReactElement {
  const { selection, selection_policy: policy, selection_propensity: propensity } = task.execution_metadata;
  return (
    <div className="columns wide-first">
      <Card title="Predicted and actual" note={task.prediction && predictionBasis(task.prediction)}>
        {task.prediction ? (
          <Comparison task={task} prediction={task.prediction} />
        ) : (
          <Empty>This task was created without a prediction.</Empty>
        )}
      </Card>
      <Card title="Selection">
        <Facts
          items={{
            Agents: task.assigned_agents.join(", "),
            Policy: policy ?? (selection.length === 0 && "named in the task"),
            Propensity: propensity != null && (
              <>
                {percent(propensity, 0)} <span className="muted small">probability of this choice</span>
              </>
            ),
          }}
        />
        {selection.length > 0 && <Reasons items={selection} />}
      </Card>
    </div>
  );
}

function Comparison({ task, prediction }: { task: Task; prediction: Prediction }): ReactElement {
  const predicted = predictedValues(prediction);
  const final = (text: string): string => (isFinished(task.status) ? text : none);
  const rows = [
    {
      name: "Outcome",
      predicted: predicted.success,
      actual: isFinished(task.status) ? <Badge status={task.status} /> : none,
    },
    { name: "Duration", predicted: predicted.duration, actual: final(duration(task.duration_seconds)) },
    {
      name: task.execution_metadata.children > 0 ? "Cost without children" : "Cost",
      predicted: predicted.cost,
      actual: final(dollars(task.execution_metadata.cost_usd)),
    },
    { name: "Quality score", predicted: predicted.quality, actual: final(percent(task.quality_score, 0)) },
  ];
  return (
    <>
      <Table
        label="Predicted and actual values"
        rows={rows}
        rowKey={(row) => row.name}
        empty=""
        columns={[
          { header: "Measure", kind: "main", cell: (row) => row.name },
          { header: "Predicted", cell: (row) => row.predicted },
          { header: "Actual", kind: "number", cell: (row) => row.actual },
        ]}
      />
      <Facts
        items={{
          Risks: prediction.risk_factors.length > 0 && <Reasons items={prediction.risk_factors} />,
          "Model version": prediction.model_version,
        }}
      />
    </>
  );
}
