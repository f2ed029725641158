import type { ReactElement } from "react";
import { api } from "../../api/client";
import { useAgents } from "../../api/resources";
import { useResource } from "../../api/useResource";
import { Loaded } from "../../components/Feedback";
import { Field } from "../../components/Form";
import { Page } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Badge, Time } from "../../components/Values";
import { count, dollars, none } from "../../format";
import { Link, navigate, useLocation, withQuery } from "../../router";
import { NewBacktest } from "./NewBacktest";
import { backtestPath, outcomes } from "./shared";

export function Backtests(): ReactElement {
  const agent = useLocation().query.get("agent") || undefined;
  const agents = useAgents().data ?? [];
  const list = useResource(`backtests ${agent}`, () => api("GET /api/v1/backtests", { query: { agent } }), {
    pollSeconds: 3,
  });
  const names = new Set(agents.filter(({ queue }) => queue).map(({ agent_id }) => agent_id));
  const hasWorkerAgents = names.size > 0;
  if (agent) names.add(agent);
  return (
    <Page
      title="Backtests"
      subtitle="What another prompt, model or version would have done with an agent's recorded tasks. No effect runs."
      actions={hasWorkerAgents && <NewBacktest agents={agents} chosen={agent} />}
    >
      <div className="fields">
        <Field label="Of agent">
          <select value={agent ?? ""} onChange={({ target }) => navigate(withQuery({ agent: target.value }))}>
            <option value="">Any</option>
            {[...names].sort().map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </Field>
      </div>
      <Loaded resource={list}>
        {({ backtests }) => (
          <div className="card">
            <Table
              label="Backtests"
              rows={backtests}
              rowKey={(one) => one.backtest_id}
              empty={
                <>
                  No backtests yet. Give a worker's agent <code>record_days</code>, let it complete some tasks, and
                  start one.
                </>
              }
              columns={[
                {
                  header: "Backtest",
                  kind: "main",
                  cell: (one) => (
                    <div className="row">
                      <Link className="strong" to={backtestPath(one.backtest_id)}>
                        {one.agent}
                      </Link>
                      {outcomes
                        .filter((outcome) => one.outcomes[outcome] > 0)
                        .map((outcome) => (
                          <Badge key={outcome} status={outcome} label={`${count(one.outcomes[outcome])} ${outcome}`} />
                        ))}
                    </div>
                  ),
                },
                { header: "Status", cell: (one) => <Badge status={one.status} /> },
                { header: "Model", cell: (one) => one.model || none },
                { header: "Version", cell: (one) => one.version ?? none },
                { header: "By", cell: (one) => one.created_by },
                { header: "Runs", kind: "number", cell: (one) => `${count(one.finished)} of ${count(one.total)}` },
                { header: "Spent", kind: "number", cell: (one) => dollars(one.spent_usd) },
                { header: "Created", kind: "number", cell: (one) => <Time value={one.created_at} /> },
              ]}
            />
          </div>
        )}
      </Loaded>
    </Page>
  );
}
