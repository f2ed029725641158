import { type ReactElement, type ReactNode, useEffect, useRef, useState } from "react";
import { allPages, api, read } from "../api/client";
import { asApiError } from "../api/http";
import { useTaskPermission } from "../api/resources";
import { Dialog } from "../components/Dialog";
import { describe } from "../components/Feedback";
import { TaskLink } from "../components/Values";
import { count, plural } from "../format";
import { RepeatedEffectsWarning } from "./task/Resume";

export interface Target {
  task_id: string;
  title?: string;
  created_by?: string;
}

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

const parallelRequests = 4;
const listedFailures = 20;
/** A rate limit or an overload delays a task for up to a minute before it counts as failed. */
const retries = 30;
const retryMilliseconds = 2000;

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

async function withRetries(request: () => Promise<unknown>, isWanted: () => boolean): Promise<void> {
  for (let attempt = 0; ; attempt++) {
    try {
      await request();
      return;
    } catch (error) {
      const { status, code } = asApiError(error);
      if ((status !== 429 && code !== "overloaded") || attempt === retries) throw error;
      await new Promise((resolve) => setTimeout(resolve, retryMilliseconds));
      if (!isWanted()) throw error;
    }
  }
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
  const remaining = useRef<Target[]>();
  const isOpen = useRef(true);
  const [progress, setProgress] = useState({ succeeded: 0, total: 0 });
  const [failures, setFailures] = useState<Array<Target & { problem: string }>>([]);
  useEffect(
    () => () => {
      isOpen.current = false;
    },
    [],
  );

  async function perform(key: string): Promise<string> {
    const queue = [...(remaining.current ?? (await bulk.targets()))];
    const total = queue.length;
    const failed: typeof failures = [];
    let succeeded = 0;
    async function work(): Promise<void> {
      for (let target = queue.shift(); target && isOpen.current; target = queue.shift()) {
        const { task_id, created_by } = target;
        const request = (): Promise<unknown> =>
          api(operation, { path: { task_id }, idempotencyKey: `${key}-${task_id}` });
        try {
          if (!mayFor(permission, created_by)) throw new Error("You may not control this user's tasks");
          await withRetries(request, () => isOpen.current);
          succeeded += 1;
        } catch (error) {
          failed.push({ ...target, problem: describe(asApiError(error)) });
        }
        setProgress({ succeeded, total });
      }
    }
    setFailures([]);
    await Promise.all(Array.from({ length: parallelRequests }, work));
    remaining.current = failed;
    setFailures(failed);
    const summary = `${done} ${count(succeeded)} of ${plural(total, "task")}.`;
    if (!isOpen.current) return summary;
    if (failed.length) throw new Error(`${summary} ${count(failed.length)} failed.`);
    onDone?.();
    return `${done} ${plural(total, "task")}.`;
  }

  const failureList: ReactNode = failures.slice(0, listedFailures).map((failure) => (
    <li key={failure.task_id}>
      <TaskLink task={failure} />
      <span className="small">{failure.problem}</span>
    </li>
  ));
  return (
    <Dialog
      title={`${bulkLabel(bulk)}?`}
      confirmLabel={failures.length ? "Try these again" : bulkLabel(bulk)}
      isDestructive={bulk.action === "Cancel"}
      onConfirm={(_, key) => perform(key)}
      onClose={onClose}
    >
      {note}
      {progress.total > 0 && failures.length === 0 && (
        <progress aria-label={done} max={progress.total} value={progress.succeeded} />
      )}
      {failures.length > 0 && (
        <ul className="reasons preview" aria-label="Failures">
          {failureList}
          {failures.length > listedFailures && <li>and {count(failures.length - listedFailures)} more</li>}
        </ul>
      )}
    </Dialog>
  );
}
