import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import { ActionButton, Dialog } from "../../components/Dialog";
import { Notice } from "../../components/Feedback";
import { count, plural } from "../../format";
import { type Target, useBulkRequests } from "../useBulkRequests";
import { VersionField } from "./VersionField";

export interface Move {
  title: string;
  suggestions: string[];
  /** Leaves a plan's other steps where they are. */
  only?: { queue: string; from_version: string };
  /** Called for each try, so that it leaves out the tasks that have moved. */
  targets: () => Promise<Target[]>;
}

export function MoveDialog({ move, onClose }: { move: Move; onClose: () => void }): ReactElement {
  const [version, setVersion] = useState(move.suggestions[0] ?? "");
  const [verdict, setVerdict] = useState<string>();
  const { run, failures, view } = useBulkRequests("Progress");

  async function dryRun(): Promise<undefined> {
    if (!version) throw new Error("Enter a version");
    setVerdict(undefined);
    const targets = await move.targets();
    const { succeeded } = await run(targets, async ({ task_id }) => {
      const { steps } = await api("POST /api/v1/tasks/{task_id}/move", {
        path: { task_id },
        body: { ...move.only, version, dry_run: true },
      });
      const refused = steps.find(({ outcome }) => outcome === "diverged" || outcome === "failed");
      if (refused) throw new Error(refused.message ?? `The dry replay ${refused.outcome}`);
    });
    setVerdict(`${count(succeeded)} of ${plural(targets.length, "task")} can move to ${version}. None was moved.`);
    return undefined;
  }

  async function perform(force: boolean): Promise<string> {
    setVerdict(undefined);
    const targets = await move.targets();
    const { succeeded, failed, isStopped } = await run(targets, ({ task_id }) =>
      api("POST /api/v1/tasks/{task_id}/move", { path: { task_id }, body: { ...move.only, version, force } }),
    );
    const summary = `Moved ${count(succeeded)} of ${plural(targets.length, "task")} to ${version}.`;
    if (failed.length > 0 && !isStopped) throw new Error(summary);
    return summary;
  }

  return (
    <Dialog title={move.title} confirmLabel="Move" onConfirm={(values) => perform(!!values("force"))} onClose={onClose}>
      <p>
        A worker of the new version first replays each task without running its checkpoints. A task that diverges, or
        that a worker is running, keeps its version.
      </p>
      <VersionField suggestions={move.suggestions} onChange={setVersion} />
      <label className="check">
        <input type="checkbox" name="force" />
        <span>Skip that check. A task that diverges then fails when it continues.</span>
      </label>
      <div className="row">
        <ActionButton label="Dry run" onClick={dryRun} />
      </div>
      {verdict && <Notice tone={failures.length > 0 ? "warning" : "info"}>{verdict}</Notice>}
      {view}
    </Dialog>
  );
}
