import type { ReactElement } from "react";
import { allPages, api } from "../api/client";
import { type Agent, useAgents } from "../api/resources";
import type { Schemas } from "../api/schema";
import { useAccount } from "../api/session";
import { useResource } from "../api/useResource";
import { describe, Loaded, Notice } from "../components/Feedback";
import { Page } from "../components/Layout";
import { Table } from "../components/Table";
import { Badge } from "../components/Values";
import { count, dollars, duration, none, percent } from "../format";
import { Link } from "../router";
import { Regressions } from "./trends/Regressions";

export function agentPath(id: string): string {
  return `/agents/${encodeURIComponent(id)}`;
}

export function Agents(): ReactElement {
  const { may } = useAccount();
  const agents = useAgents();
  const figures = useResource(
    may("analytics:read") ? "figures" : undefined,
    () =>
      allPages(
        (query) => api("GET /api/v1/analytics/agents", { query: { ...query, bucket: "week" } }),
        (page) => page.agents,
      ),
    { pollSeconds: 15 },
  );
  const totals = (agent: Agent): Schemas["RunFigures"] | undefined =>
    figures.data?.find((one) => one.agent_id === agent.agent_id)?.totals;
  const newAgent = may("agent:admin") && (
    <Link className="button primary" to="/agents/-/new">
      New agent
    </Link>
  );
  return (
    <Page title="Agents" subtitle="Statistics cover the last 30 days." actions={newAgent}>
      {figures.error && <Notice>Statistics are unavailable. {describe(figures.error)}</Notice>}
      {agents.data && !figures.error && <Regressions pathOf={agentPath} agents={agents.data} />}
      <Loaded resource={agents}>
        {(all) => (
          <div className="card">
            <Table
              label="Agents"
              rows={all}
              rowKey={(agent) => agent.agent_id}
              empty="No agent is visible to you."
              columns={[
                {
                  header: "Agent",
                  kind: "main",
                  cell: (agent) => (
                    <>
                      <Link className="strong" to={agentPath(agent.agent_id)}>
                        {agent.name}
                      </Link>{" "}
                      {!agent.built_in && <Badge status="custom" />}{" "}
                      {agent.queue && <span className="muted small">queue {agent.queue}</span>}
                      <span className="muted small clamp">{agent.description || agent.task_types.join(", ")}</span>
                    </>
                  ),
                },
                {
                  header: "Runs",
                  kind: "number",
                  cell: (agent) => (figures.data ? count(totals(agent)?.count ?? 0) : none),
                },
                { header: "Success", kind: "number", cell: (agent) => percent(totals(agent)?.success_rate) },
                { header: "Median", kind: "number", cell: (agent) => duration(totals(agent)?.duration_seconds.p50) },
                { header: "p95", kind: "number", cell: (agent) => duration(totals(agent)?.duration_seconds.p95) },
                {
                  header: "Cost",
                  kind: "number",
                  cell: (agent) => dollars(totals(agent)?.cost_usd),
                },
              ]}
            />
          </div>
        )}
      </Loaded>
    </Page>
  );
}
