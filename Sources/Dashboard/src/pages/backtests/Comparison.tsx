import type { ReactElement } from "react";
import { api } from "../../api/client";
import { useResource } from "../../api/useResource";
import { Empty, Loaded, Notice, toneOf } from "../../components/Feedback";
import { Files } from "../../components/Files";
import { Card } from "../../components/Layout";
import { revealed } from "../../json";
import { Link, taskPath } from "../../router";
import { differenceText, outcomeMeanings, type Run } from "./shared";

/** The old and the new values of one run, from its first difference. */
export function Comparison({ backtestID, run }: { backtestID: string; run: Run }): ReactElement {
  const { number, outcome, task_id, score_task_id } = run;
  const comparison = useResource(outcome ? `${backtestID} ${number}` : undefined, () =>
    api("GET /api/v1/backtests/{backtest_id}/runs/{number}", {
      path: { backtest_id: backtestID, number: `${number}` },
    }),
  );
  return (
    <Card
      title={`Run ${number}`}
      note={outcome && outcomeMeanings[outcome]}
      actions={
        <>
          <Link to={taskPath(task_id)}>Recorded task</Link>
          {score_task_id && <Link to={taskPath(score_task_id)}>Scorer's task</Link>}
        </>
      }
    >
      {outcome ? (
        <Loaded resource={comparison}>
          {(data) => (
            <>
              {data.subject && <blockquote>{revealed(data.subject)}</blockquote>}
              <Files value={data.subject} />
              {data.first_difference && (
                <Notice tone={toneOf(outcome)}>
                  <strong>{outcome === "hidden" ? "Reason:" : "First difference:"}</strong> {differenceText(data)}
                </Notice>
              )}
              {data.rows
                .map((row, place) => ({ ...row, key: `${place} ${row.name}` }))
                .map(({ key, name, before, after }) => (
                  <div key={key} className="side-by-side">
                    <h3>{name}</h3>
                    <Side label="Before" tone="bad" text={before} other={after} />
                    <Side label="After" tone="good" text={after} other={before} />
                  </div>
                ))}
            </>
          )}
        </Loaded>
      ) : (
        <Empty>This run has not finished.</Empty>
      )}
    </Card>
  );
}

/** Splits a text into the words that the other one starts with, those that differ, and those that it ends with. */
function split(text: string, other: string): { start: string; changed: string; end: string } {
  const wordsOf = (whole: string): string[] => revealed(whole).match(/[\p{L}\p{M}\p{N}]+|./gsu) ?? [];
  const ours = wordsOf(text);
  const theirs = wordsOf(other);
  const shortest = Math.min(ours.length, theirs.length);
  let head = 0;
  while (head < shortest && ours[head] === theirs[head]) head += 1;
  let tail = 0;
  while (head + tail < shortest && ours.at(-1 - tail) === theirs.at(-1 - tail)) tail += 1;
  return {
    start: ours.slice(0, head).join(""),
    changed: ours.slice(head, ours.length - tail).join(""),
    end: ours.slice(ours.length - tail).join(""),
  };
}

interface SideProps {
  label: string;
  tone: "bad" | "good";
  text: string | null;
  other: string | null;
}

function Side({ label, tone, text, other }: SideProps): ReactElement {
  const { start, changed, end } = split(text ?? "", other ?? text ?? "");
  return (
    <figure>
      <figcaption className="muted small">{label}</figcaption>
      {text === null ? (
        <p className="muted">Not in this run.</p>
      ) : (
        <pre>
          {start}
          {changed && <mark className={tone}>{changed}</mark>}
          {end}
        </pre>
      )}
      <Files value={text} />
    </figure>
  );
}
