import type { ReactElement } from "react";
import type { Progress } from "../../api/resources";
import { useAccount } from "../../api/session";
import { Card } from "../../components/Layout";
import { Table } from "../../components/Table";
import { TaskBadge } from "../../components/Values";
import { count, none } from "../../format";
import { Link } from "../../router";

/** The unfinished steps that are in a worker queue or have checkpoints. */
export function Jobs({ progress: { steps, waiting } }: { progress: Progress }): ReactElement | null {
  const { may } = useAccount();
  const rows = steps.filter((step) => step.job || step.checkpoints > 0);
  if (rows.length === 0) return null;
  const hasJobs = rows.some((step) => step.job);
  return (
    <Card
      title="Steps in progress"
      note="An interrupted step continues from its checkpoints."
      actions={hasJobs && may("agent:read") && <Link to="/workers">All workers</Link>}
    >
      <Table
        label="Steps in progress"
        rows={rows}
        rowKey={(step) => step.id}
        empty={null}
        columns={[
          { header: "Step", kind: "main", cell: (step) => <span className="strong">{step.id}</span> },
          { header: "Status", cell: (step) => <TaskBadge status={step.status} waiting={step.job ? null : waiting} /> },
          hasJobs && { header: "Queue", cell: (step) => step.job?.queue ?? none },
          hasJobs && { header: "Worker", cell: (step) => step.job?.worker ?? none },
          hasJobs && { header: "Claims", kind: "number", cell: (step) => count(step.job?.claims) },
          { header: "Checkpoints", kind: "number", cell: (step) => count(step.checkpoints) },
        ]}
      />
    </Card>
  );
}
