import { type ReactElement, useState } from "react";
import { allPages, api } from "../../api/client";
import { isFinished, type Task, useAgents } from "../../api/resources";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { type Move, MoveDialog } from "./MoveDialog";
import { VersionField } from "./VersionField";

/** The versions of the workers of a task's queues, without its own. */
function useOtherVersions(task: Task, isWanted: boolean): string[] {
  const agents = useAgents().data ?? [];
  const queues = agents.flatMap(({ agent_id, queue }) =>
    queue && task.assigned_agents.includes(agent_id) ? [queue] : [],
  );
  const workers = useResource(
    isWanted && queues.length > 0 ? "workers" : undefined,
    () =>
      allPages(
        (query) => api("GET /api/v1/workers", { query }),
        (page) => page.workers,
      ),
    { pollSeconds: 10 },
  ).data;
  const serving = workers?.filter((worker) => worker.queues.some((queue) => queues.includes(queue))) ?? [];
  const versions = new Set(serving.flatMap(({ version }) => version ?? []));
  return [...versions].filter((version) => version !== task.execution_metadata.version);
}

/** Moves an unfinished task to another version, or resumes a failed one there. */
export function TaskVersionButton({ task }: { task: Task }): ReactElement | null {
  const canContinue = task.status === "failed" || !isFinished(task.status);
  const suggestions = useOtherVersions(task, canContinue);
  const [move, setMove] = useState<Move>();
  if (!canContinue || (!task.execution_metadata.version && suggestions.length === 0)) return null;
  if (task.status === "failed") {
    return (
      <DialogButton
        label="Resume on a version"
        confirmLabel="Resume"
        title="Resume on another version?"
        onConfirm={async (values, idempotencyKey) => {
          const version = values("version");
          await api("POST /api/v1/tasks/{task_id}/resume", {
            path: { task_id: task.task_id },
            idempotencyKey,
            body: { version },
          });
          return `The task continues on version ${version}.`;
        }}
      >
        <p>
          The task continues from its checkpoints. If that code does not match them, it fails before any new effect.
        </p>
        <VersionField suggestions={suggestions} />
      </DialogButton>
    );
  }
  return (
    <>
      <button
        type="button"
        onClick={() =>
          setMove({ title: "Move this task to another version?", suggestions, targets: async () => [task] })
        }
      >
        Move
      </button>
      {move && <MoveDialog move={move} onClose={() => setMove(undefined)} />}
    </>
  );
}
