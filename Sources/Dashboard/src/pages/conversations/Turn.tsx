import { type ReactElement, useEffect, useState } from "react";
import { read } from "../../api/client";
import type { Reply } from "../../api/http";
import { costWithChildren, isFinished, outcomeText, type Task } from "../../api/resources";
import { useStream } from "../../api/stream";
import { useResource } from "../../api/useResource";
import { ActionButton } from "../../components/Dialog";
import { ErrorNotice } from "../../components/Feedback";
import { Files } from "../../components/Files";
import { Badge, Time } from "../../components/Values";
import { isOnlyFiles } from "../../files";
import { dollars } from "../../format";
import { exactText } from "../../json";
import { Link, taskPath } from "../../router";
import { TurnApprovals } from "./TurnApprovals";

export type TurnSummary = Reply<"GET /api/v1/agents/{agent_id}/conversations/{key}/turns">["turns"][number];

interface Props {
  turn: TurnSummary;
  /** Only a turn that may be retried has it. */
  onRetry?: () => Promise<string>;
}

/** A message or a result as the page shows it. Its files are listed apart. */
export function textOf(value: unknown): string {
  if (isOnlyFiles(value)) return "";
  return typeof value === "string" ? value : exactText(value);
}

function resultOf(task: Task | undefined): unknown {
  const result = task?.status === "completed" ? Object.values(task.agent_results)[0] : undefined;
  return result?.data_file ? "(The result is too large to show here. Download it from the task's page.)" : result?.data;
}

/** A message and its reply: the turn's result, or else what it has emitted. */
export function Turn({ turn, onRetry }: Props): ReactElement {
  const { number, task_id, sender, message, files, context, taken_by, retries, created_at } = turn;
  const [isRunning, setRunning] = useState(false);
  const { data: task, error } = useResource(task_id, () => read("GET /api/v1/tasks/{task_id}", { path: { task_id } }), {
    pollSeconds: isRunning ? 1 : undefined,
  });
  useEffect(() => setRunning(task !== undefined && !isFinished(task.status)), [task]);
  const result = resultOf(task) ?? undefined;
  // A browser has few connections, so queued turns take none. A turn with a result may also have emitted files.
  const { blocks } = useStream(task_id, task?.status === "pending" ? undefined : task?.execution_metadata.attempt);
  const showsStream = result === undefined && task?.status !== "pending";
  const sent = textOf(message);
  const reply = result === undefined ? "" : textOf(result);
  return (
    <article className="turn" aria-label={`Turn ${number}`}>
      {sent && <p className="emitted-sent">{sent}</p>}
      <Files value={[files, message]} className="sent" />
      {context !== undefined && context !== null && (
        <details>
          <summary>Context from the sender</summary>
          <p className="emitted-value">{exactText(context)}</p>
        </details>
      )}
      {taken_by && (
        <p className="muted">
          The reply of <Link to={taskPath(taken_by)}>an earlier turn</Link> covers this message.
        </p>
      )}
      {reply && <p>{reply}</p>}
      {showsStream &&
        blocks
          .filter(({ text }) => text)
          .map(({ key, kind, text }) => (
            <p key={key} className={`emitted-${kind}`}>
              {text}
            </p>
          ))}
      <Files value={[blocks.map(({ withFiles }) => withFiles), result]} />
      {task?.status === "failed" && <p className="error">{outcomeText(task)}</p>}
      {task && <TurnApprovals task={task} />}
      <ErrorNotice error={error} />
      <p className="row muted small">
        {task && task.status !== "completed" && (
          <Badge status={task.status} label={task.status === "pending" && task.started_at ? "waiting" : undefined} />
        )}
        <span>
          {retries ? "Retried reply" : "Reply"} to {sender}
        </span>
        <Time value={created_at} />
        {task && <span>{dollars(costWithChildren(task.execution_metadata))}</span>}
        <Link to={taskPath(task_id)}>Journal</Link>
        {onRetry && <ActionButton className="small" label="Retry" subject={`turn ${number}`} onClick={onRetry} />}
      </p>
    </article>
  );
}
