import type { ReactElement } from "react";
import { allPages, api, read } from "../api/client";
import { useTaskPermission } from "../api/resources";
import { Dialog } from "../components/Dialog";
import { count, plural } from "../format";
import { RepeatedEffectsWarning } from "./task/Resume";
import { type Target, useBulkRequests } from "./useBulkRequests";

/** An action on many tasks. */
export interface Bulk {
  action: keyof typeof actions;
  /** The number of tasks that the user saw. */
  size: number;
  /** Called once, when the user confirms. */
  targets: () => Promise<Target[]>;
}

const actions = {
  Resume: {
    done: "Resumed",
    operation: "POST /api/v1/tasks/{task_id}/resume",
    permission: "task:execute",
    note: <p>Each task continues from its checkpoints. Finished work is not repeated.</p>,
  },
  Replay: {
    done: "Started",
    operation: "POST /api/v1/tasks/{task_id}/execute",
    permission: "task:execute",
    note: (
      <>
        <p>They run again from the first step, and new results replace the old ones.</p>
        <RepeatedEffectsWarning />
      </>
    ),
  },
  Cancel: {
    done: "Cancelled",
    operation: "POST /api/v1/tasks/{task_id}/cancel",
    permission: "task:cancel",
    note: <p>Their running steps stop.</p>,
  },
} as const;

export function bulkLabel({ action, size }: Omit<Bulk, "targets">): string {
  return `${action} ${plural(size, "task")}`;
}

/** All failed tasks that match the filters of the task list, oldest first. */
export async function failedTasks(filters: Record<string, string | undefined>): Promise<Target[]> {
  const tasks = await allPages(
    (page) => read("GET /api/v1/tasks", { query: { ...filters, ...page, status: "failed", detail: "summary" } }),
    (page) => page.tasks,
  );
  return tasks.reverse();
}

interface Props {
  bulk: Bulk;
  onDone?: () => void;
  onClose: () => void;
}

/**
 * Sends one request for each task, and lists the tasks that failed. Confirming again tries only those, and closing the
 * dialog stops the rest. The page must render it outside its rows, which vanish as their tasks change.
 */
export function BulkDialog({ bulk, onDone, onClose }: Props): ReactElement {
  const { done, operation, permission, note } = actions[bulk.action];
  const mayFor = useTaskPermission();
  const { run, failures, view } = useBulkRequests(done);

  async function perform(key: string): Promise<string> {
    const targets = failures.length ? failures : await bulk.targets();
    const total = targets.length;
    const { succeeded, failed, isStopped } = await run(targets, async ({ task_id, ...task }) => {
      if (!mayFor(permission, task)) throw new Error("You may not control this user's tasks");
      await api(operation, { path: { task_id }, idempotencyKey: `${key}-${task_id}` });
    });
    const summary = `${done} ${count(succeeded)} of ${plural(total, "task")}.`;
    if (isStopped) return summary;
    if (failed.length) throw new Error(`${summary} ${count(failed.length)} failed.`);
    onDone?.();
    return `${done} ${plural(total, "task")}.`;
  }

  return (
    <Dialog
      title={`${bulkLabel(bulk)}?`}
      confirmLabel={failures.length ? "Try these again" : bulkLabel(bulk)}
      isDestructive={bulk.action === "Cancel"}
      onConfirm={(_, key) => perform(key)}
      onClose={onClose}
    >
      {note}
      {view}
    </Dialog>
  );
}
