import type { ReactElement } from "react";
import { type Execution, isFinished, isOnWorker, type Progress, type Task } from "../../api/resources";
import { Empty } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { Badge, useNow } from "../../components/Values";
import { duration, sentence } from "../../format";

/** One bar: an attempt at a step, or a wait. Times are milliseconds since 1970. */
interface Span {
  key: string;
  label: string;
  start: number;
  /** Undefined while it lasts. */
  end?: number;
  execution?: Execution;
  note?: string;
}

function time(value: string | null): number | undefined {
  return value ? Date.parse(value) : undefined;
}

function note(execution: Execution, next: Execution | undefined): string | undefined {
  const { status, node, error_details: failure } = execution;
  const cause = failure?.message ? ` ${sentence(failure.message)}` : "";
  if (status !== "interrupted") return cause.trim() || undefined;
  if (!node) return `Interrupted.${cause}`;
  if (!next) return `Interrupted on ${node}.${cause}`;
  return `${next.node === node ? `Retried on ${node}` : `Reassigned from ${node} to ${next.node}`}.${cause}`;
}

function spans(task: Task, progress: Progress, executions: Execution[]): Span[] {
  const current = executions.filter((execution) => execution.attempt >= progress.first_attempt);
  const all: Span[] = [];
  for (const step of progress.steps) {
    const asked = time(step.approval?.asked_at ?? null);
    if (asked && step.approval) {
      const { decided_at, decided_by, state } = step.approval;
      all.push({
        key: `approval ${step.id}`,
        label: `Approval of ${step.id}`,
        start: asked,
        end: time(decided_at),
        note: decided_by ? sentence(`${state} by ${decided_by}`) : undefined,
      });
    }
    const attempts = current.filter((execution) => execution.step === step.id);
    for (const [index, execution] of attempts.entries()) {
      const start = time(execution.started_at);
      if (!start) continue;
      const next = attempts[index + 1];
      const end =
        execution.status === "running"
          ? undefined
          : (time(execution.completed_at) ?? time(next?.started_at ?? null) ?? start);
      all.push({
        key: `step ${step.id} ${execution.attempt}`,
        label: step.id,
        start,
        end,
        execution,
        note: note(execution, next),
      });
    }
  }
  all.sort((a, b) => a.start - b.start);
  // Only the first run starts waiting at the task's creation.
  const created = Date.parse(task.created_at);
  if (progress.first_attempt <= 1)
    all.unshift({ key: "queue", label: "In the queue", start: created, end: all[0]?.start });
  return all;
}

/** The attempts of the current run on a time axis, coloured by node. */
export function Waterfall({
  task,
  progress,
  executions,
}: {
  task: Task;
  progress: Progress;
  executions: Execution[];
}): ReactElement {
  const now = useNow();
  const all = spans(task, progress, executions);
  const openEnd = isFinished(task.status) ? (time(task.completed_at) ?? now) : now;
  const first = Math.min(...all.map((span) => span.start));
  const length = Math.max(1, ...all.map((span) => (span.end ?? openEnd) - first));
  const nodes = [...new Set(all.flatMap((span) => span.execution?.node ?? []))];
  return (
    <Card title="Timeline" note={progress.first_attempt > 1 && "The current run. Earlier runs are under Events."}>
      {all.length === 0 ? (
        <Empty>No step has started.</Empty>
      ) : (
        <ol className="waterfall">
          <li aria-hidden="true">
            <div />
            <div className="axis muted small">
              <span>0</span>
              <span>{duration(length / 2000)}</span>
              <span>{duration(length / 1000)}</span>
            </div>
          </li>
          {all.map(({ key, label, start, end = openEnd, execution, note }) => {
            const size = Math.max(0, end - start);
            const hasRun = execution?.node && execution.status !== "skipped";
            const isOfWorker = execution && isOnWorker(execution);
            const colour =
              hasRun && execution.node ? `node-${nodes.indexOf(execution.node) % 4}` : isOfWorker ? "worker" : "wait";
            return (
              <li key={key}>
                <div>
                  <span className={execution ? "strong" : "muted"}>{label}</span>
                  {isOfWorker && (
                    <span className="muted small block">
                      <span className="swatch worker" /> worker
                    </span>
                  )}
                  {hasRun && (
                    <span className="muted small block">
                      <span className={`swatch ${colour}`} /> {execution.node} · attempt {execution.attempt}
                    </span>
                  )}
                </div>
                <div>
                  <div className="track">
                    <span
                      className={`bar ${colour} ${execution?.status ?? ""}`}
                      style={{
                        left: `min(${(100 * (start - first)) / length}%, 100% - 3px)`,
                        width: `${(100 * size) / length}%`,
                      }}
                    />
                  </div>
                  {note && <span className="small clamp">{note}</span>}
                </div>
                <div className="row end">
                  {execution && <Badge status={execution.status} />}
                  <span className="muted small elapsed">{duration(size / 1000)}</span>
                </div>
              </li>
            );
          })}
        </ol>
      )}
    </Card>
  );
}
