import { type ReactElement, useRef, useState } from "react";
import { api } from "../api/client";
import { ApiError, newIdempotencyKey } from "../api/http";
import { type Agent, useAgents } from "../api/resources";
import type { Schemas } from "../api/schema";
import { useAccount } from "../api/session";
import { useAction } from "../api/useAction";
import { AttachButton, AttachmentList, useAttachments } from "../components/Attachments";
import { Empty, ErrorNotice, fieldError, Loaded, Notice } from "../components/Feedback";
import { FileDrop } from "../components/FileDrop";
import { Field, onSubmit } from "../components/Form";
import { Card, Page } from "../components/Layout";
import { CodeBlock } from "../components/Values";
import { capitalised, fieldLabel, sentence, words } from "../format";
import { parseExact } from "../json";
import { Link, navigate, taskPath, useLocation, withQuery } from "../router";
import { Estimate } from "./Estimate";
import { amasCommand, curlCommand } from "./taskCommands";

/** The form's text by field. The names are those in the API's validation errors. */
type Draft = Record<string, string | undefined>;
type Parameter = NonNullable<Agent["parameters"]>[number];

/** The API never returns a parameter of this name, and the page does not display it. */
const secretParameter = "secret";

const targetKinds: Record<string, string> = {
  workspace_path: "a git+https:// URL, a file's URL, or a path in the cluster's workspace",
  web_address: "a server's URL",
  host: "a host name",
};

export function NewTask(): ReactElement {
  const agents = useAgents();
  const { may } = useAccount();
  return (
    <Page title="New task">
      {may("agent:read") ? (
        <Loaded resource={agents}>{(all) => <TaskForm agents={all} />}</Loaded>
      ) : (
        <Notice>The form needs the permission agent:read.</Notice>
      )}
    </Page>
  );
}

/** An approval needs a plan, and a plan names its agents. */
function selectionOf(agent: Agent, draft: Draft): string {
  return draft.approval ? "named" : draft.selection || (agent.built_in ? "" : "named");
}

/** The parameters that the user wrote as JSON; undefined if the text is not a JSON object. */
function freeParameters(agent: Agent, draft: Draft): object | undefined {
  const text = (agent.takes_any_input && draft.parameters?.trim()) || "{}";
  try {
    return text.startsWith("{") ? (parseExact(text) as object) : undefined;
  } catch {
    return undefined;
  }
}

function request(agent: Agent, draft: Draft): Schemas["NewTask"] {
  const number = (name: string): number | undefined => (draft[name] ? Number(draft[name]) : undefined);
  const type = agent.task_types.find((one) => one === draft.task_type) ?? agent.task_types[0] ?? "";
  const target = ((agent.target?.length || agent.takes_any_input) && draft.target?.trim()) || undefined;
  const parameters = (agent.parameters ?? []).flatMap(({ name, schema }) => {
    const text = draft[`parameters.${name}`];
    if (!text) return [];
    return [
      [
        name,
        schema.type === "boolean"
          ? text === "true"
          : schema.type === "integer" || schema.type === "number"
            ? Number(text)
            : text,
      ],
    ];
  });
  parameters.unshift(...Object.entries(freeParameters(agent, draft) ?? {}));
  const tags = [...new Set(draft.tags?.match(/[^\s,]+/g))];
  const concurrencyKey = draft.concurrency_key?.trim() || undefined;
  const id = agent.agent_id;
  const selection = selectionOf(agent, draft);
  return {
    title:
      draft.title?.trim() ||
      [capitalised(words(type)), target === "." ? "the workspace" : (draft[`name of ${target}`] ?? target)]
        .filter(Boolean)
        .join(" of ")
        .slice(0, 200),
    task_type: type,
    description: draft.description || undefined,
    target,
    secret: (target?.includes("://") && draft.secret?.trim()) || undefined,
    baseline_task_id: draft.baseline_task_id?.trim() || undefined,
    parameters: parameters.length ? Object.fromEntries(parameters) : undefined,
    agents: selection === "named" && !draft.approval ? [id] : undefined,
    selection: selection === "learned" ? selection : undefined,
    plan: draft.approval ? { steps: [{ id, agent: id, requires_approval: true }] } : undefined,
    priority: number("priority"),
    deadline_seconds: number("deadline_seconds"),
    on_deadline: draft.on_deadline && draft.deadline_seconds ? "cancel" : undefined,
    max_attempts: number("max_attempts"),
    budget_usd: number("budget_usd"),
    on_budget: draft.on_budget && draft.budget_usd ? "approval" : undefined,
    team: draft.team?.trim() || undefined,
    tags: tags.length ? tags : undefined,
    concurrency_key: concurrencyKey,
    concurrency_limit: concurrencyKey ? number("concurrency_limit") : undefined,
    auto_execute: draft.hold ? false : undefined,
  };
}

