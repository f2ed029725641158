import type { ReactElement } from "react";
import { allPages, api, read } from "../../api/client";
import {
  attachedFiles,
  costWithChildren,
  type Execution,
  failureText,
  isFinished,
  isOnWorker,
  type Progress,
  type Task,
  useTaskPermission,
} from "../../api/resources";
import { useAccount } from "../../api/session";
import { useResource } from "../../api/useResource";
import { ActionButton, DialogButton } from "../../components/Dialog";
import { Empty, ErrorBoundary, Loaded, Notice, toneOf } from "../../components/Feedback";
import { Files } from "../../components/Files";
import { Field } from "../../components/Form";
import { Graph } from "../../components/Graph";
import { Card, Facts, Page, Stat, Stats, type Tab, Tabs } from "../../components/Layout";
import { Markdown } from "../../components/Markdown";
import type { Prediction } from "../../components/Prediction";
import { CodeBlock, Tags, TaskBadge, Time, WaitingReason } from "../../components/Values";
import { count, dateTime, dollars, duration, none, percent, sentence, sum, words } from "../../format";
import { exactText } from "../../json";
import { Link, navigate, taskPath } from "../../router";
import { Deliveries } from "../automation/Deliveries";
import { TaskVersionButton } from "../versions/TaskVersionButton";
import { Approvals } from "./Approvals";
import { Artifacts } from "./Artifacts";
import { Children } from "./Children";
import { Findings } from "./Findings";
import { History } from "./History";
import { Jobs } from "./Jobs";
import { Predicted } from "./Predicted";
import { RepeatedEffectsWarning, ResumeButton, ResumeWithBudgetButton, takesPlainResume } from "./Resume";
import { Score } from "./Score";
import { StreamCard } from "./StreamCard";
import { Timeline } from "./timeline/Timeline";
import { UnknownOutcome } from "./UnknownOutcome";
import { WorkerResult } from "./WorkerResult";

interface Details {
  task: Task;
  executions: Execution[];
}

export function TaskPage({ id }: { id: string }): ReactElement {
  const { may } = useAccount();
  const path = { task_id: id };
  const channel = `task:${id}` as const;
  const details = useResource(
    id,
    async (): Promise<Details> => {
      const [task, executions] = await Promise.all([
        read("GET /api/v1/tasks/{task_id}", { path }),
        allPages(
          (query) => read("GET /api/v1/tasks/{task_id}/executions", { path, query }),
          (page) => page.executions,
        ),
      ]);
      return { task, executions };
    },
    { channel, pollSeconds: 5 },
  );
  const task = details.data?.task;
  const progress = useResource(id, () => read("GET /api/v1/tasks/{task_id}/progress", { path }), {
    channel,
    followsProgress: true,
    pollSeconds: task && isFinished(task.status) ? 30 : 2,
  });
  const subtitle = task && (
    <>
      <TaskBadge status={task.status} waiting={progress.data?.waiting} />
      <span>
        {task.task_type} · created by {task.created_by}
        {task.team && ` for ${task.team}`} <Time value={task.created_at} />
        {task.assignee && ` · reassigned to ${task.assignee}`}
      </span>
      <code>{task.task_id}</code>
      <Tags tags={task.tags} />
      {task.parent_id && <Link to={taskPath(task.parent_id)}>Parent task</Link>}
      {may("analytics:read") && (
        <Link to={`/graph?query=dependencies&task_id=${encodeURIComponent(id)}`}>Show in graph</Link>
      )}
    </>
  );
  return (
    <Page
      title={task?.title ?? "Task"}
      subtitle={subtitle}
      actions={task && <Actions task={task} progress={progress.data} />}
    >
      <Loaded resource={details}>
        {({ task, executions }) => (
          <>
            <State task={task} progress={progress.data} />
            <ModelErrors task={task} />
            <Stats>
              <Stat
                label="Duration"
                value={duration(task.duration_seconds ?? progress.data?.elapsed_seconds)}
                note={predictedNote(task, ({ duration_seconds }) => duration(duration_seconds.p50))}
              />
              <Runner task={task} executions={executions} progress={progress.data} />
              <Quality task={task} executions={executions} progress={progress.data} />
              <Cost task={task} />
            </Stats>
            <ErrorBoundary>
              <StreamCard key={id} task={task} progress={progress.data} onChange={progress.reload} />
            </ErrorBoundary>
            {task.execution_metadata.children > 0 && <Children task={task} />}
            <Loaded resource={progress}>
              {(current) => (
                <>
                  {!isFinished(task.status) && <Jobs progress={current} />}
                  <Card title="Timeline" note={queueNote(task, current)}>
                    <ErrorBoundary>
                      <Timeline task={task} progress={current} executions={executions} />
                    </ErrorBoundary>
                  </Card>
                  {current.steps.length > 1 && <Plan steps={current.steps} />}
                </>
              )}
            </Loaded>
            <ErrorBoundary>
              <Results task={task} executions={executions} progress={progress.data} />
            </ErrorBoundary>
            {isFinished(task.status) && <Score task={task} />}
          </>
        )}
      </Loaded>
    </Page>
  );
}

