import { type ReactElement, type ReactNode, useState } from "react";
import { api } from "../../api/client";
import { attachedFiles, type Progress, type Task, useAgents, useTaskPermission } from "../../api/resources";
import { ActionButton, DialogButton } from "../../components/Dialog";
import { Diff } from "../../components/Diff";
import { Files } from "../../components/Files";
import { Field } from "../../components/Form";
import { Facts } from "../../components/Layout";
import { ReadableValue } from "../../components/ReadableValue";
import { TaskLink, Time } from "../../components/Values";
import { dateTime } from "../../format";
import { revealed } from "../../json";
import { BudgetField } from "./Resume";
import { Timeline } from "./timeline/Timeline";

interface Props {
  task: Task;
  step: Progress["steps"][number];
  approval: NonNullable<Progress["steps"][number]["approval"]>;
  /** Whether to name the task, outside its own page. */
  showsTask?: boolean;
  /** Further facts about the task. */
  facts?: Record<string, ReactNode>;
}

type ListProps = Omit<Props, "step" | "approval"> & { progress: Progress };

/** A node of an earlier release has only `approval`. */
function openApprovals({ open_approvals, approval }: Props["step"]): Props["approval"][] {
  return open_approvals ?? (approval?.state === "awaited" ? [approval] : []);
}

/** The steps and requests of a task that await a decision. */
export function Approvals({ progress, ...props }: ListProps): ReactElement {
  const awaited = progress.steps.flatMap((step) => openApprovals(step).map((approval) => ({ step, approval })));
  return (
    <>
      {awaited.map(({ step, approval }) => (
        <Approval
          key={`${step.id} ${approval.request} ${approval.asked_at}`}
          step={step}
          approval={approval}
          {...props}
        />
      ))}
    </>
  );
}

/** The task's timeline, for pages that do not have it. It is read only once the user opens it. */
function Background({ task }: { task: Task }): ReactElement {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>What led to this request</summary>
      <div className="stack">{isOpen && <Timeline task={task} />}</div>
    </details>
  );
}

function Approval({ task, step, approval, showsTask, facts }: Props): ReactElement {
  const mayDecide = useTaskPermission()("task:approve", task);
  const agent = useAgents().data?.find((one) => one.agent_id === step.agent);
  // A running step has asked to take one action. The decision names the request, so it cannot apply to a later one.
  const request = approval.request ?? undefined;
  const parameters: Record<string, unknown> = { ...(request ? {} : task.parameters), ...approval.parameters };
  const patch = step.agent === "integration_agent" && request === "propose_patch" ? parameters.patch : undefined;
  if (typeof patch === "string") parameters.patch = undefined;
  const absence = request && !approval.parameters ? "shown to those who may control or approve the task" : "none";
  const path = { task_id: task.task_id };
  const name = openApprovals(step).length > 1 ? `request ${request}` : `step ${step.id}`;
  const subject = `${name} of ${task.title}`;
  const budget = approval.budget_usd;
  async function approve(idempotencyKey: string, budget_usd?: number): Promise<string> {
    const body = { step: step.id, request, budget_usd };
    await api("POST /api/v1/tasks/{task_id}/approve", { path, idempotencyKey, body });
    return `Approved ${name}.`;
  }
  return (
    <article className="approval stack" aria-label={`Approval of ${subject}`}>
      {showsTask && <TaskLink task={task} />}
      <Facts
        items={{
          // A subject narrows the decision to one action of the step.
          Action: revealed(approval.subject ?? request ?? `Run step ${step.id}`),
          ...facts,
          Agent: agent ? `${agent.name} (${step.agent})` : step.agent,
          Tools: !request && agent?.tools.map((tool) => tool.name).join(", "),
          Target: task.target && <code>{task.target}</code>,
          [request ? "Details" : "Parameters"]:
            Object.keys(parameters).length > 0 ? (
              <ReadableValue label="details" value={parameters} />
            ) : (
              !budget && absence
            ),
          Files: !request && attachedFiles(task).length > 0 && <Files value={attachedFiles(task)} />,
          Description: task.description && <span className="lines">{task.description}</span>,
          Requested: (
            <>
              by {request && `step ${step.id}, for `}
              {task.created_by}, <Time value={approval.asked_at} />
            </>
          ),
          Expires: approval.expires_at && (
            <>
              <Time value={approval.expires_at} /> ({dateTime(approval.expires_at)})
            </>
          ),
        }}
      />
      {typeof patch === "string" && <Diff patch={patch} />}
      {showsTask && <Background task={task} />}
      {mayDecide ? (
        <div className="row">
          <ActionButton className="primary" label="Approve" subject={subject} onClick={(key) => approve(key)} />
          {budget && (
            <DialogButton
              label="Other amount"
              subject={subject}
              title="Approve another budget?"
              confirmLabel="Approve"
              onConfirm={(values, key) => approve(key, Number(values("budget_usd")))}
            >
              <BudgetField amount={budget} />
            </DialogButton>
          )}
          <DialogButton
            label="Reject"
            subject={subject}
            title={`Reject ${name}?`}
            isDestructive
            onConfirm={async (values, idempotencyKey) => {
              await api("POST /api/v1/tasks/{task_id}/reject", {
                path,
                idempotencyKey,
                body: { step: step.id, request, reason: values("reason") },
              });
              return `Rejected ${name}.`;
            }}
          >
            <p>
              {request ? "The action is not taken. Unless the agent handles the rejection, the" : "The"} step fails, and
              the steps that need it are skipped.
            </p>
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
