import type { Entry } from "../../../api/journal";
import type { Progress } from "../../../api/resources";

/** Before state machine version 12 the journal has no approvals, but the progress has the last one of each step. */
function missingApprovals(entries: Entry[], progress: Progress): Entry[] {
  const recorded = new Set(entries.filter(({ kind }) => kind === "approval").map(({ step }) => step));
  return progress.steps.flatMap(({ id, approval }): Entry[] => {
    if (!approval?.asked_at || recorded.has(id)) return [];
    const { request, state, subject, decided_by, reason, asked_at, decided_at } = approval;
    return [
      {
        id: `approval of ${id}`,
        kind: "approval",
        step: id,
        attempt: null,
        name: request,
        status: state,
        started_at: asked_at,
        ended_at: decided_at,
        duration_seconds: null,
        error: null,
        subject,
        decided_by,
        reason,
      },
    ];
  });
}

/** The rows of a task's timeline, in order. */
export function timelineEntries(entries: Entry[], progress: Progress | undefined): Entry[] {
  // A checkpoint that was only reserved is replaced by its outcome.
  const key = ({ step, name }: Entry): string => `${step} ${name}`;
  const finished = new Set(
    entries.filter(({ kind, status }) => kind === "checkpoint" && status !== "started").map(key),
  );
  const rows = entries.filter((entry) => entry.status !== "started" || !finished.has(key(entry)));
  const approvals = progress ? missingApprovals(entries, progress) : [];
  if (approvals.length === 0) return rows;
  return [...approvals, ...rows].sort((a, b) => Date.parse(a.started_at) - Date.parse(b.started_at));
}

/** For each attempt, the following attempt of the same step. */
export function nextAttempts(entries: Entry[]): Map<Entry, Entry> {
  const next = new Map<Entry, Entry>();
  const latest = new Map<string | null, Entry>();
  for (const entry of entries.filter(({ kind }) => kind === "attempt")) {
    const previous = latest.get(entry.step);
    if (previous) next.set(previous, entry);
    latest.set(entry.step, entry);
  }
  return next;
}
