import { type ReactElement, useState } from "react";
import { api } from "../api/client";
import { entityTag, newIdempotencyKey } from "../api/http";
import { type Agent, useAgents } from "../api/resources";
import { useAction } from "../api/useAction";
import { announce, Empty, ErrorNotice, fieldError, Loaded } from "../components/Feedback";
import { Choices, Field, type FormValues, onSubmit } from "../components/Form";
import { Page } from "../components/Layout";
import { revealed } from "../json";
import { Link, navigate, useLocation } from "../router";
import { agentPath } from "./Agents";
import { type Server, useServers } from "./mcp/shared";

/** Creates a custom agent, or edits the one with this ID. */
export function AgentEditor({ id }: { id?: string }): ReactElement {
  const agents = useAgents();
  return (
    <Page
      title={id ? "Edit agent" : "New agent"}
      subtitle="A custom agent combines existing tools with your prompt, or runs your own code on workers."
    >
      <Loaded resource={agents}>
        {(all) => {
          const agent = all.find((one) => one.agent_id === id && !one.built_in);
          if (id && !agent) return <Empty>There is no custom agent with this ID.</Empty>;
          return <AgentForm agent={agent} builtIn={all.filter((one) => one.built_in)} />;
        }}
      </Loaded>
    </Page>
  );
}

function names(text: string): string[] {
  return text.split(/[\s,]+/).filter(Boolean);
}

function toolsNote(tools: string[]): string {
  const [builtIn, remote] = [tools.filter((name) => !name.includes("/")), tools.filter((name) => name.includes("/"))];
  const notes = [
    builtIn.length > 0 && `${remote.length ? "Built-in tools" : "They"} run in this order: ${builtIn.join(", ")}.`,
    remote.length > 0 && `The model decides when to call: ${remote.join(", ")}.`,
  ];
  return (
    notes.filter(Boolean).join(" ") || "Choose at least one. Built-in tools run in the order in which you choose them."
  );
}

/** The MCP tools by server. Those of the agent that no longer exist are listed too, so that they can be removed. */
function serverChoices(
  servers: Server[],
  agent?: Agent,
): Array<{ server: string; options: Array<{ value: string; hint: string }> }> {
  const hints = new Map<string, string>();
  for (const { name, tools } of servers) {
    hints.set(`${name}/*`, "All its accepted tools, also later ones.");
    for (const tool of tools) {
      const obstacle = tool.policy === "disabled" ? tool.policy : tool.status !== "accepted" && tool.status;
      hints.set(
        `${name}/${tool.name}`,
        obstacle ? `Not usable now: ${obstacle}.` : revealed(tool.description.slice(0, 160)),
      );
    }
  }
  for (const { name } of agent?.tools ?? [])
    if (name.includes("/") && !hints.has(name)) hints.set(name, "Not registered.");
  const options = [...hints].map(([value, hint]) => ({ value, hint }));
  return [...new Set(options.map(({ value }) => value.split("/")[0] ?? ""))].map((server) => ({
    server,
    options: options.filter(({ value }) => value.startsWith(`${server}/`)),
  }));
}

function WorkerFields({ agent, error }: { agent?: Agent; error: (name: string) => string | undefined }): ReactElement {
  return (
    <>
      <div className="fields">
        <Field
          label="Allowed children"
          hint="Task types that it may start besides those of its own queue."
          error={error("child_task_types")}
        >
          <input name="child_task_types" defaultValue={agent?.child_task_types?.join(", ")} autoCapitalize="none" />
        </Field>
        <Field
          label="Allowed conversations"
          hint="Agents whose conversations it may read and ask."
          error={error("conversation_agents")}
        >
          <input
            name="conversation_agents"
            defaultValue={agent?.conversation_agents?.join(", ")}
            autoCapitalize="none"
          />
        </Field>
        <Field
          label="Cancellation grace (seconds)"
          hint="How long a cancelled agent may run compensating checkpoints."
          error={error("cancel_grace_seconds")}
        >
          <input
            name="cancel_grace_seconds"
            type="number"
            min={0}
            max={3600}
            defaultValue={agent?.cancel_grace_seconds ?? 0}
          />
        </Field>
        <Field
          label="Record for backtests (days)"
          hint="How long a completed task can be backtested. 0 records nothing."
          error={error("record_days")}
        >
          <input name="record_days" type="number" min={0} max={365} defaultValue={agent?.record_days ?? 0} />
        </Field>
      </div>
      <label className="check">
        <input name="replay_model_calls" type="checkbox" defaultChecked={agent?.replay_model_calls} />
        <span>
          Replay model calls
          <span className="muted small block">A later attempt gets the stored responses, and does not pay again.</span>
        </span>
      </label>
    </>
  );
}

