import { type ReactElement, useEffect, useRef, useState } from "react";
import { asApiError } from "../api/http";
import { describe } from "../components/Feedback";
import { TaskLink } from "../components/Values";
import { count } from "../format";

export interface Target {
  task_id: string;
  title?: string;
  created_by?: string;
  assignee?: string | null;
}

type Failure = Target & { problem: string };

interface BulkRequests {
  run: (
    targets: Target[],
    request: (target: Target) => Promise<unknown>,
  ) => Promise<{ succeeded: number; failed: Failure[]; isStopped: boolean }>;
  /** Those of the last run. */
  failures: Failure[];
  /** The progress, or else the failures. */
  view: ReactElement;
}

const parallelRequests = 4;
const listedFailures = 20;
/** A rate limit or an overload delays a task for up to a minute before it counts as failed. */
const retries = 30;
const retryMilliseconds = 2000;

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

/** Sends one request for each task, a few at a time. Unmounting the component stops the rest. */
export function useBulkRequests(label: string): BulkRequests {
  const isOpen = useRef(true);
  const [progress, setProgress] = useState({ succeeded: 0, total: 0 });
  const [failures, setFailures] = useState<Failure[]>([]);
  useEffect(
    () => () => {
      isOpen.current = false;
    },
    [],
  );

  const run: BulkRequests["run"] = async (targets, request) => {
    const queue = [...targets];
    const failed: Failure[] = [];
    let succeeded = 0;
    async function send(target: Target): Promise<void> {
      try {
        await withRetries(
          () => request(target),
          () => isOpen.current,
        );
        succeeded += 1;
      } catch (error) {
        failed.push({ ...target, problem: describe(asApiError(error)) });
      }
      setProgress({ succeeded, total: targets.length });
    }
    async function work(): Promise<void> {
      for (let target = queue.shift(); target && isOpen.current; target = queue.shift()) await send(target);
    }
    setFailures([]);
    setProgress({ succeeded, total: targets.length });
    await Promise.all(Array.from({ length: parallelRequests }, work));
    setFailures(failed);
    return { succeeded, failed, isStopped: !isOpen.current };
  };

  const failureList = failures.slice(0, listedFailures).map((failure) => (
    <li key={failure.task_id}>
      <TaskLink task={failure} />
      <span className="small">{failure.problem}</span>
    </li>
  ));
  const view = (
    <>
      {progress.total > 0 && failures.length === 0 && (
        <progress aria-label={label} max={progress.total} value={progress.succeeded} />
      )}
      {failures.length > 0 && (
        <ul className="reasons preview" aria-label="Failures">
          {failureList}
          {failures.length > listedFailures && <li>and {count(failures.length - listedFailures)} more</li>}
        </ul>
      )}
    </>
  );
  return { run, failures, view };
}
