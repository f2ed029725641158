import type { ReactElement } from "react";
import { api } from "../../api/client";
import type { Reply } from "../../api/http";
import { DialogButton } from "../../components/Dialog";
import { Field } from "../../components/Form";

export type Deployment = Reply<"GET /api/v1/queues/{queue}/versions">;

export function DeployButton({ deployment, version }: { deployment: Deployment; version: string }): ReactElement {
  const { queue, current } = deployment;
  return (
    <DialogButton
      className="small"
      label="Deploy"
      subject={version}
      title={`Deploy ${version} to ${queue}?`}
      onConfirm={async (values) => {
        const percent = Number(values("percent") || 100);
        await api("PUT /api/v1/queues/{queue}/deployment", { path: { queue }, body: { version, percent } });
        return `Version ${version} gets ${percent}% of the new steps.`;
      }}
    >
      <p>New steps go to its workers. Steps that have started stay with their version.</p>
      {current && (
        <Field label="Percent of new steps" hint={`Below 100 it is a canary, and ${current} keeps the rest.`}>
          <input name="percent" type="number" min={1} max={100} defaultValue={100} required />
        </Field>
      )}
    </DialogButton>
  );
}

export function RollBackButton({ queue, target }: { queue: string; target: string }): ReactElement {
  return (
    <DialogButton
      label="Roll back"
      subject={queue}
      title={`Roll ${queue} back to ${target}?`}
      onConfirm={async () => {
        // The rollback route would undo the rollback of a user who was faster.
        await api("PUT /api/v1/queues/{queue}/deployment", { path: { queue }, body: { version: target } });
        return `Version ${target} gets all new steps.`;
      }}
    >
      <p>All new steps go to {target}. Steps that have started stay with their version until you move them.</p>
    </DialogButton>
  );
}

export function UndoButtons({ deployment }: { deployment: Deployment }): ReactElement {
  const { queue, current, previous, canary } = deployment;
  const target = canary ? current : previous;
  return (
    <>
      {target && <RollBackButton queue={queue} target={target} />}
      {current && (
        <DialogButton
          label="Undeploy"
          subject={queue}
          title={`Remove the deployment of ${queue}?`}
          onConfirm={async () => {
            await api("DELETE /api/v1/queues/{queue}/deployment", { path: { queue } });
            return "New steps go to any worker.";
          }}
        >
          <p>New steps then go to any worker of the queue, whatever its version.</p>
        </DialogButton>
      )}
    </>
  );
}