function TaskForm({ agents }: { agents: Agent[] }): ReactElement {
  const { query } = useLocation();
  const [draft, setDraft] = useState<Draft>({ target: query.get("target") ?? "" });
  const action = useAction();
  const attachments = useAttachments();
  const lastSent = useRef({ body: "", key: "" });
  const agent =
    agents.find((one) => one.agent_id === (query.get("agent") ?? "code_analysis")) ??
    (query.has("agent") ? undefined : agents[0]);
  if (!agent)
    return (
      <Empty>
        There is no such agent. <Link to="/tasks/new">Choose another</Link>
      </Empty>
    );
  const task = request(agent, draft);
  // Only the agents of workers read attached files.
  const takesAttachments = !!agent.queue;
  const attachedNames = takesAttachments ? attachments.list.map(({ file }) => file.name) : [];
  const hasValidJSON = freeParameters(agent, draft) !== undefined;
  const shown = task.parameters?.[secretParameter]
    ? { ...task, parameters: { ...task.parameters, [secretParameter]: "YOUR_SECRET" } }
    : task;

  async function submit(): Promise<void> {
    if (!hasValidJSON)
      throw new ApiError(400, "invalid", "", [{ field: "parameters", message: "must be a JSON object" }]);
    const files = takesAttachments ? await attachments.upload() : [];
    const complete = { ...task, files: files.length > 0 ? files : undefined };
    // Submitting the same form again after an error cannot create a second task.
    const body = JSON.stringify(complete);
    if (lastSent.current.body !== body) lastSent.current = { body, key: newIdempotencyKey() };
    const created = await api("POST /api/v1/tasks", { body: complete, idempotencyKey: lastSent.current.key });
    navigate(taskPath(created.task_id));
  }

  const bind = (name: string): { value: string; onChange: (event: { target: { value: string } }) => void } => ({
    value: draft[name] ?? "",
    onChange: ({ target }) => setDraft({ ...draft, [name]: target.value }),
  });
  const field = (name: string, label: string, control: ReactElement, hint?: string): ReactElement => (
    <Field key={name} label={label} hint={hint} error={fieldError(action.error, name)}>
      {control}
    </Field>
  );
  const checkbox = (name: string, label: string): ReactElement => (
    <label className="check">
      <input
        type="checkbox"
        checked={!!draft[name]}
        onChange={({ target }) => setDraft({ ...draft, [name]: target.checked ? "true" : "" })}
      />
      {label}
    </label>
  );

  function parameterField({ name, description, schema }: Parameter): ReactElement {
    const key = `parameters.${name}`;
    const choices = schema.type === "boolean" ? ["true", "false"] : (schema.enum as string[] | undefined);
    let control = (
      <input
        {...bind(key)}
        type={name === secretParameter ? "password" : "text"}
        autoComplete="off"
        spellCheck={false}
      />
    );
    if (choices) {
      control = (
        <select {...bind(key)}>
          <option value="">Default</option>
          {choices.map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      );
    } else if (schema.type === "integer" || schema.type === "number") {
      control = (
        <input
          {...bind(key)}
          type="number"
          step={schema.type === "number" ? "any" : 1}
          min={schema.minimum as number}
          max={schema.maximum as number}
        />
      );
    } else if (Number(schema.maxLength) > 4096) {
      control = <textarea {...bind(key)} className="mono" rows={3} spellCheck={false} />;
    }
    return field(key, fieldLabel(name), control, sentence(description));
  }

  const [oneOf = [], anyOf = []] = [agent.needs_one_of, agent.needs_any_of];
  const inputs = [...oneOf, ...anyOf];
  const parameters = agent.parameters ?? [];
  const takesFiles = agent.target?.includes("workspace_path");
  // For an agent without declared inputs, this is often the request itself.
  const description = field(
    "description",
    "Description",
    <textarea {...bind("description")} rows={3} />,
    "Context for people and models.",
  );
  const optional = parameters.filter(({ name }) => !inputs.includes(name));
  return (
    <div className="columns wide-first">
      <form
        className={attachments.isOver ? "card stack takes-drop" : "card stack"}
        {...(takesAttachments ? attachments.dropTarget : {})}
        onSubmit={onSubmit(() => action.run(submit))}
      >
        <Field label="Agent" hint={agent.description}>
          <select
            value={agent.agent_id}
            onChange={({ target }) => navigate(withQuery({ agent: target.value }), { replace: true })}
          >
            {agents.map((one) => (
              <option key={one.agent_id} value={one.agent_id}>
                {one.name}
              </option>
            ))}
          </select>
        </Field>
        {field("title", "Title", <input {...bind("title")} placeholder={task.title} />)}
        {agent.takes_any_input && description}
        {inputs.length > 1 && (
          <p className="strong">
            Fill in {oneOf.length ? "exactly" : "at least"} one of: {inputs.join(", ")}
          </p>
        )}
        {(!!agent.target?.length || agent.takes_any_input) &&
          field(
            "target",
            "Target",
            <input {...bind("target")} spellCheck={false} autoCapitalize="none" />,
            agent.target?.length
              ? `Enter ${agent.target.map((kind) => targetKinds[kind] ?? kind).join(", or ")}.`
              : "Optional. Any text that names what the task is about.",
          )}
        {takesFiles &&
          draft.target?.includes("://") &&
          field(
            "secret",
            "Stored secret",
            <input {...bind("secret")} spellCheck={false} autoCapitalize="none" />,
            "For a private repository or file: the name of a secret from the Inputs page.",
          )}
        {takesFiles && (
          <FileDrop
            onUploaded={({ upload_id, name }) =>
              setDraft((old) => ({ ...old, target: `upload:${upload_id}`, [`name of upload:${upload_id}`]: name }))
            }
          />
        )}
        {parameters.filter(({ name }) => inputs.includes(name)).map(parameterField)}
        {optional.length > 0 && <div className="fields">{optional.map(parameterField)}</div>}
        {agent.takes_any_input &&
          field(
            "parameters",
            "Parameters as JSON",
            <textarea {...bind("parameters")} className="mono" rows={5} spellCheck={false} />,
            hasValidJSON ? 'Optional. An object, such as {"order": 1042}.' : "This is not a JSON object yet.",
          )}
        {takesAttachments && (
          <>
            <AttachmentList attachments={attachments} />
            <div className="row">
              <AttachButton attachments={attachments} />
              <span className="muted small">Or drop them here. The agent finds them in ctx.files.</span>
            </div>
          </>
        )}
        <details onInvalid={({ currentTarget }) => currentTarget.setAttribute("open", "")}>
          <summary>More options</summary>
          <div className="stack">
            {!agent.takes_any_input && description}
            <div className="fields">
              {field(
                "task_type",
                "Task type",
                <select {...bind("task_type")} value={task.task_type}>
                  {agent.task_types.map((type) => (
                    <option key={type}>{type}</option>
                  ))}
                </select>,
              )}
              {field(
                "selection",
                "Selection",
                <select {...bind("selection")} value={selectionOf(agent, draft)} disabled={!!draft.approval}>
                  {agent.built_in && <option value="">Cluster default</option>}
                  <option value="named">Only this agent</option>
                  <option value="learned">Learned</option>
                </select>,
                "Learned selection chooses among all agents of the task type.",
              )}
              {field(
                "priority",
                "Priority",
                <input {...bind("priority")} type="number" min={1} max={10} />,
                "From 1 (most urgent) to 10; the default is 5.",
              )}
              {field(
                "deadline_seconds",
                "Deadline in seconds",
                <input {...bind("deadline_seconds")} type="number" min={0} step="any" />,
              )}
              {field(
                "baseline_task_id",
                "Baseline task",
                <input {...bind("baseline_task_id")} spellCheck={false} />,
                "The ID of an earlier task. Only new findings are reported.",
              )}
              {field("max_attempts", "Maximum attempts", <input {...bind("max_attempts")} type="number" min={1} />)}
              {field(
                "team",
                "Team",
                <input {...bind("team")} spellCheck={false} autoCapitalize="none" />,
                "Empty: your team, if you have exactly one.",
              )}
              {field(
                "tags",
                "Tags",
                <input {...bind("tags")} spellCheck={false} autoCapitalize="none" />,
                "Separated by commas, such as customer:42, beta.",
              )}
              {field(
                "concurrency_key",
                "Concurrency key",
                <input {...bind("concurrency_key")} spellCheck={false} autoCapitalize="none" />,
                "Tasks with the same key, such as a customer's ID, take turns.",
              )}
              {field(
                "concurrency_limit",
                "Concurrency limit",
                <input {...bind("concurrency_limit")} type="number" min={1} disabled={!task.concurrency_key} />,
                "How many tasks with this key run at once; the default is 1.",
              )}
              {field(
                "budget_usd",
                "Model budget in US dollars",
                <input {...bind("budget_usd")} type="number" min={0} step="any" />,
              )}
            </div>
            {draft.deadline_seconds && checkbox("on_deadline", "Cancel instead of failing when the time is over")}
            {draft.budget_usd && checkbox("on_budget", "Ask for an approval when the budget is spent")}
            {checkbox("approval", "Require an approval before the agent runs")}
            {checkbox("hold", "Hold the task until a user starts it")}
          </div>
        </details>
        <ErrorNotice error={action.error} />
        <div>
          <button type="submit" className="primary" aria-disabled={action.isBusy}>
            Submit
          </button>
        </div>
      </form>
      <div className="stack">
        <Estimate task={task} />
        <Card title="The same request from a terminal" note="Set AMAS_TOKEN to an API key first.">
          <CodeBlock
            label="amas command"
            text={amasCommand(shown, location.origin, agent.takes_any_input, attachedNames)}
          />
          <CodeBlock label="curl command" text={curlCommand(shown, location.origin)} />
          {attachedNames.length > 0 && (
            <p className="muted small">
              With curl, first send each file to <code>POST /api/v1/files?name=</code>, and add the responses to the
              task as <code>files</code>.
            </p>
          )}
        </Card>
      </div>
    </div>
  );
}
