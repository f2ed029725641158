import { type ReactElement, useMemo, useState } from "react";
import { type Entry, type Journal, useJournal } from "../../../api/journal";
import { type Execution, isFinished, type Progress, type Task } from "../../../api/resources";
import { Empty, Loaded, Notice } from "../../../components/Feedback";
import { useNow } from "../../../components/Values";
import { count } from "../../../format";
import { DropMessageButton, ResumeFromButton } from "../Resume";
import { timeAxis } from "./axis";
import { describeEntry } from "./describe";
import { EntryDetails } from "./EntryDetails";
import { EntryFilter, filtered, initialFilter } from "./EntryFilter";
import { nextAttempts, timelineEntries } from "./entries";
import { Row } from "./Row";

interface Props {
  task: Task;
  progress?: Progress;
  executions?: Execution[];
}

/** A long timeline shows its first and its last rows. The user unfolds those between them in parts. */
const firstRows = 20;
const lastRows = 60;
const rowsPerUnfold = 200;
/** A timeline with fewer entries needs no filter. */
const filteredFromEntries = 8;

/** A task's journal on a time axis. Every row opens to its input, output and error. */
export function Timeline(props: Props): ReactElement {
  const resource = useJournal(props.task);
  return (
    <Loaded resource={resource}>
      {(journal) => (
        <>
          {journal.unreadCursor && (
            <Notice tone="info">
              This journal is long. Some checkpoints, calls and log lines after its start are not loaded.{" "}
              <button type="button" className="link" onClick={resource.readMore}>
                Load more
              </button>
            </Notice>
          )}
          <Entries {...props} journal={journal} />
        </>
      )}
    </Loaded>
  );
}

function Entries({ task, progress, executions = [], journal }: Props & { journal: Journal }): ReactElement {
  const now = useNow();
  const [filter, setFilter] = useState(() => initialFilter(task, journal));
  const [unfolded, setUnfolded] = useState({ first: firstRows, last: lastRows });
  const entries = useMemo(() => timelineEntries(journal.entries, progress), [journal, progress]);
  const matching = useMemo(() => filtered(entries, journal.messages, filter), [entries, journal, filter]);
  const next = useMemo(() => nextAttempts(entries), [entries]);
  const openEnd = isFinished(task.status) && task.completed_at ? Date.parse(task.completed_at) : now;
  const axis = useMemo(() => timeAxis(entries, openEnd), [entries, openEnd]);
  if (entries.length === 0) return <Empty>No step has started.</Empty>;

  const hasSeveralSteps = entries.some(({ step }) => step && step !== entries[0]?.step);
  const row = (entry: Entry): ReactElement => (
    <Row
      key={entry.id}
      entry={entry}
      description={describeEntry(entry, next.get(entry))}
      showsStep={hasSeveralSteps}
      axis={axis}
      openEnd={openEnd}
      startsOpen={task.status === "failed" && !!entry.traceback && !next.has(entry)}
      details={() => (
        <>
          <EntryDetails taskID={task.task_id} entry={entry} journal={journal} executions={executions} />
          {entry.kind === "message" && <DropMessageButton task={task} message={entry} />}
          {(entry.kind === "checkpoint" || entry.approval) && (
            <ResumeFromButton task={task} progress={progress} checkpoint={entry} />
          )}
        </>
      )}
    />
  );
  const folded = matching.slice(unfolded.first, -unfolded.last);
  const fold = (
    <li key="fold" className="row fold">
      <span className="muted small">{count(folded.length)} more entries</span>
      <button
        type="button"
        className="small"
        onClick={() => setUnfolded({ ...unfolded, first: unfolded.first + rowsPerUnfold })}
      >
        Show the next
      </button>
      <button
        type="button"
        className="small"
        onClick={() => setUnfolded({ ...unfolded, last: unfolded.last + rowsPerUnfold })}
      >
        Show the previous
      </button>
    </li>
  );
  // The last attempt of a step explains how it ended, so it is never folded away.
  const lastAttempts = folded.filter((entry) => entry.kind === "attempt" && !next.has(entry));
  const rows = folded.length
    ? [...matching.slice(0, unfolded.first), ...lastAttempts]
        .map(row)
        .concat(fold, matching.slice(-unfolded.last).map(row))
    : matching.map(row);
  const notes = [
    axis.hasShortenedWaits && "Waits are drawn shorter than they were.",
    !journal.showsContent && "Values, prompts and log messages need the right to control or approve this task.",
    !journal.isComplete &&
      "Entries may be missing, because PostgreSQL is unavailable or not configured, or has lost data.",
  ].filter(Boolean);
  return (
    <>
      {(entries.length >= filteredFromEntries || matching.length < entries.length) && (
        <EntryFilter entries={entries} filter={filter} onChange={setFilter} />
      )}
      {rows.length ? <ol className="timeline">{rows}</ol> : <Empty>No entry matches.</Empty>}
      {notes.length > 0 && <p className="muted small">{notes.join(" ")}</p>}
    </>
  );
}
