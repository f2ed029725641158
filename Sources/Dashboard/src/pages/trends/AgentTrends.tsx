import type { ReactElement } from "react";
import { api } from "../../api/client";
import type { Agent } from "../../api/resources";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { Loaded, Notice } from "../../components/Feedback";
import { Field } from "../../components/Form";
import { Card, Stat, Stats } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Time } from "../../components/Values";
import { capitalised, count, dateTime, dollars, duration, none, percent, plural } from "../../format";
import { navigate, useLocation, withQuery } from "../../router";
import { RollBackButton } from "../versions/DeployButtons";
import { frequentScores, type Measure, measuresOf, type Totals } from "./measures";
import { bucketMilliseconds, changeText, seriesName, TrendCharts, type Trends } from "./TrendCharts";

const month = { id: "30d", label: "30 days", bucket: "day", buckets: 30 } as const;
const ranges = [
  { id: "1h", label: "1 hour", bucket: "minute", buckets: 60 },
  { id: "24h", label: "24 hours", bucket: "hour", buckets: 24 },
  { id: "7d", label: "7 days", bucket: "hour", buckets: 7 * 24 },
  month,
  { id: "90d", label: "90 days", bucket: "day", buckets: 90 },
] as const;
const splits = ["version", "model", "prompt", "nothing"] as const;

/** An agent's statistics over time. The range and the split are in the URL. */
export function AgentTrends({ agent }: { agent: Agent }): ReactElement {
  const { query } = useLocation();
  const range = ranges.find(({ id }) => id === query.get("range")) ?? month;
  const split = splits.find((name) => name === query.get("split")) ?? (agent.queue ? "version" : "model");
  const trends = useResource(
    `${agent.agent_id} ${range.id} ${split}`,
    () =>
      api("GET /api/v1/agents/{agent_id}/trends", {
        path: { agent_id: agent.agent_id },
        query: {
          from: new Date(Date.now() - range.buckets * bucketMilliseconds[range.bucket]).toISOString(),
          bucket: range.bucket,
          split: split === "nothing" ? undefined : split,
        },
      }),
    { pollSeconds: 10 },
  );
  const choose = (changes: Record<string, string>): void => navigate(withQuery(changes), { replace: true });
  return (
    <>
      <div className="fields">
        <Field label="Time range">
          <select value={range.id} onChange={({ target }) => choose({ range: target.value })}>
            {ranges.map(({ id, label }) => (
              <option key={id} value={id}>
                {label}
              </option>
            ))}
          </select>
        </Field>
        <Field label="Split by">
          <select value={split} onChange={({ target }) => choose({ split: target.value })}>
            {splits.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </Field>
      </div>
      <Loaded resource={trends}>{(data) => <Report trends={data} />}</Loaded>
    </>
  );
}

function Report({ trends }: { trends: Trends }): ReactElement {
  const { totals, canary, split, changes } = trends;
  const rows = trends.series.map((series) => ({ name: seriesName(series.key, trends), totals: series.totals }));
  return (
    <>
      <Summary totals={totals} />
      {canary && <Canary canary={canary} measures={measuresOf(totals)} />}
      {trends.state_conflicts.map(({ version, written_by, counted_for, failures }) => (
        <Notice key={`${version} ${written_by}`}>
          {plural(failures, "failed turn")} of version {version} had read the state that version {written_by} wrote.
          They count for {counted_for}.
        </Notice>
      ))}
      {totals.runs > 0 && <TrendCharts trends={trends} />}
      {totals.runs > 0 && split && (
        <Card title={`By ${split}`}>
          <Comparison header={capitalised(split)} rows={rows} measures={measuresOf(totals)} />
        </Card>
      )}
      {changes.length > 0 && (
        <Card title="Changes" note="The dashed lines in the charts.">
          <Table
            label="Changes"
            rows={[...changes].reverse()}
            rowKey={(_, index) => index}
            empty=""
            columns={[
              { header: "To", kind: "main", cell: changeText },
              { header: "From", cell: ({ previous }) => previous ?? none },
              { header: "When", cell: ({ at }) => <Time value={at} /> },
            ]}
          />
        </Card>
      )}
    </>
  );
}

function Summary({ totals }: { totals: Totals }): ReactElement {
  const { runs, failures, duration_seconds } = totals;
  const [score] = frequentScores(totals);
  return (
    <Stats>
      <Stat label="Runs" value={count(runs)} />
      <Stat
        label="Success rate"
        value={percent(runs ? 1 - failures / runs : null)}
        note={`${count(failures)} failed`}
      />
      <Stat
        label="Median duration"
        value={duration(duration_seconds.p50)}
        note={`p95 ${duration(duration_seconds.p95)}`}
      />
      <Stat
        label="Score"
        value={percent(score?.mean, 0)}
        note={score ? `${score.name}, ${count(score.count)} of ${plural(runs, "run")}` : "no run has been scored"}
      />
      <Stat label="Cost" value={dollars(totals.cost_usd)} note={plural(totals.tokens, "token")} />
    </Stats>
  );
}

function Canary({ canary, measures }: { canary: NonNullable<Trends["canary"]>; measures: Measure[] }): ReactElement {
  const { may } = useAccount();
  return (
    <Card
      title="Canary"
      note={`The runs of both versions since ${dateTime(canary.since)}.`}
      actions={may("agent:admin") && <RollBackButton queue={canary.queue} target={canary.current_version} />}
    >
      <Comparison
        header="Deployment"
        measures={measures}
        rows={[
          { name: `${canary.current_version} (current, ${100 - canary.percent}%)`, totals: canary.current_totals },
          { name: `${canary.version} (canary, ${canary.percent}%)`, totals: canary.totals },
        ]}
      />
    </Card>
  );
}

interface Row {
  name: string;
  totals: Totals;
}

function Comparison({ header, rows, measures }: { header: string; rows: Row[]; measures: Measure[] }): ReactElement {
  return (
    <Table
      label={`Runs by ${header.toLowerCase()}`}
      rows={rows}
      rowKey={({ name }) => name}
      empty=""
      columns={[
        { header, kind: "main", cell: ({ name }) => name },
        ...measures.map(({ title, value, format }) => ({
          header: title,
          kind: "number" as const,
          cell: ({ totals }: Row) => format(value(totals)),
        })),
      ]}
    />
  );
}
