import type { ReactElement } from "react";
import { read } from "../../api/client";
import { isFinished, type Task } from "../../api/resources";
import { useResource } from "../../api/useResource";
import { ErrorNotice } from "../../components/Feedback";
import { TaskApprovals } from "../task/TaskApprovals";

/** The open approvals of a turn and of its children, which may outlast it. */
export function TurnApprovals({ task }: { task: Task }): ReactElement {
  const children = useResource(
    task.execution_metadata.children > 0 ? task.task_id : undefined,
    () =>
      read("GET /api/v1/tasks", { query: { parent_id: task.task_id, status: "waiting_approval", detail: "summary" } }),
    { pollSeconds: 5 },
  );
  return (
    <>
      {task.started_at && !isFinished(task.status) && <TaskApprovals summary={task} />}
      {children.data?.tasks.map((child) => (
        <TaskApprovals key={child.task_id} summary={child} showsTask />
      ))}
      <ErrorNotice error={children.error} />
    </>
  );
}