function AgentForm(props: { agent?: Agent; builtIn: Agent[] }): ReactElement {
  // The version that the user edits: saving fails if another user has saved since.
  const [agent] = useState(props.agent);
  const [tools, setTools] = useState(agent?.tools.map((tool) => tool.name) ?? []);
  const { query } = useLocation();
  const [hasWorkers, setHasWorkers] = useState(agent ? !!agent.queue : query.get("runner") === "workers");
  const servers = useServers();
  const hasTurns = !hasWorkers && tools.some((name) => name.includes("/"));
  const [idempotencyKey] = useState(newIdempotencyKey);
  const action = useAction();
  const error = (name: string): string | undefined => fieldError(action.error, name);

  async function save(values: FormValues): Promise<void> {
    const task_types = names(values("task_types"));
    const body = {
      name: values("name"),
      description: values("description"),
      prompt: values("prompt") || undefined,
      model: values("model").trim(),
      task_types: task_types.length ? task_types : undefined,
      tools: hasWorkers ? undefined : tools,
      // Null removes the queue.
      queue: hasWorkers ? values("queue").trim() : agent?.queue ? null : undefined,
      max_turns: Number(values("max_turns")) || undefined,
      ...(hasWorkers && {
        child_task_types: names(values("child_task_types")),
        conversation_agents: names(values("conversation_agents")),
        cancel_grace_seconds: Number(values("cancel_grace_seconds")),
        record_days: Number(values("record_days")),
        replay_model_calls: values("replay_model_calls") !== "",
      }),
    };
    const saved = agent
      ? await api("PATCH /api/v1/agents/{agent_id}", {
          path: { agent_id: agent.agent_id },
          body,
          ifMatch: entityTag(agent),
        })
      : await api("POST /api/v1/agents", { body, idempotencyKey });
    announce(`Saved ${saved.name}.`);
    navigate(agentPath(saved.agent_id));
  }

  return (
    <form className="card stack narrow" onSubmit={onSubmit((values) => action.run(() => save(values)))}>
      <Field label="Name" error={error("name")}>
        <input name="name" defaultValue={agent?.name} required />
      </Field>
      <Field label="Description" error={error("description")}>
        <input name="description" defaultValue={agent?.description} />
      </Field>
      <div className="fields">
        <Field label="Runs on">
          <select
            value={hasWorkers ? "workers" : "nodes"}
            onChange={({ target }) => setHasWorkers(target.value === "workers")}
          >
            <option value="nodes">The cluster's nodes</option>
            <option value="workers">Your own workers</option>
          </select>
        </Field>
        {hasWorkers && (
          <Field label="Queue" hint="The name that its workers ask for, such as billing." error={error("queue")}>
            <input name="queue" defaultValue={agent?.queue ?? ""} autoCapitalize="none" spellCheck={false} required />
          </Field>
        )}
      </div>
      <Field
        label="Prompt"
        hint={
          hasWorkers
            ? `${agent?.prompt ? "" : "Optional. "}Workers receive it with each step.`
            : "Instructions for the model, which receives the evidence of the tools."
        }
        error={error("prompt")}
      >
        <textarea
          name="prompt"
          rows={hasWorkers ? 3 : 6}
          defaultValue={agent?.prompt}
          required={!hasWorkers || !!agent?.prompt}
        />
      </Field>
      <div className="fields">
        <Field
          label="Task types"
          hint={`Separated by commas, such as dependency_review.${hasWorkers && !agent ? " Empty: the agent's ID." : ""}`}
          error={error("task_types")}
        >
          <input
            name="task_types"
            defaultValue={agent?.task_types.join(", ")}
            autoCapitalize="none"
            required={!hasWorkers || !!agent}
          />
        </Field>
        <Field
          label="Preferred model"
          hint="PROVIDER or PROVIDER/MODEL. Empty: the fallback chain."
          error={error("model")}
        >
          <input name="model" defaultValue={agent?.model ?? ""} autoCapitalize="none" />
        </Field>
      </div>
      {hasWorkers && <WorkerFields agent={agent} error={error} />}
      <div hidden={hasWorkers}>
        <p className="strong">Tools</p>
        <p className="muted small">{toolsNote(tools)}</p>
        {props.builtIn.map((source) => (
          <details key={source.agent_id} open={source.tools[0]?.name === agent?.tools[0]?.name}>
            <summary>{source.name}</summary>
            <Choices
              legend={`Tools of ${source.name}`}
              options={source.tools.map(({ name, description }) => ({ value: name, hint: description }))}
              chosen={tools}
              onChange={setTools}
            />
          </details>
        ))}
        <ErrorNotice error={servers.error} />
        {serverChoices(servers.data ?? [], agent).map(({ server, options }) => (
          <details key={server} open={agent?.tools.some(({ name }) => name.startsWith(`${server}/`))}>
            <summary>MCP server {server}</summary>
            <Choices legend={`Tools of ${server}`} options={options} chosen={tools} onChange={setTools} />
          </details>
        ))}
      </div>
      {hasTurns && (
        <div className="fields">
          <Field label="Maximum turns" hint="Model calls in one step. The default is 25." error={error("max_turns")}>
            <input name="max_turns" type="number" min={2} defaultValue={agent?.max_turns ?? ""} />
          </Field>
        </div>
      )}
      <ErrorNotice error={action.error} />
      <div className="row">
        <button type="submit" className="primary" aria-disabled={action.isBusy}>
          Save
        </button>
        <Link className="button" to={agent ? agentPath(agent.agent_id) : "/agents"}>
          Back
        </Link>
      </div>
    </form>
  );
}
