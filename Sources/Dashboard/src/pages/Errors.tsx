import { type ReactElement, useState } from "react";
import { read } from "../api/client";
import { failureText } from "../api/resources";
import type { Schemas } from "../api/schema";
import { useAccount } from "../api/session";
import { useResource } from "../api/useResource";
import { Loaded, Notice } from "../components/Feedback";
import { Field } from "../components/Form";
import { Page } from "../components/Layout";
import { Table } from "../components/Table";
import { TextFilter } from "../components/TextFilter";
import { Time } from "../components/Values";
import { count, plural, words } from "../format";
import { Link, navigate, taskPath, useLocation, withQuery } from "../router";
import { type Bulk, BulkDialog, failedTasks } from "./BulkDialog";

type Group = Schemas["ErrorGroup"];
type Filters = Record<string, string | undefined>;

const ranges = [
  { id: "hour", label: "In the last hour", hours: 1 },
  { id: "day", label: "In the last 24 hours", hours: 24 },
  { id: "week", label: "In the last 7 days", hours: 7 * 24 },
  { id: "month", label: "In the last 30 days", hours: 30 * 24 },
  { id: "all", label: "At any time", hours: undefined },
];
const defaultRange = "week";

/** The filters of the task list that select exactly the tasks of a group. */
function tasksOf(group: Group, filters: Filters): Record<string, string> {
  const all = { ...filters, status: "failed", task_type: group.task_type, error_group: group.id };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value));
}

export function Errors(): ReactElement {
  const { may } = useAccount();
  const { query } = useLocation();
  const [bulk, setBulk] = useState<Bulk>();
  const range = query.get("range") ?? defaultRange;
  const error = query.get("error") ?? undefined;
  const list = useResource(
    JSON.stringify([range, error]),
    async () => {
      const hours = ranges.find(({ id }) => id === range)?.hours;
      const failed_after = hours ? new Date(Date.now() - hours * 3_600_000).toISOString() : undefined;
      const filters = { error, failed_after };
      return { filters, ...(await read("GET /api/v1/error-groups", { query: filters })) };
    },
    { pollSeconds: 10, throttleSeconds: 1 },
  );
  return (
    <Page title="Errors" subtitle="Failed tasks, grouped by error, reason and type. Numbers and IDs are shown as #.">
      <div className="filters">
        <TextFilter name="error" label="Error contains" placeholder="Any text" />
        <Field label="Failed">
          <select value={range} onChange={({ target }) => navigate(withQuery({ range: target.value }))}>
            {ranges.map(({ id, label }) => (
              <option key={id} value={id}>
                {label}
              </option>
            ))}
          </select>
        </Field>
      </div>
      <Loaded resource={list}>
        {({ groups, total, truncated, partial, filters }) => (
          <>
            {partial && <Notice>Only recent tasks are counted, because PostgreSQL is unavailable.</Notice>}
            {truncated && <Notice>Too many tasks have failed to count them all. Choose a shorter time.</Notice>}
            <div className="card">
              <Table
                label="Errors"
                rows={[...groups].sort((left, right) => right.last_failed_at.localeCompare(left.last_failed_at))}
                rowKey={(group) => group.id}
                empty={error ? "No failed task matches." : "No task has failed in this time."}
                columns={[
                  {
                    header: "Error",
                    kind: "main",
                    cell: (group) => (
                      <>
                        <Link className="strong clamp" to={`/tasks?${new URLSearchParams(tasksOf(group, filters))}`}>
                          {group.pattern || failureText({ reason: group.reason })}
                        </Link>
                        {group.message !== group.pattern && (
                          <span className="muted small clamp">Newest: {group.message}</span>
                        )}
                      </>
                    ),
                  },
                  { header: "Reason", cell: (group) => words(group.reason) },
                  { header: "Type", cell: (group) => group.task_type },
                  { header: "Tasks", kind: "number", cell: (group) => count(group.count) },
                  {
                    header: "Last failure",
                    kind: "number",
                    cell: (group) => (
                      <Link to={taskPath(group.sample_task_ids[0] ?? "")}>
                        <Time value={group.last_failed_at} />
                      </Link>
                    ),
                  },
                  may("task:execute") && {
                    header: "Actions",
                    kind: "actions",
                    cell: (group) => (
                      <button
                        type="button"
                        className="small"
                        aria-label={`Resume ${plural(group.count, "task")} with ${group.pattern || group.reason}`}
                        onClick={() =>
                          setBulk({
                            action: "Resume",
                            size: group.count,
                            targets: () => failedTasks(tasksOf(group, filters)),
                          })
                        }
                      >
                        Resume
                      </button>
                    ),
                  },
                ]}
              />
              {groups.length < total && (
                <p className="muted small">{`These are the ${count(groups.length)} largest of ${count(total)} groups.`}</p>
              )}
            </div>
          </>
        )}
      </Loaded>
      {bulk && <BulkDialog bulk={bulk} onClose={() => setBulk(undefined)} />}
    </Page>
  );
}
