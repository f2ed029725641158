import { type ReactElement, useState } from "react";
import { read } from "../api/client";
import { costWithChildren, isFinished, outcomeText, type Task, useAgents, useTaskPermission } from "../api/resources";
import { useAccount } from "../api/session";
import { useResource } from "../api/useResource";
import { Loaded, Notice } from "../components/Feedback";
import { Field } from "../components/Form";
import { Page } from "../components/Layout";
import { Pager, Table } from "../components/Table";
import { TextFilter } from "../components/TextFilter";
import { Tags, TaskBadge, TaskLink, Time, WaitingReason } from "../components/Values";
import { count, dateTime, dollars, duration, none, sum, words } from "../format";
import { Link, navigate, taskPath, useLocation, withQuery } from "../router";
import { type Bulk, BulkDialog, bulkLabel, failedTasks } from "./BulkDialog";

const statuses: Array<Task["status"]> = [
  "pending",
  "assigned",
  "executing",
  "waiting_approval",
  "cancelling",
  "completed",
  "failed",
  "cancelled",
];
/** The page's query parameters have the API's names. */
const controlNames = ["q", "status", "task_type", "created_by", "error", "created_after", "version", "tag", "children"];
const timeNames = ["created_after", "created_before", "failed_after", "failed_before"];
const failureNames = ["error", "error_group", "failed_after", "failed_before"];
const filterNames = [...controlNames, ...timeNames, "agent", "priority", "error_group", "queue", "parent_id"];
const ages = { "The last hour": 1, "The last 24 hours": 24, "The last 7 days": 7 * 24, "The last 30 days": 30 * 24 };

