import type { ReactElement } from "react";
import { api } from "../../api/client";
import type { Agent } from "../../api/resources";
import type { Schemas } from "../../api/schema";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { describe, Notice } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Badge, Time } from "../../components/Values";
import { dollars, percent, plural } from "../../format";
import { Link } from "../../router";
import { RollBackButton } from "../versions/DeployButtons";

type Regression = Schemas["Regression"];

/** The current regressions of these agents. It shows nothing if there is none. */
export function Regressions({
  agents,
  pathOf,
}: {
  agents: Agent[];
  pathOf: (id: string) => string;
}): ReactElement | null {
  const { may } = useAccount();
  const only = agents.length === 1 ? agents[0]?.agent_id : undefined;
  const { data, error } = useResource(
    may("analytics:read") ? `regressions ${only}` : undefined,
    () => api("GET /api/v1/analytics/regressions", { query: { agent: only } }),
    { pollSeconds: 10 },
  );
  if (error) return <Notice>Agents cannot be checked for regressions. {describe(error)}</Notice>;
  if (!data?.regressions.length) return null;
  return (
    <Card title="Got worse" note="Clear changes of the last 7 days that have not recovered.">
      <Table
        label="Regressions"
        rows={data.regressions}
        rowKey={({ agent_id, metric, score }) => `${agent_id} ${metric} ${score}`}
        empty=""
        columns={[
          {
            header: "Agent",
            kind: "main",
            cell: ({ agent_id, cause }) => (
              <>
                <Link className="strong" to={`${pathOf(agent_id)}?split=${cause?.kind ?? "version"}`}>
                  {agents.find((agent) => agent.agent_id === agent_id)?.name ?? agent_id}
                </Link>{" "}
                {cause && `with ${cause.kind} ${cause.value}`}
              </>
            ),
          },
          { header: "Change", cell: (regression) => <Badge status="failed" label={change(regression)} /> },
          { header: "Before", kind: "number", cell: (regression) => level(regression, "before") },
          { header: "After", kind: "number", cell: (regression) => level(regression, "after") },
          { header: "Since", cell: ({ since }) => <Time value={since} /> },
          may("agent:admin") && {
            header: "Actions",
            kind: "actions",
            cell: ({ queue, rollback_to }) =>
              queue && rollback_to && <RollBackButton queue={queue} target={rollback_to} />,
          },
        ]}
      />
    </Card>
  );
}

function change({ metric, score }: Regression): string {
  return { failures: "more failures", cost: "higher cost per run", score: `lower score: ${score}` }[metric];
}

function level(regression: Regression, side: "before" | "after"): ReactElement {
  const { mean, count } = regression[side];
  return (
    <>
      {regression.metric === "cost" ? dollars(mean) : percent(mean)}{" "}
      <span className="muted small block">{plural(count, "run")}</span>
    </>
  );
}
