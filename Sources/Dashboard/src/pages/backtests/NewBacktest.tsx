import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import type { Agent } from "../../api/resources";
import { DialogButton } from "../../components/Dialog";
import { Field, type FormValues } from "../../components/Form";
import { navigate } from "../../router";
import { backtestPath } from "./shared";

interface Props {
  agents: Agent[];
  chosen?: string;
}

const ages = { "1d": "The last 24 hours", "7d": "The last 7 days", "30d": "The last 30 days", "365d": "The last year" };

export function NewBacktest({ agents, chosen }: Props): ReactElement {
  async function start(values: FormValues, idempotencyKey: string): Promise<string> {
    const agent = values("agent");
    const optional = (name: string): string | undefined => values(name).trim() || undefined;
    // A text area changes line ends, which must not count as a new prompt.
    const current = agents.find(({ agent_id }) => agent_id === agent)?.prompt ?? "";
    const prompt = values("prompt").replace(/\r\n?/g, "\n");
    const tasks = values("since")
      ? { since: values("since"), limit: Number(values("limit")) }
      : { task_ids: [...new Set(values("task_ids").match(/[^\s,]+/g))] };
    const { backtest_id } = await api("POST /api/v1/backtests", {
      idempotencyKey,
      body: {
        agent,
        ...tasks,
        budget_usd: Number(values("budget_usd")),
        prompt: prompt === current.replace(/\r\n?/g, "\n") ? undefined : prompt,
        model: optional("model"),
        version: optional("version"),
        scorer: optional("scorer"),
        repeat: Number(values("repeat")) || undefined,
      },
    });
    navigate(backtestPath(backtest_id));
    return "The backtest has started.";
  }
  return (
    <DialogButton className="primary" label="New backtest" title="New backtest" confirmLabel="Start" onConfirm={start}>
      <Fields agents={agents} chosen={chosen} />
    </DialogButton>
  );
}

function Fields({ agents, chosen }: Props): ReactElement {
  const [id, setID] = useState(chosen);
  const [since, setSince] = useState("7d");
  const onWorkers = agents.filter(({ queue }) => queue);
  const agent =
    onWorkers.find((one) => one.agent_id === id) ?? onWorkers.find((one) => one.record_days) ?? onWorkers[0];
  const options = onWorkers.map(({ agent_id }) => <option key={agent_id}>{agent_id}</option>);
  return (
    <>
      <Field label="Agent" hint={!agent?.record_days && "This agent records no tasks. Set its record_days first."}>
        <select name="agent" value={agent?.agent_id} onChange={({ target }) => setID(target.value)}>
          {options}
        </select>
      </Field>
      <Field key={agent?.agent_id} label="Prompt">
        <textarea name="prompt" rows={5} defaultValue={agent?.prompt ?? ""} />
      </Field>
      <div className="fields">
        <Field label="Model">
          <input name="model" placeholder={agent?.model || "The agent's"} spellCheck={false} autoCapitalize="none" />
        </Field>
        <Field label="Version">
          <input name="version" placeholder="The current one" spellCheck={false} autoCapitalize="none" />
        </Field>
        <Field label="Tasks">
          <select name="since" value={since} onChange={({ target }) => setSince(target.value)}>
            {Object.entries(ages).map(([age, label]) => (
              <option key={age} value={age}>
                {label}
              </option>
            ))}
            <option value="">By ID</option>
          </select>
        </Field>
        {since ? (
          <Field key="limit" label="At most">
            <input name="limit" type="number" required min={1} max={1000} defaultValue={100} />
          </Field>
        ) : (
          <Field key="ids" label="Task IDs" hint="Separated by commas or spaces.">
            <input name="task_ids" required spellCheck={false} autoCapitalize="none" />
          </Field>
        )}
        <Field label="Budget in US dollars" hint="Unchanged model requests are free.">
          <input name="budget_usd" type="number" required min={0} step="any" defaultValue={1} />
        </Field>
        <Field label="Unchanged runs per task" hint="They pay for new responses, and show how much the model varies.">
          <input name="repeat" type="number" min={0} max={20} defaultValue={0} />
        </Field>
        <Field label="Scorer" hint="Scores each pair of results.">
          <select name="scorer">
            <option value="">None</option>
            {options}
          </select>
        </Field>
      </div>
    </>
  );
}
