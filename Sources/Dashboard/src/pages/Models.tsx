import { type ReactElement, useState } from "react";
import { api } from "../api/client";
import type { Schemas } from "../api/schema";
import { useAccount } from "../api/session";
import { useResource } from "../api/useResource";
import { Chart } from "../components/Chart";
import { DialogButton } from "../components/Dialog";
import { Empty, Loaded, Notice } from "../components/Feedback";
import { Field } from "../components/Form";
import { Card, Page, Stat, Stats } from "../components/Layout";
import { Table } from "../components/Table";
import { capitalised, count, dollars, none, percent, plural, words } from "../format";

type Learned = Schemas["LearnedModels"];

const faults: Partial<Record<Learned["health"], string>> = {
  damaged:
    "The stored predictors cannot be read. Predictions are priors, and agents are selected from the table until you retrain.",
  worse_than_base_rate:
    "The prediction of success is worse than the base rate. Agents are selected from the table until it recovers or is retrained.",
};

const compact: (value: number) => string = new Intl.NumberFormat("en", { notation: "compact" }).format;

const horizons = { 15: "15 minutes", 60: "1 hour", 1440: "1 day", 10080: "1 week" };

export function Models(): ReactElement {
  const { may } = useAccount();
  const models = useResource("models", () => api("GET /api/v1/models", {}), { pollSeconds: 5 });
  const retrain = may("agent:admin") && (
    <DialogButton
      label="Retrain"
      title="Retrain the predictors?"
      onConfirm={async () => {
        const { trained_on = 0 } = await api("POST /api/v1/models/retrain", {});
        return `Retrained on ${plural(trained_on, "example")}.`;
      }}
    >
      <p>
        The predictors are rebuilt from the stored history and replace the current ones on all nodes. Tasks keep
        running.
      </p>
    </DialogButton>
  );
  return (
    <Page title="Predictions" subtitle="How well the cluster predicts tasks and selects agents." actions={retrain}>
      <Loaded resource={models}>
        {(learned) => (
          <>
            {faults[learned.health] && <Notice tone="bad">{faults[learned.health]}</Notice>}
            <Stats>
              <Stat label="Health" value={words(learned.health)} note={`version ${learned.model_version}`} />
              <Stat label="Examples" value={count(learned.examples)} note="finished steps and feedback" />
              <Stat
                label="Durations within p90"
                value={percent(learned.duration_p90_coverage)}
                note="the target is 90%"
              />
              <Stat label="Drifts" value={count(learned.drifts)} note="drops in an agent's results" />
            </Stats>
            <div className="columns">
              <Accuracy models={learned.models} />
              <Calibration bins={learned.calibration} />
            </div>
            {may("agent:read") && <Ratings ratings={learned.ratings} />}
          </>
        )}
      </Loaded>
      <Forecast />
    </Page>
  );
}

function Accuracy({ models }: { models: Learned["models"] }): ReactElement {
  const error = (value: number | null): string => value?.toFixed(3) ?? none;
  return (
    <Card title="Accuracy" note="Each example is predicted before it is learned. Lower is better.">
      <Table
        label="Prediction errors"
        rows={models}
        rowKey={(model) => model.name}
        empty="There are no predictors."
        columns={[
          {
            header: "Predictor",
            kind: "main",
            cell: (model) => (
              <>
                <span className="strong">{capitalised(model.name)}</span>
                <span className="muted small block">
                  {model.metric === "brier" ? "Brier score" : capitalised(words(model.metric))}; baseline:{" "}
                  {words(model.baseline)}
                </span>
              </>
            ),
          },
          { header: "Error", kind: "number", cell: (model) => error(model.error) },
          { header: "Baseline", kind: "number", cell: (model) => error(model.baseline_error) },
          { header: "Samples", kind: "number", cell: (model) => count(model.samples) },
        ]}
      />
    </Card>
  );
}

function Calibration({ bins }: { bins: Learned["calibration"] }): ReactElement {
  return (
    <Card
      title="Calibration"
      note="Success rate of steps, grouped by prediction. The lines meet if the predictor is calibrated."
    >
      {bins.length === 0 ? (
        <Empty>No step has finished yet.</Empty>
      ) : (
        <Chart
          title="calibration"
          kind="line"
          labels={bins.map((bin) => `${percent(bin.predicted, 0)} (${plural(bin.samples, "step")})`)}
          series={[
            { name: "Observed", colour: "chart-1", values: bins.map((bin) => bin.observed) },
            { name: "Predicted", colour: "chart-other", values: bins.map((bin) => bin.predicted) },
          ]}
          format={(share) => percent(share, 0)}
        />
      )}
    </Card>
  );
}

function Ratings({ ratings }: { ratings: Learned["ratings"] }): ReactElement {
  return (
    <Card title="Agent ratings" note="As used for your tasks. Another user's ratings can differ.">
      <Table
        label="Ratings by task type"
        rows={ratings}
        rowKey={(rating) => `${rating.task_type} ${rating.agent_id}`}
        empty="An agent is rated after its first finished step."
        columns={[
          {
            header: "Agent",
            kind: "main",
            cell: (rating) => (
              <>
                <span className="strong">{rating.agent_id}</span>{" "}
                <span className="muted small">on {rating.task_type}</span>
              </>
            ),
          },
          { header: "Success", kind: "number", cell: (rating) => percent(rating.success, 0) },
          { header: "Quality", kind: "number", cell: (rating) => percent(rating.quality, 0) },
          { header: "Steps", kind: "number", cell: (rating) => count(rating.samples) },
          { header: "Feedback", kind: "number", cell: (rating) => count(rating.feedback_samples) },
        ]}
      />
    </Card>
  );
}

function Forecast(): ReactElement {
  const [minutes, setMinutes] = useState(15);
  const forecast = useResource(
    `forecast ${minutes}`,
    () => api("GET /api/v1/predict/resources", { query: { time_horizon: minutes } }),
    { pollSeconds: 15 },
  );
  const horizon = (
    <Field label="Horizon">
      <select value={minutes} onChange={({ target }) => setMinutes(Number(target.value))}>
        {Object.entries(horizons).map(([value, label]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
    </Field>
  );
  return (
    <Card title="Resource forecast" note="Expected values and their 80% intervals" actions={horizon}>
      <Loaded resource={forecast}>
        {(data) => {
          const stat = (label: string, { expected, low, high }: typeof data.slots, format = compact): ReactElement => (
            <Stat label={label} value={format(expected)} note={`${format(low)} to ${format(high)}`} />
          );
          return (
            <>
              <Stats>
                <Stat
                  label="Recommended nodes"
                  value={count(data.recommended_nodes)}
                  note={`with ${plural(data.slots_per_node, "slot")} each`}
                />
                {stat("New tasks", data.arrivals)}
                {stat("Busy slots at peak", data.slots, (value) => value.toFixed(1))}
                {stat("Tokens", data.tokens)}
                {stat("Model cost of tasks", data.cost_usd, dollars)}
              </Stats>
              <p className="muted small">
                From {data.history_hours.toFixed(1)} hours of history,{" "}
                {data.pattern === "none" ? "too little for a daily pattern" : `with its ${data.pattern} pattern`}.
              </p>
            </>
          );
        }}
      </Loaded>
    </Card>
  );
}
