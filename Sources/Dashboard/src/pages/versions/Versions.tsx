import { type ReactElement, useState } from "react";
import { allPages, api, read } from "../../api/client";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { ErrorNotice, Notice } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { Table } from "../../components/Table";
import { Badge } from "../../components/Values";
import { count, none, plural } from "../../format";
import { Link } from "../../router";
import type { Target } from "../useBulkRequests";
import { DeployButton, type Deployment, UndoButtons } from "./DeployButtons";
import { type Move, MoveDialog } from "./MoveDialog";

type Version = Deployment["versions"][number];

const unfinished = ["pending", "assigned", "executing", "waiting_approval", "cancelling"] as const;
/** Each queue needs a request, so a cluster with many queues is polled less often. */
const requestsPerSecond = 5;

/** A card for each queue that has versions. */
export function Versions({ queues }: { queues: string[] }): ReactElement {
  const { data, error } = useResource(
    "versions",
    () => Promise.all(queues.map((queue) => api("GET /api/v1/queues/{queue}/versions", { path: { queue } }))),
    { pollSeconds: Math.max(2, queues.length / requestsPerSecond) },
  );
  return (
    <>
      <ErrorNotice error={error} />
      {data
        ?.filter(({ versions }) => versions.some(({ version }) => version))
        .map((deployment) => (
          <VersionCard key={deployment.queue} deployment={deployment} />
        ))}
    </>
  );
}

async function unfinishedTasks(queue: string, version: string): Promise<Target[]> {
  const lists = await Promise.all(
    unfinished.map((status) =>
      allPages(
        (page) => read("GET /api/v1/tasks", { query: { ...page, queue, version, status, detail: "summary" } }),
        (page) => page.tasks,
      ),
    ),
  );
  // A task that changes its status can be in two lists.
  return [...new Map(lists.flat().map((task) => [task.task_id, task])).values()];
}

function stepCount({ running, queued, waiting }: Version): number {
  return running + queued + waiting;
}

function lacksWorker({ version, workers, can_stop }: Version): boolean {
  return !!version && workers === 0 && !can_stop;
}

function VersionCard({ deployment }: { deployment: Deployment }): ReactElement {
  const { may } = useAccount();
  const { queue, current, versions } = deployment;
  // The dialog is outside the rows, because a row vanishes with its last step.
  const [move, setMove] = useState<Move>();

  function startMove(from: string): void {
    const others = versions.filter(({ version, workers }) => version !== from && workers > 0);
    others.sort((first, second) => (second.percent ?? 0) - (first.percent ?? 0));
    setMove({
      title: `Move the tasks of version ${from}?`,
      suggestions: others.flatMap(({ version }) => version ?? []),
      only: { queue, from_version: from },
      targets: () => unfinishedTasks(queue, from),
    });
  }

  function actions(row: Version): ReactElement | null {
    const { version, workers } = row;
    if (!version) return null;
    return (
      <div className="row end">
        {may("agent:admin") && workers > 0 && version !== current && (
          <DeployButton deployment={deployment} version={version} />
        )}
        {may("task:execute") && stepCount(row) > 0 && (
          <button
            type="button"
            className="small"
            aria-label={`Move tasks of ${version}`}
            onClick={() => startMove(version)}
          >
            Move tasks
          </button>
        )}
      </div>
    );
  }

  return (
    <Card
      title={`Versions of ${queue}`}
      note={`${current ? "" : "No version is deployed, so new steps go to any worker. "}Queued steps need a worker now, and waiting ones later.`}
      actions={may("agent:admin") && <UndoButtons deployment={deployment} />}
    >
      {move && <MoveDialog move={move} onClose={() => setMove(undefined)} />}
      {versions.filter(lacksWorker).map((row) => (
        <Notice key={row.version}>
          <strong>There is no worker with version {row.version}.</strong>{" "}
          {stepCount(row) > 0 ? plural(stepCount(row), "step") : "New steps"} will wait until one starts.
        </Notice>
      ))}
      <Table
        label={`Versions of ${queue}`}
        rows={versions}
        rowKey={({ version }) => version ?? ""}
        empty="This queue has no versions."
        columns={[
          { header: "Version", kind: "main", cell: (row) => <VersionName deployment={deployment} row={row} /> },
          { header: "New steps", kind: "number", cell: ({ percent }) => (percent === null ? none : `${percent}%`) },
          { header: "Workers", kind: "number", cell: (row) => count(row.workers) },
          { header: "Running", kind: "number", cell: (row) => count(row.running) },
          { header: "Queued", kind: "number", cell: (row) => count(row.queued) },
          { header: "Waiting", kind: "number", cell: (row) => count(row.waiting) },
          { header: "Actions", kind: "actions", cell: actions },
        ]}
      />
    </Card>
  );
}

function VersionName({ deployment, row }: { deployment: Deployment; row: Version }): ReactElement {
  const { queue, current, previous, canary } = deployment;
  const { version } = row;
  return (
    <>
      {version ? (
        <>
          <Link className="strong" to={`/tasks?${new URLSearchParams({ queue, version })}`}>
            {version}
          </Link>{" "}
          {version === current && <Badge status="available" label="current" />}
          {version === canary?.version ? (
            <Badge status="executing" label="canary" />
          ) : (
            version === previous && <Badge status="idle" label="previous" />
          )}
        </>
      ) : (
        "No version"
      )}
      {row.can_stop && row.workers > 0 && <span className="muted small block">Its workers can be stopped.</span>}
    </>
  );
}
