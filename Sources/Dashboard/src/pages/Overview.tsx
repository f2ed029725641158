import type { ReactElement } from "react";
import { api, read } from "../api/client";
import { outcomeText } from "../api/resources";
import type { Schemas } from "../api/schema";
import { useAccount } from "../api/session";
import { bucketsOf, type Range, rangeStart, ranges, scopeNote, type UsageReport, useUsage } from "../api/usage";
import { type Resource, useResource } from "../api/useResource";
import { Chart } from "../components/Chart";
import { Empty, Loaded } from "../components/Feedback";
import { Card, Page, Stat, Stats } from "../components/Layout";
import { Table } from "../components/Table";
import { Badge, CodeBlock, TaskLink, Time } from "../components/Values";
import { count, dollars, duration, none, percent, plural } from "../format";
import { Link, useLocation } from "../router";
import { Components } from "./System";
import { RangeLinks, SpendChart } from "./usage/shared";

type Figures = Schemas["TaskFigures"];

const shownFailures = 5;

function recentFailures(): Promise<Schemas["TaskList"]> {
  return read("GET /api/v1/tasks", {
    query: { status: "failed", sort: "-failed_at", detail: "summary", counts: true, limit: shownFailures },
  });
}

export function Overview(): ReactElement {
  const { may } = useAccount();
  const chosen = useLocation().query.get("range");
  const range = ranges.find(({ id }) => id === chosen) ?? ranges[0];
  const failures = useResource("failures", recentFailures, { channel: "tasks", throttleSeconds: 1 });
  const figures = useResource(
    may("analytics:read") ? range.id : undefined,
    () => api("GET /api/v1/analytics/tasks", { query: { from: rangeStart(range), bucket: range.bucket } }),
    { pollSeconds: range.id === "1h" ? 5 : 30 },
  );
  const usage = useUsage(range, { group_by: range.bucket });
  const counts = failures.data?.status_counts;
  const hasNoTasks = counts && !failures.data?.partial && Object.values(counts).every((value) => value === 0);
  const isEmpty = hasNoTasks && !usage.data?.totals.calls;
  return (
    <Page title="Overview" actions={!isEmpty && may("analytics:read") && <RangeLinks range={range} />}>
      {isEmpty ? (
        <FirstTask />
      ) : (
        <>
          <Headline totals={figures.data?.totals} usage={usage.data} counts={counts} range={range} />
          {may("analytics:read") && <Charts figures={figures} usage={usage} range={range} />}
        </>
      )}
      <div className="columns">
        <Card
          title="Recent failures"
          note="The latest, whatever the time range"
          actions={
            <>
              <Link to="/errors">By error</Link>
              <Link to="/tasks?status=failed">All failed tasks</Link>
            </>
          }
        >
          <Loaded resource={failures}>
            {({ tasks }) => (
              <Table
                label="Recent failures"
                rows={tasks}
                rowKey={(task) => task.task_id}
                empty="No task has failed."
                columns={[
                  {
                    header: "Task",
                    kind: "main",
                    cell: (task) => (
                      <>
                        <TaskLink task={task} />
                        <span className="muted small clamp">{outcomeText(task)}</span>
                      </>
                    ),
                  },
                  { header: "Failed", cell: (task) => <Time value={task.completed_at} /> },
                ]}
              />
            )}
          </Loaded>
        </Card>
        <Card title="Cluster health" actions={may("cluster:read") && <Link to="/system">System</Link>}>
          {may("cluster:read") ? <ClusterSummary /> : <Components />}
        </Card>
      </div>
    </Page>
  );
}

function FirstTask(): ReactElement {
  const { may } = useAccount();
  if (!may("task:create"))
    return <Empty>This cluster has no tasks yet. Your role can watch tasks but not create them.</Empty>;
  return (
    <Card title="Run your first task">
      <p>
        This cluster has no tasks yet. <code>amas new greeter</code> creates an agent of your own. Or start with an
        analysis of the code in the workspace; it needs no AI provider.
      </p>
      <div>
        <Link className="button primary" to="/tasks/new?agent=code_analysis&target=.">
          Create a task
        </Link>
      </div>
      <p className="muted">Or from a terminal:</p>
      <CodeBlock label="command" text={`amas run code_analysis . --url ${location.origin}`} />
    </Card>
  );
}