/** Only the first run starts waiting at the task's creation. */
function queueNote({ created_at, started_at }: Task, progress: Progress): string | undefined {
  if (!started_at || progress.first_attempt > 1) return undefined;
  const seconds = (Date.parse(started_at) - Date.parse(created_at)) / 1000;
  return seconds < 1 ? undefined : `Started ${duration(seconds)} after its creation.`;
}

/** A task that only workers run is assigned to no node. */
function runsOnWorkers({ task, executions, progress }: Details & { progress?: Progress }): boolean {
  return !task.execution_metadata.node && (progress?.steps.some((step) => step.job) || executions.some(isOnWorker));
}

function Runner(details: Details & { progress?: Progress }): ReactElement {
  const { node, attempt, version } = details.task.execution_metadata;
  if (runsOnWorkers(details)) return <Stat label="Runs on" value="workers" note={version && `version ${version}`} />;
  return <Stat label="Node" value={node ?? none} note={`attempt ${attempt}`} />;
}

/** A worker that reports no quality gets the full score, which says nothing. */
function Quality(details: Details & { progress?: Progress }): ReactElement | null {
  const { task } = details;
  const isReported = runsOnWorkers(details);
  if (isReported && (task.status !== "completed" || task.quality_score === 1)) return null;
  const note = isReported ? "self-reported" : predictedNote(task, ({ quality_score }) => percent(quality_score, 0));
  return <Stat label="Quality score" value={percent(task.quality_score, 0)} note={note} />;
}

function Cost({ task: { execution_metadata: run } }: { task: Task }): ReactElement {
  const tokens = `${count(run.tokens.input + run.tokens.output)} tokens`;
  if (run.children === 0 && run.children_cost_usd === 0)
    return <Stat label="Model cost" value={dollars(run.cost_usd)} note={tokens} />;
  return (
    <Stat
      label="Model cost with children"
      value={dollars(costWithChildren(run))}
      note={`this task alone: ${dollars(run.cost_usd)}, ${tokens}`}
    />
  );
}

/** Priors are left to the Prediction tab, which labels them. */
function predictedNote({ prediction }: Task, text: (prediction: Prediction) => string): string | undefined {
  return prediction?.confidence ? `predicted ${text(prediction)}` : undefined;
}

