import { type ReactElement, useState } from "react";
import { ApiError } from "../../api/http";
import type { Schemas } from "../../api/schema";
import { Field, type FormValues } from "../../components/Form";
import { type Pair, Pairs, pairsFrom, readPairs, readValues, textFrom, valueFrom } from "../../components/Pairs";
import { type Integration, pretty, useIntegrations, usePlatforms } from "./shared";
import { readTask, TaskFields } from "./TaskFields";

type Rule = Schemas["Rule"];
type Fields = Record<string, unknown>;

const effects = {
  task: "Submit a task",
  action: "Perform an integration's action",
  conversation: "Send a message to a conversation",
  message: "Send a message to a task",
  "message,task": "Send a message, or else submit a task",
};
const operators = {
  is: "is",
  not: "is not",
  prefix: "starts with",
  contains: "contains",
  min: "is at least",
  max: "is at most",
  exists: "exists (true or false)",
};

function conditionsFrom(filter: Rule["filter"]): Pair[] {
  return Object.entries(filter ?? {}).map(([name, condition]) => {
    const [first, ...others] = Object.entries(typeof condition === "object" ? (condition ?? {}) : {});
    if (!first || others.length > 0 || !(first[0] in operators)) return { name, text: textFrom(condition) };
    return { name, operator: first[0], text: textFrom(first[1]) };
  });
}

function readFilter(values: FormValues): Fields {
  const filter: Fields = {};
  for (const { name, operator = "is", text } of readPairs(values, "filter")) {
    if (name in filter) throw new ApiError(400, "invalid", `${name} can have only one condition`);
    filter[name] = operator === "is" ? valueFrom(text) : { [operator]: valueFrom(text) };
  }
  return filter;
}

export function readRule(values: FormValues, old: Rule | undefined): Schemas["NewRule"] {
  const chosen = values("effect").split(",");
  const action = {
    ...old?.action,
    integration: values("action.integration"),
    action: values("action.action"),
    parameters: readValues(values, "action.parameters"),
  };
  const message = {
    [values("message.address")]: values("message.recipient").trim(),
    topic: values("message.topic").trim(),
    value: valueFrom(values("message.value")),
  };
  const conversation = {
    ...old?.conversation,
    agent: values("conversation.agent").trim(),
    key: values("conversation.key").trim(),
    value: valueFrom(values("conversation.value")),
  };
  return {
    name: values("name").trim(),
    source: values("source"),
    events: values("events")
      .split(/[\s,]+/)
      .filter(Boolean),
    filter: readFilter(values),
    task: chosen.includes("task") ? readTask(values, old?.task) : null,
    action: chosen.includes("action") ? action : null,
    message: chosen.includes("message") ? message : null,
    conversation: chosen.includes("conversation") ? conversation : null,
    baseline_target: values("baseline_target").trim() || null,
    dedupe_key: values("dedupe_key").trim() || null,
    max_per_minute: Number(values("max_per_minute")) || null,
  };
}

