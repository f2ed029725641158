import type { ReactElement } from "react";
import { api } from "../../api/client";
import { type Task, useTaskPermission } from "../../api/resources";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Field } from "../../components/Form";
import { Card } from "../../components/Layout";
import { Time } from "../../components/Values";
import { percent } from "../../format";

/** The feedback on a finished task. */
export function Score({ task }: { task: Task }): ReactElement {
  const mayFor = useTaskPermission();
  const path = { task_id: task.task_id };
  const feedback = useResource(
    `${task.task_id} ${task.completed_at}`,
    () => api("GET /api/v1/tasks/{task_id}/feedback", { path }),
    { pollSeconds: 30 },
  );
  const score = feedback.data?.score;
  const button = mayFor("task:execute", task) && feedback.data && (
    <DialogButton
      label={score == null ? "Give feedback" : "Change feedback"}
      title="How good is this result?"
      confirmLabel="Save"
      onConfirm={async (values) => {
        await api("POST /api/v1/tasks/{task_id}/feedback", {
          path,
          body: { score: Number(values("score")) / 100, comment: values("comment") },
        });
        return "Feedback saved.";
      }}
    >
      <Field label="Score in percent" hint="From 0 (useless) to 100 (fully right). It replaces any earlier score.">
        <input
          name="score"
          type="number"
          min={0}
          max={100}
          defaultValue={score == null ? "" : Math.round(score * 100)}
          required
        />
      </Field>
      <Field label="Comment (optional)" hint="Visible to all users who can read the task.">
        <textarea name="comment" rows={3} defaultValue={feedback.data.comment ?? ""} />
      </Field>
    </DialogButton>
  );
  return (
    <Card title="Feedback" actions={button}>
      <Loaded resource={feedback}>
        {({ comment, given_by, given_at }) =>
          score == null ? (
            <p className="muted">No feedback yet. Feedback outweighs the quality score in the agent's rating.</p>
          ) : (
            <p>
              <span className="strong">{percent(score, 0)}</span>{" "}
              <span className="muted">
                by {given_by} <Time value={given_at} />
              </span>
              {comment && <span className="lines block">{comment}</span>}
            </p>
          )
        }
      </Loaded>
    </Card>
  );
}