function Actions({ task, progress }: { task: Task; progress?: Progress }): ReactElement {
  const mayFor = useTaskPermission();
  const path = { task_id: task.task_id };
  async function execute(idempotencyKey: string): Promise<string> {
    await api("POST /api/v1/tasks/{task_id}/execute", { path, idempotencyKey });
    return "The task will run.";
  }
  const mayExecute = mayFor("task:execute", task);
  const isFailedParent = task.status === "failed" && task.execution_metadata.children > 0;
  return (
    <>
      {mayExecute && takesPlainResume(task) && <ResumeButton className="primary" taskID={task.task_id} />}
      {mayExecute && takesPlainResume(task) && <ResumeWithBudgetButton task={task} />}
      {mayExecute && <TaskVersionButton task={task} />}
      {mayExecute && progress?.waiting?.reason === "held" && (
        <ActionButton className="primary" label="Start" onClick={execute} />
      )}
      {mayExecute && isFinished(task.status) && (
        <DialogButton label="Run again" title="Run this task again?" onConfirm={(_, key) => execute(key)}>
          <p>It runs again from the first step, and the new result replaces this one.</p>
          <RepeatedEffectsWarning />
        </DialogButton>
      )}
      {mayFor("task:delete", task) && isFinished(task.status) && (
        <DialogButton
          label="Delete"
          title="Delete this task?"
          confirmLabel="Delete task"
          isDestructive
          onConfirm={async () => {
            await api("DELETE /api/v1/tasks/{task_id}", { path });
            navigate("/tasks", { replace: true });
            return "The task is deleted.";
          }}
        >
          <p>Its results, findings, events and deliveries are deleted for good. Its audit records stay.</p>
        </DialogButton>
      )}
      {mayFor("task:cancel", task) && (!isFinished(task.status) || isFailedParent) && (
        <DialogButton
          label={isFailedParent ? "Cancel children" : "Cancel task"}
          title={isFailedParent ? "Cancel the unfinished children of this task?" : "Cancel this task?"}
          isDestructive
          onConfirm={async (values, idempotencyKey) => {
            await api("POST /api/v1/tasks/{task_id}/cancel", {
              path,
              idempotencyKey,
              body: { reason: values("reason") },
            });
            return "Cancellation requested.";
          }}
        >
          <Field label="Reason (optional)">
            <input name="reason" />
          </Field>
        </DialogButton>
      )}
    </>
  );
}

/** What the task is doing, what it waits for, or why it ended. */
function State({ task, progress }: { task: Task; progress?: Progress }): ReactElement | null {
  const failure = task.error_details;
  if (failure && isFinished(task.status)) {
    const isCancelled = task.status === "cancelled";
    return (
      <Notice tone={isCancelled ? "neutral" : "bad"}>
        <strong>{isCancelled ? `Cancelled by ${failure.subject}.` : "Failed."}</strong>{" "}
        {isCancelled ? failure.message : sentence(failureText(failure))}{" "}
        {!isCancelled && failure.subject && `(${failure.subject})`}
        {failure.reason === "diverged" && (
          <span className="block">
            Its checkpoints and messages are kept. Resume it on a version whose code matches them, or save it for a
            local replay with <code>amas task export {task.task_id}</code>.
          </span>
        )}
        {failure.reason === "outcome_unknown" && <UnknownOutcome taskID={task.task_id} />}
      </Notice>
    );
  }
  if (!progress || isFinished(task.status)) return null;
  const { waiting, current_step, estimated_remaining_seconds: remaining } = progress;
  return (
    <>
      {waiting && (
        <Notice tone={waiting.reason === "worker" ? "warning" : "info"}>
          <WaitingReason waiting={waiting} />
        </Notice>
      )}
      {progress.status === "executing" && (
        <div>
          <progress aria-label="Progress" max={100} value={progress.progress} />
          <p className="muted small">
            {progress.progress}%{current_step && ` · ${current_step}`}
            {remaining !== null && progress.topics.length === 0 && ` · about ${duration(remaining)} left`}
          </p>
        </div>
      )}
      <Approvals task={task} progress={progress} />
    </>
  );
}

function ModelErrors({ task }: { task: Task }): ReactElement | null {
  const affected = Object.entries(task.agent_results).filter(([, result]) => result.model_error);
  if (affected.length === 0) return null;
  return (
    <Notice>
      <strong>The configured model was not used.</strong> These results contain only tool evidence:{" "}
      {affected.map(([step, { model_error }]) => (
        <span key={step} className="block">
          <code>{step}</code> {model_error}
        </span>
      ))}
    </Notice>
  );
}