function Headline({
  totals,
  usage,
  counts,
  range,
}: {
  totals?: Figures["totals"];
  usage?: UsageReport;
  counts?: Record<string, number>;
  range: Range;
}): ReactElement {
  const running = counts && (counts.assigned ?? 0) + (counts.executing ?? 0);
  return (
    <Stats>
      <Stat label="Tasks" value={count(totals?.count)} note={`created in the last ${range.label.replace("1 ", "")}`} />
      <Stat
        label="Success rate"
        value={percent(totals?.success_rate)}
        note={totals && `${count(totals.statuses.completed)} completed, ${count(totals.statuses.failed)} failed`}
      />
      <Stat
        label="Median duration"
        value={duration(totals?.duration_seconds.p50)}
        note={totals && `of the completed; p95 ${duration(totals.duration_seconds.p95)}`}
      />
      <Stat
        label="Cost of these tasks"
        value={dollars(totals?.cost_usd)}
        note={totals && `${count(totals.tokens.input + totals.tokens.output)} tokens`}
      />
      <Stat
        label={usage?.scope === "own" ? "Your model spend" : "Model spend"}
        value={dollars(usage?.totals.cost_usd)}
        note={usage && scopeNote(usage)}
      />
      <Stat
        label="Waiting now"
        value={counts ? <Link to="/tasks?status=pending">{count(counts.pending)}</Link> : none}
        note={`of any age; ${count(running)} running, ${count(counts?.waiting_approval)} to approve`}
      />
    </Stats>
  );
}

function Charts({
  figures,
  usage,
  range,
}: {
  figures: Resource<Figures>;
  usage: Resource<UsageReport>;
  range: Range;
}): ReactElement {
  return (
    <Loaded resource={figures}>
      {({ from, buckets, totals }) => {
        if (totals.count === 0 && usage.data?.totals.calls) return <SpendChart usage={usage} range={range} />;
        if (totals.count === 0) return <Empty>No task was created in this time range.</Empty>;
        const { starts, labels } = bucketsOf(range, from);
        const byStart = new Map(buckets.map((bucket) => [Date.parse(bucket.start), bucket]));
        const values = (
          pick: (bucket: Figures["buckets"][number]) => number | null | undefined,
        ): Array<number | null> =>
          starts.map((start) => {
            const bucket = byStart.get(start);
            return (bucket && pick(bucket)) ?? null;
          });
        return (
          <div className="columns three">
            <Card title="Throughput" note={`Tasks created per ${range.bucket}`}>
              <Chart
                title="throughput"
                kind="bar"
                labels={labels}
                format={count}
                isCount
                series={[
                  { name: "Completed", colour: "chart-1", values: values((one) => one.statuses.completed) },
                  { name: "Failed", colour: "chart-bad", values: values((one) => one.statuses.failed) },
                  {
                    name: "Other",
                    colour: "chart-other",
                    values: values((one) => one.count - (one.statuses.completed ?? 0) - (one.statuses.failed ?? 0)),
                  },
                ]}
              />
            </Card>
            <Card title="Latency" note="Duration of completed tasks">
              <Chart
                title="latency"
                kind="line"
                labels={labels}
                format={duration}
                series={[
                  { name: "Median", colour: "chart-1", values: values((one) => one.duration_seconds.p50) },
                  { name: "p95", colour: "chart-2", values: values((one) => one.duration_seconds.p95) },
                ]}
              />
            </Card>
            <SpendChart usage={usage} range={range} />
          </div>
        );
      }}
    </Loaded>
  );
}

function ClusterSummary(): ReactElement {
  const cluster = useResource("cluster", () => api("GET /api/v1/cluster", {}), { channel: "cluster", pollSeconds: 5 });
  return (
    <>
      <Loaded resource={cluster}>
        {({ members, has_quorum, failure_tolerance }) => (
          <div className="row">
            {members.map(({ member_id, name, status, leader }) => (
              <Badge key={member_id} status={status} label={`${name}: ${leader ? "leader" : status}`} />
            ))}
            <span className="muted small">
              {has_quorum ? `Tolerates ${plural(failure_tolerance, "failure")}` : "No quorum"}
            </span>
          </div>
        )}
      </Loaded>
      <Components cluster={cluster.data} />
    </>
  );
}
