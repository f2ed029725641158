import type { ReactElement } from "react";
import { api, read } from "../api/client";
import type { Agent } from "../api/resources";
import { useAccount } from "../api/session";
import { useResource } from "../api/useResource";
import { DialogButton } from "../components/Dialog";
import { Empty, Loaded, Notice } from "../components/Feedback";
import { Card, Facts, Page } from "../components/Layout";
import { Time } from "../components/Values";
import { duration, plural } from "../format";
import { Link, navigate } from "../router";
import { agentPath } from "./Agents";
import { AgentTrends } from "./trends/AgentTrends";
import { Regressions } from "./trends/Regressions";

export function AgentPage({ id }: { id: string }): ReactElement {
  const agent = useResource(id, () => read("GET /api/v1/agents/{agent_id}", { path: { agent_id: id } }), {
    pollSeconds: 15,
  });
  return (
    <Page
      title={agent.data?.name ?? "Agent"}
      subtitle={agent.data?.description}
      actions={agent.data && <Actions agent={agent.data} />}
    >
      <Loaded resource={agent}>{(data) => <Details agent={data} />}</Loaded>
    </Page>
  );
}

function Actions({ agent }: { agent: Agent }): ReactElement {
  const { may } = useAccount();
  const query = new URLSearchParams({ agent: agent.agent_id });
  async function remove(): Promise<string> {
    await api("DELETE /api/v1/agents/{agent_id}", { path: { agent_id: agent.agent_id } });
    navigate("/agents");
    return `Deleted ${agent.name}.`;
  }
  return (
    <>
      {may("task:read") && (
        <Link className="button" to={`/tasks?${query}`}>
          Its tasks
        </Link>
      )}
      {may("task:read") && agent.queue && (
        <Link className="button" to={`/backtests?${query}`}>
          Backtests
        </Link>
      )}
      {may("agent:admin") && !agent.built_in && (
        <>
          <Link className="button" to={`${agentPath(agent.agent_id)}/edit`}>
            Edit
          </Link>
          <DialogButton label="Delete" title={`Delete ${agent.name}?`} isDestructive onConfirm={remove}>
            <p>New tasks can no longer use this agent. Finished tasks keep their results.</p>
          </DialogButton>
        </>
      )}
      {may("task:create") && (
        <Link className="button primary" to={`/tasks/new?${query}`}>
          New task
        </Link>
      )}
    </>
  );
}

function Details({ agent }: { agent: Agent }): ReactElement {
  const { figures, parameters = [] } = agent;
  const { may } = useAccount();
  const described = (items: Array<{ name: string; description: string }>): ReactElement => (
    <Facts items={Object.fromEntries(items.map(({ name, description }) => [name, description]))} />
  );
  return (
    <>
      {figures && may("analytics:read") ? (
        <>
          <Regressions pathOf={agentPath} agents={[agent]} />
          <AgentTrends agent={agent} />
        </>
      ) : (
        <Notice>Statistics are unavailable: they need PostgreSQL and the permission analytics:read.</Notice>
      )}
      <Card title="Definition">
        <Facts
          items={{
            ID: <code>{agent.agent_id}</code>,
            "Task types": agent.task_types.join(", "),
            "Shares task types": !!agent.behind?.length && (
              <>
                {agent.behind.map((one) => `${one.task_type} (${one.agent_id} is first in the table)`).join(", ")}
                <span className="muted small block">
                  This agent competes for these tasks under learned selection: the default for custom task types, and
                  for built-in types if the task or the cluster setting learned_selection enables it.
                </span>
              </>
            ),
            Queue: agent.queue && <Link to="/workers">{agent.queue}</Link>,
            "Maximum turns": agent.max_turns,
            "Allowed children": agent.child_task_types?.join(", "),
            "Allowed conversations": agent.conversation_agents?.join(", "),
            "Cancellation grace": !!agent.cancel_grace_seconds && duration(agent.cancel_grace_seconds),
            "Model calls": agent.replay_model_calls && "Stored, and replayed in later attempts",
            "Records for backtests": !!agent.record_days && `Kept for ${plural(agent.record_days, "day")}`,
            Model: agent.model,
            Prompt: agent.prompt && <pre>{agent.prompt}</pre>,
            Overrides:
              !!agent.overrides?.length &&
              `Workers use this ${agent.overrides.join(" and ")}, even if the code of their version has its own.`,
            Changed: agent.updated_at && (
              <>
                <Time value={agent.updated_at} /> by {agent.updated_by} (version {agent.version})
              </>
            ),
          }}
        />
      </Card>
      <div className="columns">
        <Card title="Tools">
          {agent.queue ? <Empty>Its workers bring their own tools.</Empty> : described(agent.tools)}
        </Card>
        <Card title="Parameters">
          {parameters.length > 0 && described(parameters)}
          {agent.takes_any_input && <Empty>This agent accepts any parameters and any target.</Empty>}
          {parameters.length === 0 && !agent.takes_any_input && <Empty>This agent takes no parameters.</Empty>}
        </Card>
      </div>
    </>
  );
}
