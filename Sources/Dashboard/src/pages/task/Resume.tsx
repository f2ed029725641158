import type { ReactElement } from "react";
import { api } from "../../api/client";
import type { Entry } from "../../api/journal";
import { type Progress, type Task, useTaskPermission } from "../../api/resources";
import { ActionButton, DialogButton } from "../../components/Dialog";
import { Notice } from "../../components/Feedback";

interface ResumeProps {
  taskID: string;
  subject?: string;
  className?: string;
}

export function ResumeButton({ taskID, ...button }: ResumeProps): ReactElement {
  async function resume(idempotencyKey: string): Promise<string> {
    await api("POST /api/v1/tasks/{task_id}/resume", { path: { task_id: taskID }, idempotencyKey });
    return "The task continues from its checkpoints.";
  }
  return <ActionButton {...button} label="Resume" onClick={resume} />;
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
  if (!mayResume || task.status !== "failed" || !name || !step || isStepCompleted || replayed === false) return null;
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

/** For every dialog that offers `execute` or `replay`. */
export function RepeatedEffectsWarning(): ReactElement {
  return (
    <Notice>
      <strong>Effects are repeated.</strong> A new run has no checkpoints and new idempotency keys, so it sends mails
      and makes payments again. To continue a failed task without that, use Resume.
    </Notice>
  );
}
