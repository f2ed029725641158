import { type ReactElement, type ReactNode, useState } from "react";
import type { Entry } from "../../../api/journal";
import { dateTime, duration } from "../../../format";
import { type Axis, interval } from "./axis";
import { type Description, levelTone, statusOf } from "./describe";

interface Props {
  entry: Entry;
  description: Description;
  /** Whether to name the step of an entry inside an attempt. The entries of parallel steps are interleaved. */
  showsStep: boolean;
  axis: Axis;
  /** The end of an entry that has not ended. */
  openEnd: number;
  /** Whether the row is open until the user closes it. */
  startsOpen: boolean;
  /** Called only while the row is open. */
  details: () => ReactNode;
}

const kindsInsideAttempts: Array<Entry["kind"]> = [
  "checkpoint",
  "model_call",
  "tool_call",
  "log",
  "wait",
  "child",
  "message",
  "stream",
];
const kindsWithoutDuration: Array<Entry["kind"]> = ["log", "resume", "move", "gap"];

export function Row({ entry, description, showsStep, axis, openEnd, startsOpen, details }: Props): ReactElement {
  const [choice, setChoice] = useState<boolean>();
  const isOpen = choice ?? startsOpen;
  const { start, end } = interval(entry, openEnd);
  const left = axis.position(start);
  const status = statusOf(entry);
  const isInside = kindsInsideAttempts.includes(entry.kind);
  const hasBar = !kindsWithoutDuration.includes(entry.kind);
  // Most entries inside an attempt complete, and a badge on each would hide the few that do not.
  const showsStatus = status && !(isInside && status.label === "completed");
  return (
    <li className={`entry ${entry.kind}`}>
      <details open={isOpen} onToggle={({ currentTarget }) => currentTarget.open !== isOpen && setChoice(!isOpen)}>
        <summary>
          <time className="muted small offset" dateTime={entry.started_at} title={dateTime(entry.started_at)}>
            +{duration((start - axis.start) / 1000)}
          </time>
          <span className={`what ${isInside ? "inside" : ""} ${hasBar ? "" : "wide"}`}>
            <span className="line">
              <span className="kind">
                {showsStep && isInside && `${entry.step} · `}
                {description.label}
              </span>{" "}
              <span className="title">{description.title}</span>
            </span>
            {description.note && (
              <span className={`line small ${entry.status === "failed" ? "error" : "muted"}`}>{description.note}</span>
            )}
          </span>
          {hasBar && (
            <span className="track">
              <span
                className={`bar ${entry.status ?? ""}`}
                style={{ left: `min(${100 * left}%, 100% - 3px)`, width: `${100 * (axis.position(end) - left)}%` }}
              />
            </span>
          )}
          <span className="outcome">
            {showsStatus && <span className={`badge ${status.tone}`}>{status.label}</span>}
            {entry.level && <span className={`badge ${levelTone(entry)}`}>{entry.level.toLowerCase()}</span>}
            <span className="muted small elapsed">{hasBar && duration((end - start) / 1000)}</span>
          </span>
        </summary>
        {isOpen && <div className="stack entry-details">{details()}</div>}
      </details>
    </li>
  );
}
