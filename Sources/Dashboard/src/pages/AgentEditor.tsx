import { type ReactElement, useState } from "react";
import { api } from "../api/client";
import { entityTag, newIdempotencyKey } from "../api/http";
import { type Agent, useAgents } from "../api/resources";
import { useAction } from "../api/useAction";
import { announce, Empty, ErrorNotice, fieldError, Loaded } from "../components/Feedback";
import { Choices, Field, type FormValues, onSubmit } from "../components/Form";
import { Page } from "../components/Layout";
import { Link, navigate } from "../router";
import { agentPath } from "./Agents";

/** Creates a custom agent, or edits the one with this ID. */
export function AgentEditor({ id }: { id?: string }): ReactElement {
  const agents = useAgents();
  return (
    <Page title={id ? "Edit agent" : "New agent"} subtitle="A custom agent combines existing tools with your prompt.">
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

function AgentForm(props: { agent?: Agent; builtIn: Agent[] }): ReactElement {
  // The version that the user edits: saving fails if another user has saved since.
  const [agent] = useState(props.agent);
  const [tools, setTools] = useState(agent?.tools.map((tool) => tool.name) ?? []);
  const [idempotencyKey] = useState(newIdempotencyKey);
  const action = useAction();
  const error = (name: string): string | undefined => fieldError(action.error, name);

  async function save(values: FormValues): Promise<void> {
    const task_types = values("task_types")
      .split(/[\s,]+/)
      .filter(Boolean);
    const body = {
      name: values("name"),
      description: values("description"),
      prompt: values("prompt"),
      model: values("model").trim(),
      task_types,
      tools,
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
      <Field
        label="Prompt"
        hint="Instructions for the model, which receives the evidence of the tools."
        error={error("prompt")}
      >
        <textarea name="prompt" rows={6} defaultValue={agent?.prompt} required />
      </Field>
      <div className="fields">
        <Field label="Task types" hint="Separated by commas, such as dependency_review." error={error("task_types")}>
          <input name="task_types" defaultValue={agent?.task_types.join(", ")} autoCapitalize="none" required />
        </Field>
        <Field
          label="Preferred model"
          hint="PROVIDER or PROVIDER/MODEL. Empty: the fallback chain."
          error={error("model")}
        >
          <input name="model" defaultValue={agent?.model ?? ""} autoCapitalize="none" />
        </Field>
      </div>
      <div>
        <p className="strong">Tools</p>
        <p className="muted small">
          {tools.length
            ? `They run in this order: ${tools.join(", ")}`
            : "Choose at least one. They run in the order in which you choose them."}
        </p>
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
      </div>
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