export function Tasks(): ReactElement {
  const { may } = useAccount();
  const { query } = useLocation();
  const filters = Object.fromEntries([...query].filter(([name]) => filterNames.includes(name)));
  const cursor = query.get("cursor") ?? undefined;
  const key = JSON.stringify([filters, cursor]);
  const listsFailures = filters.status ? filters.status === "failed" : failureNames.some((name) => filters[name]);
  const sort = listsFailures ? "-failed_at" : "-created_at";
  const list = useResource(
    key,
    () =>
      read("GET /api/v1/tasks", { query: { ...filters, cursor, sort, detail: "summary", counts: true, limit: 50 } }),
    // No event announces a deletion.
    { channel: "tasks", pollSeconds: 10 },
  );
  const isFiltered = Object.keys(filters).length > 0;
  const counts = list.data?.status_counts;
  const newTask = may("task:create") && (
    <Link className="button primary" to="/tasks/new">
      New task
    </Link>
  );
  const [bulk, setBulk] = useState<Bulk>();
  const failed = listsFailures ? (list.data?.total ?? 0) : 0;
  const actions = (
    <>
      {failed > 1 && may("task:execute") && (
        <button
          type="button"
          onClick={() => setBulk({ action: "Resume", size: failed, targets: () => failedTasks(filters) })}
        >
          Resume all {count(failed)}
        </button>
      )}
      {newTask}
    </>
  );
  return (
    <Page title="Tasks" actions={actions}>
      {bulk && <BulkDialog bulk={bulk} onClose={() => setBulk(undefined)} />}
      <Filters filters={filters} />
      <nav className="tabs" aria-label="Status">
        {[undefined, ...statuses]
          // The two transient statuses would make the row jump.
          .filter((status) => status === filters.status || (status !== "assigned" && status !== "cancelling"))
          .map((status) => (
            <Link
              key={status ?? ""}
              to={withQuery({ status, cursor: "" })}
              aria-current={status === filters.status ? "page" : undefined}
            >
              {status === "pending" ? "pending or waiting" : words(status ?? "all")}{" "}
              <span className="count">
                {count(counts && (status ? counts[status] : sum(Object.values(counts), Number)))}
              </span>
            </Link>
          ))}
      </nav>
      {list.error?.status === 400 && <Link to="/tasks">Clear the filters</Link>}
      <Loaded resource={list}>
        {({ tasks, partial, next_cursor }) => (
          <>
            {partial && <Notice>Only active and recent tasks are listed, because PostgreSQL is unavailable.</Notice>}
            <TaskTable
              key={key}
              tasks={tasks}
              listsFailures={listsFailures}
              empty={
                isFiltered ? (
                  <>
                    No task matches. <Link to="/tasks">Clear the filters</Link>
                  </>
                ) : (
                  "This cluster has no tasks yet."
                )
              }
            />
            <Pager cursor={cursor} next={next_cursor} onChange={(next) => navigate(withQuery({ cursor: next }))} />
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Filters({ filters }: { filters: Record<string, string> }): ReactElement {
  const types = new Set(useAgents().data?.flatMap((agent) => agent.task_types));
  if (filters.task_type) types.add(filters.task_type);
  const others = Object.entries(filters).filter(([name]) => !controlNames.includes(name));
  return (
    <div className="filters">
      <TextFilter name="q" label="Search" placeholder="Title, description, tag or task ID" />
      <Field label="Type">
        <select
          value={filters.task_type ?? ""}
          onChange={({ target }) => navigate(withQuery({ task_type: target.value, cursor: "" }))}
        >
          <option value="">Any</option>
          {[...types].sort().map((type) => (
            <option key={type}>{type}</option>
          ))}
        </select>
      </Field>
      <Field label="Time">
        <select
          value={filters.created_after ?? ""}
          onChange={({ target }) => {
            const start = target.value && new Date(Date.now() - Number(target.value) * 3_600_000).toISOString();
            navigate(withQuery({ created_after: start, cursor: "" }));
          }}
        >
          <option value="">Any</option>
          {filters.created_after && (
            <option value={filters.created_after} disabled>
              Since {Date.parse(filters.created_after) ? dateTime(filters.created_after) : filters.created_after}
            </option>
          )}
          {Object.entries(ages).map(([label, hours]) => (
            <option key={label} value={hours}>
              {label}
            </option>
          ))}
        </select>
      </Field>
      <TextFilter name="created_by" label="Created by" placeholder="Anyone" />
      <TextFilter name="error" label="Error contains" placeholder="Any text" />
      <TextFilter name="version" label="Version" placeholder="Any" />
      <TextFilter name="tag" label="Tag" placeholder="Any" />
      {!filters.parent_id && (
        <label className="check">
          <input
            type="checkbox"
            checked={filters.children === "false"}
            onChange={({ target }) => navigate(withQuery({ children: target.checked ? "false" : "", cursor: "" }))}
          />
          Hide children
        </label>
      )}
      {others.map(([name, value]) => (
        <Link key={name} className="button" to={withQuery({ [name]: "", cursor: "" })} title="Remove this filter">
          {words(name)}: {timeNames.includes(name) && Date.parse(value) ? dateTime(value) : value} ×
        </Link>
      ))}
    </div>
  );
}

interface TaskTableProps {
  tasks: Task[];
  listsFailures: boolean;
  empty: ReactElement | string;
}

function TaskTable({ tasks: latest, listsFailures, empty }: TaskTableProps): ReactElement {
  const mayFor = useTaskPermission();
  const [selection, setSelection] = useState<{ ids: string[]; rows: Task[] }>();
  // While tasks are selected the rows keep their places, so that a click cannot hit a row that has just moved there.
  const listed = (row: Task): Task | undefined => latest.find((task) => task.task_id === row.task_id);
  const unlisted = selection?.rows.filter((row) => !listed(row)).map((row) => row.task_id) ?? [];
  const current = useResource(
    unlisted.length ? unlisted.join() : undefined,
    () => Promise.all(unlisted.map((task_id) => read("GET /api/v1/tasks/{task_id}/progress", { path: { task_id } }))),
    { pollSeconds: 3 },
  ).data;
  function updated(row: Task): Task {
    const progress = current?.find((one) => one.task_id === row.task_id);
    return listed(row) ?? (progress ? { ...row, status: progress.status, waiting: progress.waiting } : row);
  }
  const tasks = selection?.rows.map(updated) ?? latest;
  const select = (ids: string[]): void => setSelection(ids.length ? { ids, rows: tasks } : undefined);
  const ids = selection?.ids ?? [];
  const selectable = tasks.filter((task) => mayFor(isFinished(task.status) ? "task:execute" : "task:cancel", task));
  const selected = selectable.filter((task) => ids.includes(task.task_id));
  return (
    <div className="card">
      <Table
        label="Tasks"
        rows={tasks}
        rowKey={(task) => task.task_id}
        empty={empty}
        columns={[
          selectable.length > 0 && {
            header: "Select",
            kind: "control",
            headerContent: (
              <label>
                <span className="visually-hidden">Select all</span>
                <input
                  type="checkbox"
                  checked={selected.length === selectable.length}
                  onChange={({ target }) => select(target.checked ? selectable.map((task) => task.task_id) : [])}
                />
              </label>
            ),
            cell: (task) =>
              selectable.includes(task) && (
                <input
                  type="checkbox"
                  aria-label={`Select ${task.title}`}
                  checked={ids.includes(task.task_id)}
                  onChange={({ target }) =>
                    select(target.checked ? [...ids, task.task_id] : ids.filter((id) => id !== task.task_id))
                  }
                />
              ),
          },
          {
            header: "Task",
            kind: "main",
            cell: (task) => (
              <>
                <TaskLink task={task} />
                <span className="muted small clamp">
                  {task.waiting ? <WaitingReason waiting={task.waiting} /> : outcomeText(task)}
                </span>
                {task.parent_id && (
                  <span className="muted small clamp">
                    Child of <Link to={taskPath(task.parent_id)}>{task.parent_title ?? task.parent_id}</Link>
                  </span>
                )}
                <Tags tags={task.tags} />
              </>
            ),
          },
          { header: "Status", cell: (task) => <TaskBadge status={task.status} waiting={task.waiting} /> },
          { header: "Type", cell: (task) => task.task_type },
          tasks.some((task) => task.execution_metadata.version) && {
            header: "Version",
            cell: (task) => task.execution_metadata.version ?? none,
          },
          { header: "Node", cell: (task) => task.execution_metadata.node ?? none },
          { header: "By", cell: (task) => task.created_by },
          { header: "Duration", kind: "number", cell: (task) => duration(task.duration_seconds) },
          { header: "Cost", kind: "number", cell: (task) => <Cost task={task} /> },
          listsFailures
            ? { header: "Failed", kind: "number", cell: (task) => <Time value={task.completed_at} /> }
            : { header: "Created", kind: "number", cell: (task) => <Time value={task.created_at} /> },
        ]}
      />
      {selection && <BulkActions tasks={selected} onDone={() => select([])} />}
    </div>
  );
}

function Cost({ task: { execution_metadata: run } }: { task: Task }): ReactElement {
  return (
    <>
      {dollars(costWithChildren(run) || null)}
      {run.children_cost_usd > 0 && <span className="muted small block">with children</span>}
    </>
  );
}

function BulkActions({ tasks, onDone }: { tasks: Task[]; onDone: () => void }): ReactElement {
  const [bulk, setBulk] = useState<Bulk>();
  const offer = (action: Bulk["action"], targets: Task[]): ReactElement | null => {
    const choice = { action, size: targets.length, targets: async () => targets };
    return targets.length === 0 ? null : (
      <button type="button" className={action === "Resume" ? "primary" : undefined} onClick={() => setBulk(choice)}>
        {bulkLabel(choice)}
      </button>
    );
  };
  const failed = tasks.filter((task) => task.status === "failed");
  const finished = tasks.filter((task) => isFinished(task.status));
  const unfinished = tasks.filter((task) => !isFinished(task.status));
  return (
    <div className="bulk row">
      <span className="strong">{tasks.length} selected</span>
      {offer("Resume", failed)}
      {offer("Cancel", unfinished)}
      {offer("Replay", finished)}
      <button type="button" className="link" onClick={onDone}>
        Clear the selection
      </button>
      <span className="muted small">New tasks appear once the selection is cleared.</span>
      {bulk && <BulkDialog bulk={bulk} onDone={onDone} onClose={() => setBulk(undefined)} />}
    </div>
  );
}
