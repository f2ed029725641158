import type { ReactElement } from "react";
import { api } from "../../api/client";
import type { Entry } from "../../api/journal";
import { type Progress, type Task, useTaskPermission } from "../../api/resources";
import { ActionButton, DialogButton } from "../../components/Dialog";
import { Notice } from "../../components/Feedback";
import { Field } from "../../components/Form";
import { dollars } from "../../format";

interface ResumeProps {
  taskID: string;
  subject?: string;
  className?: string;
}

/** An unknown outcome must be settled instead. */
export function takesPlainResume(task: Task): boolean {
  return task.status === "failed" && task.error_details?.reason !== "outcome_unknown";
}

export function ResumeButton({ taskID, ...button }: ResumeProps): ReactElement {
  async function resume(idempotencyKey: string): Promise<string> {
    await api("POST /api/v1/tasks/{task_id}/resume", { path: { task_id: taskID }, idempotencyKey });
    return "The task continues from its checkpoints.";
  }
  return <ActionButton {...button} label="Resume" onClick={resume} />;
}

/** A task can also fail for its budget with another reason, for example through a child. */
export function ResumeWithBudgetButton({ task }: { task: Task }): ReactElement | null {
  const spent = task.execution_metadata.cost_usd + task.execution_metadata.children_cost_usd;
  if (spent === 0 && task.error_details?.reason !== "budget") return null;
  return (
    <DialogButton
      label="Raise budget"
      confirmLabel="Resume"
      title="Resume with a new budget?"
      onConfirm={async (values, idempotencyKey) => {
        await api("POST /api/v1/tasks/{task_id}/resume", {
          path: { task_id: task.task_id },
          idempotencyKey,
          body: { budget_usd: Number(values("budget_usd")) },
        });
        return "The task continues from its checkpoints.";
      }}
    >
      <BudgetField hint={`The task and its children have spent ${dollars(spent)}.`} />
    </DialogButton>
  );
}

export function BudgetField({ hint, amount }: { hint?: string; amount?: number }): ReactElement {
  return (
    <Field label="New total budget in US dollars" hint={hint}>
      <input name="budget_usd" type="number" min={0} step="any" defaultValue={amount} required />
    </Field>
  );
}

interface ResumeFromProps {
  task: Task;
  progress?: Progress;
  checkpoint: Entry;
}

/** Offered only where it can succeed: a completed step keeps its result, and an error that is retried is not stored. */
export function ResumeFromButton({ task, progress, checkpoint }: ResumeFromProps): ReactElement | null {
  const mayResume = useTaskPermission()("task:execute", task);
  const { name, step, replayed } = checkpoint;
  const isStepCompleted = progress?.steps.some(({ id, status }) => id === step && status === "completed");
  if (!mayResume || !takesPlainResume(task) || !name || !step || isStepCompleted || replayed === false) return null;
  return (
    <div className="row">
      <DialogButton
        className="small"
        label="Resume from here"
        confirmLabel="Resume"
        title={`Resume from ${name}?`}
        onConfirm={async (_, idempotencyKey) => {
          await api("POST /api/v1/tasks/{task_id}/resume", {
            path: { task_id: task.task_id },
            idempotencyKey,
            body: { from: name, step },
          });
          return `The task continues from ${name}.`;
        }}
      >
        <p>
          This checkpoint is discarded, with the checkpoints and approvals that were stored after it. Their functions
          run again with the idempotency keys that they had. Earlier checkpoints are kept.
        </p>
      </DialogButton>
    </div>
  );
}

export function DropMessageButton({ task, message }: { task: Task; message: Entry }): ReactElement | null {
  const mayResume = useTaskPermission()("task:execute", task);
  if (!mayResume || !takesPlainResume(task) || message.status === "dropped") return null;
  return (
    <div className="row">
      <DialogButton
        className="small"
        label="Drop and resume"
        title="Resume the task without this message?"
        isDestructive
        onConfirm={async (_, idempotencyKey) => {
          await api("POST /api/v1/tasks/{task_id}/resume", {
            path: { task_id: task.task_id },
            idempotencyKey,
            body: { drop_messages: [message.id] },
          });
          return "The task continues without the message.";
        }}
      >
        <p>
          If the agent has received it, the checkpoints and approvals that were stored since then are discarded, and
          later messages are delivered again.
        </p>
      </DialogButton>
    </div>
  );
}

/** For every dialog that offers `execute` or `replay`. */
export function RepeatedEffectsWarning(): ReactElement {
  return (
    <Notice>
      <strong>Effects are repeated.</strong> A new run has no checkpoints and new idempotency keys, so it sends mails
      and makes payments again. To continue a failed task without that, use Resume.
    </Notice>
  );
}
