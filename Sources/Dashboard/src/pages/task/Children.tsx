import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import { isFinished, type Task } from "../../api/resources";
import type { Schemas } from "../../api/schema";
import { useResource } from "../../api/useResource";
import { Empty, Loaded } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { Badge, TaskLink } from "../../components/Values";
import { count, dollars, plural } from "../../format";

type Child = Schemas["ChildList"]["children"][number];

const pageSize = 20;

/** The tasks that this one has started. Each level is loaded when it is opened. */
export function Children({ task }: { task: Task }): ReactElement {
  const { children, children_cost_usd } = task.execution_metadata;
  const note = `${plural(children, "task")} · ${dollars(children_cost_usd)} in all. Each cost includes the task's descendants.`;
  return (
    <Card title="Children" note={note}>
      <Level key={task.task_id} parentID={task.task_id} total={children} isLive={!isFinished(task.status)} />
    </Card>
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
        </div>
        <Badge status={child.status} />
        <span className="cost">{dollars(child.cost_usd + child.children_cost_usd)}</span>
      </div>
      {isOpen && <Level parentID={child.task_id} total={child.children} isLive={!isFinished(child.status)} />}
    </li>
  );
}
