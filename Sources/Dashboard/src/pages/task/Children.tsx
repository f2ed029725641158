import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import { costWithChildren, failureText, isFinished, type Task } from "../../api/resources";
import type { Schemas } from "../../api/schema";
import { useResource } from "../../api/useResource";
import { Empty, ErrorNotice, Loaded, Notice } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { TaskBadge, TaskLink } from "../../components/Values";
import { count, dollars, plural } from "../../format";
import { Link } from "../../router";

type Child = Schemas["ChildList"]["children"][number];

const pageSize = 20;
const shownErrors = 5;

/** The tasks that this one has started. Each level is loaded when it is opened. */
export function Children({ task }: { task: Task }): ReactElement {
  const { children, children_cost_usd } = task.execution_metadata;
  const note = `${plural(children, "task")} · ${dollars(children_cost_usd)} in all. Each cost includes the task's descendants.`;
  return (
    <Card title="Children" note={note} actions={<Link to={listPath(task)}>Show in the task list</Link>}>
      <Failures task={task} />
      <Level key={task.task_id} parentID={task.task_id} total={children} isLive={!isFinished(task.status)} />
    </Card>
  );
}

function listPath({ task_id }: Task, filters: Record<string, string> = {}): string {
  return `/tasks?${new URLSearchParams({ parent_id: task_id, ...filters })}`;
}

/** The errors of all children, also of those on other pages. */
function Failures({ task }: { task: Task }): ReactElement {
  const { data, error } = useResource(
    `${task.task_id} ${isFinished(task.status)}`,
    () => api("GET /api/v1/error-groups", { query: { parent_id: task.task_id, limit: shownErrors } }),
    { pollSeconds: isFinished(task.status) ? 15 : 2 },
  );
  if (!data?.failed_tasks) return <ErrorNotice error={error} />;
  const { failed_tasks, groups, total, partial, truncated } = data;
  return (
    <Notice>
      <strong>
        {(partial || truncated) && "At least "}
        {plural(failed_tasks, "child task")} failed.
      </strong>
      {groups.map((group) => (
        <span key={group.id} className="clamp">
          <Link to={listPath(task, { status: "failed", error_group: group.id })}>{plural(group.count, "task")}</Link>
          {" · "}
          {failureText(group)}
        </span>
      ))}
      {total > groups.length && (
        <Link to={listPath(task, { status: "failed" })}>{plural(total - groups.length, "more error")}</Link>
      )}
    </Notice>
  );
}

function Level({ parentID, total, isLive }: { parentID: string; total: number; isLive: boolean }): ReactElement {
  const [cursors, setCursors] = useState<string[]>([]);
  const query = { limit: pageSize, cursor: cursors.at(-1) };
  const page = useResource(
    `${parentID} ${query.cursor}`,
    () => api("GET /api/v1/tasks/{task_id}/children", { path: { task_id: parentID }, query }),
    { pollSeconds: isLive ? 2 : 15 },
  );
  const first = cursors.length * pageSize;
  return (
    <Loaded resource={page}>
      {({ children, next_cursor }) => (
        <>
          {children.length === 0 && <Empty>The children have been deleted.</Empty>}
          <ul className="children">
            {children.map((child) => (
              <Branch key={child.task_id} child={child} />
            ))}
          </ul>
          {(next_cursor || first > 0) && (
            <div className="row children-pages">
              <button
                type="button"
                className="small"
                disabled={first === 0}
                onClick={() => setCursors(cursors.slice(0, -1))}
              >
                Previous
              </button>
              <button
                type="button"
                className="small"
                disabled={!next_cursor}
                onClick={() => setCursors([...cursors, next_cursor ?? ""])}
              >
                Next
              </button>
              <span className="muted small">
                {count(first + 1)} to {count(first + children.length)} of{" "}
                {count(Math.max(total, first + children.length))}
              </span>
            </div>
          )}
        </>
      )}
    </Loaded>
  );
}

function Branch({ child }: { child: Child }): ReactElement {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <li>
      <div className="child-row">
        <div className="row">
          <TaskLink task={child} />
          {child.task_type !== child.title && <span className="muted small">{child.task_type}</span>}
          {child.children > 0 && (
            <button type="button" className="small" aria-expanded={isOpen} onClick={() => setIsOpen(!isOpen)}>
              {isOpen ? "Hide" : "Show"} {plural(child.children, "child task")}
            </button>
          )}
          {child.status === "failed" && child.error_details && (
            <span className="error small clamp">{failureText(child.error_details)}</span>
          )}
        </div>
        <TaskBadge status={child.status} waiting={child.waiting} />
        <span className="cost">{dollars(costWithChildren(child))}</span>
      </div>
      {isOpen && <Level parentID={child.task_id} total={child.children} isLive={!isFinished(child.status)} />}
    </li>
  );
}
