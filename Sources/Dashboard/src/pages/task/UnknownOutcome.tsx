import type { ReactElement } from "react";
import { allPages, api, read } from "../../api/client";
import type { Entry } from "../../api/journal";
import { type Task, useTaskPermission } from "../../api/resources";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Field } from "../../components/Form";
import { ReadableValue } from "../../components/ReadableValue";
import { parseExact, revealed } from "../../json";

interface Call {
  task: Task;
  checkpoint: string;
  /** Absent if the journal cannot be read. */
  entry?: Entry;
}

async function readCall(taskID: string): Promise<Call> {
  const path = { task_id: taskID };
  const [task, entries] = await Promise.all([
    read("GET /api/v1/tasks/{task_id}", { path }),
    allPages(
      (query) => read("GET /api/v1/tasks/{task_id}/journal", { path, query: { ...query, kind: "checkpoint" } }),
      (page) => page.entries,
    ),
  ]);
  const checkpoint = task.error_details?.subject ?? "";
  const entry = entries.find(({ name, status, replayed }) => name === checkpoint && status === "unknown" && replayed);
  return { task, checkpoint, entry };
}

/** Text that is no JSON is a string, so that a user can type a receipt's number. */
function settledValue(text: string): unknown {
  try {
    return parseExact(text || "null");
  } catch {
    return text;
  }
}

/** Shows the call whose outcome is unknown, and lets a user settle it. */
export function UnknownOutcome({ taskID }: { taskID: string }): ReactElement {
  const call = useResource(`unknown outcome ${taskID}`, () => readCall(taskID));
  return <Loaded resource={call}>{(loaded) => <Settlement {...loaded} />}</Loaded>;
}

function Settlement({ task, checkpoint, entry }: Call): ReactElement {
  const maySettle = useTaskPermission()("task:execute", task);
  const name = revealed(checkpoint);
  async function settle(outcome: "happened" | "run_again", idempotencyKey: string, value?: unknown): Promise<string> {
    await api("POST /api/v1/tasks/{task_id}/resume", {
      path: { task_id: task.task_id },
      idempotencyKey,
      body: { settle: { checkpoint, outcome, value }, step: entry?.step ?? undefined },
    });
    return outcome === "happened" ? `The task continues after ${name}.` : `The task calls ${name} again.`;
  }
  return (
    <div>
      <p>
        Check with the receiver whether <code>{name}</code> has had its effect.
      </p>
      {entry?.arguments !== undefined && <ReadableValue label="arguments" value={entry.arguments} />}
      {maySettle && (
        <div className="row">
          <DialogButton
            className="small"
            label="It happened"
            subject={task.title}
            confirmLabel="Resume"
            title={`Continue after ${name}?`}
            onConfirm={(values, idempotencyKey) => settle("happened", idempotencyKey, settledValue(values("value")))}
          >
            <Field label="Value" hint="What the function would have returned, as JSON or text. Empty means null.">
              <textarea name="value" rows={3} />
            </Field>
          </DialogButton>
          <DialogButton
            className="small"
            label="Run it again"
            subject={task.title}
            title={`Call ${name} again?`}
            isDestructive
            onConfirm={(_, idempotencyKey) => settle("run_again", idempotencyKey)}
          >
            <p>If the first call has had its effect, it happens twice.</p>
          </DialogButton>
        </div>
      )}
    </div>
  );
}
