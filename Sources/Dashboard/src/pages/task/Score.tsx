import type { ReactElement } from "react";
import { api } from "../../api/client";
import { type Task, useTaskPermission } from "../../api/resources";
import type { Schemas } from "../../api/schema";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Field } from "../../components/Form";
import { Card, Facts } from "../../components/Layout";
import { Time } from "../../components/Values";
import { percent } from "../../format";

/** The scores of a finished task. */
export function Score({ task }: { task: Task }): ReactElement {
  const mayScore = useTaskPermission()("task:execute", task);
  const resource = useResource(
    `${task.task_id} ${task.completed_at}`,
    () => api("GET /api/v1/tasks/{task_id}/scores", { path: { task_id: task.task_id } }),
    { pollSeconds: 30 },
  );
  const shown = (score: Schemas["Score"]): ReactElement => (
    <>
      <span className="strong">{percent(score.score, 0)}</span>{" "}
      <span className="muted">
        by {score.given_by} <Time value={score.given_at} />
      </span>{" "}
      {mayScore && <ScoreButton task={task} earlier={score} />}
      {score.comment && <span className="lines block">{score.comment}</span>}
    </>
  );
  return (
    <Card title="Feedback" actions={mayScore && <ScoreButton task={task} />}>
      <Loaded resource={resource}>
        {({ scores }) =>
          scores.length === 0 ? (
            <p className="muted">No feedback yet. Scores appear in the agent's trends.</p>
          ) : (
            <Facts items={Object.fromEntries(scores.map((score) => [score.name, shown(score)]))} />
          )
        }
      </Loaded>
    </Card>
  );
}

function ScoreButton({ task, earlier }: { task: Task; earlier?: Schemas["Score"] }): ReactElement {
  return (
    <DialogButton
      className={earlier && "small"}
      label={earlier ? "Change" : "Give feedback"}
      subject={earlier?.name}
      title="How good is this result?"
      confirmLabel="Save"
      onConfirm={async (values) => {
        await api("POST /api/v1/tasks/{task_id}/feedback", {
          path: { task_id: task.task_id },
          body: { name: values("name").trim(), score: Number(values("score")) / 100, comment: values("comment") },
        });
        return "Feedback saved.";
      }}
    >
      <Field label="Score in percent" hint="From 0 (useless) to 100 (fully right).">
        <input
          name="score"
          type="number"
          min={0}
          max={100}
          defaultValue={earlier && Math.round(earlier.score * 100)}
          required
        />
      </Field>
      <Field label="Name" hint="What you score, such as accuracy. It replaces an earlier score of this name.">
        <input
          name="name"
          defaultValue={earlier?.name ?? "overall"}
          readOnly={!!earlier}
          autoCapitalize="none"
          required
        />
      </Field>
      <Field label="Comment (optional)" hint="Visible to all users who can read the task.">
        <textarea name="comment" rows={3} defaultValue={earlier?.comment} />
      </Field>
    </DialogButton>
  );
}