function Plan({ steps }: { steps: Progress["steps"] }): ReactElement {
  const nodes = steps.map(({ id, status, needs, checkpoints, job }) => ({
    id,
    label: id,
    detail: status === "pending" && checkpoints > 0 && !job ? "waiting" : words(status),
    tone: toneOf(status),
    from: needs,
  }));
  return (
    <Card title="Plan">
      <Graph title="Steps and their dependencies" nodes={nodes} />
    </Card>
  );
}

function Results(details: Details & { progress?: Progress }): ReactElement {
  const { task, progress } = details;
  const results = Object.entries(task.agent_results);
  const values = results.filter(([, result]) => result.data != null || result.data_file);
  const report = (
    <>
      {(task.output || values.length === 0) && (
        <Card title="Report">
          {task.output ? (
            <Markdown source={task.output} />
          ) : (
            <Empty>
              {isFinished(task.status) ? "This task has no report." : "The report appears here when the task finishes."}
            </Empty>
          )}
        </Card>
      )}
      {values.map(([step, result]) => (
        <WorkerResult key={step} taskID={task.task_id} step={step} result={result} />
      ))}
    </>
  );
  const { may } = useAccount();
  const deliveries = useResource(
    may("integration:read") ? task.task_id : undefined,
    () => api("GET /api/v1/deliveries", { query: { task_id: task.task_id, limit: 1 } }),
    { pollSeconds: 5 },
  ).data?.total;
  const findings =
    new Set(results.flatMap(([, result]) => result.findings.map((finding) => finding.id))).size +
    sum(results, ([, result]) => result.omitted_findings);
  const artifacts = sum(results, ([, result]) => result.artifacts?.length);
  const isOnWorkers = runsOnWorkers(details);
  const isPredicted = !!task.prediction?.confidence || (!isOnWorkers && !!task.prediction);
  const tabs: Array<Tab | false> = [
    { id: "report", label: isOnWorkers && !task.output ? "Result" : "Report", content: report },
    (findings > 0 || !isOnWorkers) && {
      id: "findings",
      label: "Findings",
      count: findings,
      content: <Findings task={task} />,
    },
    artifacts > 0 && {
      id: "artifacts",
      label: "Charts and artifacts",
      count: artifacts,
      content: <Artifacts results={results} />,
    },
    isPredicted && { id: "prediction", label: "Prediction", content: <Predicted task={task} /> },
    { id: "input", label: "Input", content: <Input task={task} progress={progress} /> },
    { id: "events", label: "Events", content: <History id={task.task_id} /> },
    !!deliveries && {
      id: "deliveries",
      label: "Deliveries",
      count: deliveries,
      content: <Deliveries title="Deliveries" task={task.task_id} />,
    },
  ];
  return <Tabs label="Task details" tabs={tabs.filter((tab): tab is Tab => tab !== false)} />;
}

function Input({ task, progress }: { task: Task; progress?: Progress }): ReactElement {
  const links = (progress?.depends_on ?? []).map((id) => (
    <Link key={id} className="block" to={taskPath(id)}>
      {id}
    </Link>
  ));
  return (
    <Card title="Input">
      <Facts
        items={{
          Description: task.description && <span className="lines">{task.description}</span>,
          Target: task.target && <code>{task.target}</code>,
          Parameters: Object.keys(task.parameters).length > 0 && (
            <>
              <CodeBlock label="parameters" text={exactText(task.parameters)} />
              <Files value={task.parameters} />
            </>
          ),
          Files: attachedFiles(task).length > 0 && <Files value={attachedFiles(task)} />,
          Agents: task.assigned_agents.join(", "),
          "Depends on": links.length > 0 && links,
          Priority: task.priority,
          "Concurrency key": progress?.concurrency_key && (
            <>
              <code>{progress.concurrency_key}</code> (limit {progress.concurrency_limit})
            </>
          ),
          Created: dateTime(task.created_at),
        }}
      />
    </Card>
  );
}
