import { type ReactElement, type ReactNode, useEffect, useRef } from "react";
import { read } from "../../api/client";
import type { Task } from "../../api/resources";
import { useResource } from "../../api/useResource";
import { Loaded } from "../../components/Feedback";
import { Approvals } from "./Approvals";

interface Props {
  summary: Task;
  showsTask?: boolean;
  /** Further facts about the task. */
  facts?: Record<string, ReactNode>;
}

/** A decision needs the task's parameters, which lists leave out. */
export function TaskApprovals({ summary, ...props }: Props): ReactElement {
  const path = { task_id: summary.task_id };
  const details = useResource(`${summary.task_id} ${summary.waiting?.message}`, () =>
    Promise.all([
      read("GET /api/v1/tasks/{task_id}", { path }),
      read("GET /api/v1/tasks/{task_id}/progress", { path }),
    ]),
  );
  // A step's next request leaves the waiting message as it is.
  const revision = useRef(summary.revision);
  useEffect(() => {
    if (revision.current !== summary.revision) details.reload();
    revision.current = summary.revision;
  });
  return (
    <Loaded resource={details}>{([task, progress]) => <Approvals task={task} progress={progress} {...props} />}</Loaded>
  );
}
