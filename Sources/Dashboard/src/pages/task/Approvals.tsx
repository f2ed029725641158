import type { ReactElement } from "react";
import { api } from "../../api/client";
import { type Progress, type Task, useAgents, useTaskPermission } from "../../api/resources";
import { ActionButton, DialogButton } from "../../components/Dialog";
import { Field } from "../../components/Form";
import { Facts } from "../../components/Layout";
import { TaskLink, Time } from "../../components/Values";

interface Props {
  task: Task;
  step: Progress["steps"][number];
  /** Whether to name the task, outside its own page. */
  showsTask?: boolean;
}

/** The steps of a task that await a decision. */
export function Approvals({ progress, ...props }: Omit<Props, "step"> & { progress: Progress }): ReactElement {
  const awaited = progress.steps.filter((step) => step.approval?.state === "awaited");
  return (
    <>
      {awaited.map((step) => (
        <Approval key={step.id} step={step} {...props} />
      ))}
    </>
  );
}

function Approval({ task, step, showsTask }: Props): ReactElement {
  const mayDecide = useTaskPermission()("task:approve", task.created_by);
  const agent = useAgents().data?.find((one) => one.agent_id === step.agent);
  const parameters = { ...task.parameters, ...step.approval?.parameters };
  const path = { task_id: task.task_id };
  const subject = `step ${step.id} of ${task.title}`;
  return (
    <article className="approval stack" aria-label={`Approval of ${subject}`}>
      {showsTask && <TaskLink task={task} />}
      <Facts
        items={{
          // A subject narrows the decision to one action of the step.
          Action: step.approval?.subject ?? `Run step ${step.id}`,
          Agent: agent ? `${agent.name} (${step.agent})` : step.agent,
          Tools: agent?.tools.map((tool) => tool.name).join(", "),
          Target: task.target && <code>{task.target}</code>,
          Parameters: Object.keys(parameters).length > 0 ? <pre>{JSON.stringify(parameters, null, 2)}</pre> : "none",
          Description: task.description && <span className="lines">{task.description}</span>,
          Requested: (
            <>
              by {task.created_by}, <Time value={step.approval?.asked_at} />
            </>
          ),
        }}
      />
      {mayDecide ? (
        <div className="row">
          <ActionButton
            className="primary"
            label="Approve"
            subject={subject}
            onClick={async (idempotencyKey) => {
              await api("POST /api/v1/tasks/{task_id}/approve", { path, idempotencyKey, body: { step: step.id } });
              return `Approved step ${step.id}.`;
            }}
          />
          <DialogButton
            label="Reject"
            subject={subject}
            title={`Reject step ${step.id}?`}
            isDestructive
            onConfirm={async (values, idempotencyKey) => {
              await api("POST /api/v1/tasks/{task_id}/reject", {
                path,
                idempotencyKey,
                body: { step: step.id, reason: values("reason") },
              });
              return `Rejected step ${step.id}.`;
            }}
          >
            <p>The step fails, and the steps that need it are skipped.</p>
            <Field label="Reason (optional)">
              <input name="reason" />
            </Field>
          </DialogButton>
        </div>
      ) : (
        <p className="muted small">A manager or an administrator must decide.</p>
      )}
    </article>
  );
}