export function RuleFields({ rule }: { rule?: Rule }): ReactElement {
  const [source, setSource] = useState(rule?.source ?? "tasks");
  const [effect, setEffect] = useState(
    rule ? (["action", "conversation", "message", "task"] as const).filter((name) => rule[name]).join() : "task",
  );
  const integrations = useIntegrations().data ?? [];
  const described = usePlatforms().data;
  const platform = integrations.find(({ name }) => name === source)?.platform;
  const events = described?.platforms.find((one) => one.platform === platform)?.events ?? described?.task_events ?? [];
  return (
    <>
      <Field label="Name">
        <input name="name" required defaultValue={rule?.name} />
      </Field>
      <Field label="Source">
        <select name="source" value={source} onChange={({ target }) => setSource(target.value)}>
          {choices(["tasks", source, ...integrations.map(({ name }) => name)])}
        </select>
      </Field>
      <Field label="Events" hint={`Separated by commas: ${events.map(({ name }) => name).join(", ")}`}>
        <input name="events" required defaultValue={rule?.events.join(", ") ?? "task.failed"} spellCheck={false} />
      </Field>
      <Pairs
        group="filter"
        legend="Only if"
        noun="condition"
        initial={conditionsFrom(rule?.filter)}
        operators={operators}
      />
      <Field label="Then" hint="It runs as you. Texts can have placeholders such as {{task.title}}.">
        <select name="effect" value={effect} onChange={({ target }) => setEffect(target.value)}>
          {Object.entries(effects).map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      </Field>
      {effect.includes("action") && (
        <ActionFields action={rule?.action ?? {}} integrations={integrations} platforms={described?.platforms ?? []} />
      )}
      {effect.includes("conversation") && <ConversationFields conversation={rule?.conversation ?? {}} />}
      {effect.includes("message") && <MessageFields message={rule?.message ?? {}} />}
      {effect.includes("task") && (
        <>
          <TaskFields task={rule?.task ?? {}} />
          <Field label="Baseline" hint="A target that is analysed first, so that only new findings are reported.">
            <input name="baseline_target" defaultValue={rule?.baseline_target} spellCheck={false} />
          </Field>
        </>
      )}
      <Field label="Once for each" hint="A placeholder such as {{finding.fingerprint}}. Empty: for each event.">
        <input name="dedupe_key" defaultValue={rule?.dedupe_key} spellCheck={false} />
      </Field>
      <Field label="At most, per minute">
        <input name="max_per_minute" type="number" min={1} defaultValue={rule?.max_per_minute} placeholder="600" />
      </Field>
      <details>
        <summary>Values that conditions and placeholders can use</summary>
        <pre>
          {pretty(Object.fromEntries(events.map((one) => [one.name, platform ? { event: one.example } : one.example])))}
        </pre>
      </details>
    </>
  );
}

function choices(names: string[]): ReactElement[] {
  return [...new Set(names)].map((name) => <option key={name}>{name}</option>);
}

interface ActionProps {
  action: Fields;
  integrations: Integration[];
  platforms: Array<Schemas["Platform"]>;
}

function ActionFields({ action, integrations, platforms }: ActionProps): ReactElement {
  const [integration, setIntegration] = useState(`${action.integration ?? ""}`);
  const [name, setName] = useState(`${action.action ?? ""}`);
  const platform = integrations.find((one) => one.name === integration)?.platform;
  const actions = platforms.find((one) => one.platform === platform)?.actions ?? [];
  const parameters = actions.find((one) => one.name === name)?.parameters ?? [];
  const required = parameters.filter((field) => field.required).map((field) => ({ name: field.name, text: "" }));
  return (
    <>
      <Field label="Integration">
        <select
          name="action.integration"
          required
          value={integration}
          onChange={({ target }) => setIntegration(target.value)}
        >
          {choices([integration, ...integrations.map((one) => one.name)])}
        </select>
      </Field>
      <Field
        label="Action"
        hint={parameters.length > 0 && `Its parameters: ${parameters.map((field) => field.name).join(", ")}`}
      >
        <select name="action.action" required value={name} onChange={({ target }) => setName(target.value)}>
          {choices([name, ...actions.map((one) => one.name)])}
        </select>
      </Field>
      <Pairs
        key={name}
        group="action.parameters"
        legend="Parameters"
        noun="parameter"
        initial={name === action.action ? pairsFrom(action.parameters) : required}
      />
    </>
  );
}

function ConversationFields({ conversation }: { conversation: Fields }): ReactElement {
  const { agent = "", key = "", value = "" } = conversation;
  return (
    <>
      <Field label="Agent">
        <input name="conversation.agent" required defaultValue={`${agent}`} spellCheck={false} />
      </Field>
      <Field label="Conversation key" hint="For a Slack thread: {{event.channel}}:{{event.thread_ts}}">
        <input name="conversation.key" required defaultValue={`${key}`} spellCheck={false} />
      </Field>
      <Field label="Message" hint="To post the reply, add a rule on task.completed that uses {{task.report}}.">
        <input name="conversation.value" defaultValue={textFrom(value)} />
      </Field>
    </>
  );
}

function MessageFields({ message }: { message: Fields }): ReactElement {
  const address = message.task_id ? "task_id" : "concurrency_key";
  return (
    <>
      <Field label="Find the task by">
        <select name="message.address" defaultValue={address}>
          <option value="concurrency_key">its concurrency key</option>
          <option value="task_id">its ID</option>
        </select>
      </Field>
      <Field label="Key or ID">
        <input name="message.recipient" required defaultValue={`${message[address] ?? ""}`} spellCheck={false} />
      </Field>
      <Field label="Topic">
        <input name="message.topic" required defaultValue={`${message.topic ?? ""}`} spellCheck={false} />
      </Field>
      <Field label="Message">
        <input name="message.value" defaultValue={textFrom("value" in message ? message.value : "")} />
      </Field>
    </>
  );
}
