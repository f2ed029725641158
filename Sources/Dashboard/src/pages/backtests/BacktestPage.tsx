import { type ReactElement, type ReactNode, useEffect, useRef, useState } from "react";
import { api } from "../../api/client";
import { useResource } from "../../api/useResource";
import { DialogButton } from "../../components/Dialog";
import { Loaded } from "../../components/Feedback";
import { Card, Facts, Page, Stat, Stats } from "../../components/Layout";
import { type Column, Table } from "../../components/Table";
import { Badge, CodeBlock, Time } from "../../components/Values";
import { count, dollars, duration, none, plural, sum } from "../../format";
import { revealed } from "../../json";
import { Link, navigate, useLocation, withQuery } from "../../router";
import { Comparison } from "./Comparison";
import { type Backtest, differenceText, outcomes, type Run } from "./shared";

const measures = [
  { field: "cost_usd", label: "Cost", format: dollars },
  { field: "tokens", label: "Tokens", format: count },
  { field: "model_seconds", label: "Model time", format: duration },
] as const;

export function BacktestPage({ id }: { id: string }): ReactElement {
  const [hasEnded, setEnded] = useState(false);
  const resource = useResource(id, () => api("GET /api/v1/backtests/{backtest_id}", { path: { backtest_id: id } }), {
    pollSeconds: hasEnded ? 30 : 1,
  });
  const { data } = resource;
  useEffect(() => setEnded(data !== undefined && data.status !== "running"), [data]);
  const subtitle = data && (
    <>
      <Badge status={data.status} />
      <span>
        started by {data.created_by} <Time value={data.created_at} />
      </span>
      <code>{id}</code>
      <Link to={listPath(data)}>All backtests of this agent</Link>
    </>
  );
  return (
    <Page
      title={data ? `Backtest of ${data.agent}` : "Backtest"}
      subtitle={subtitle}
      actions={data && <Action key={data.status} backtest={data} />}
    >
      <Loaded resource={resource}>
        {(backtest) => (
          <>
            {backtest.status === "running" && (
              <progress aria-label="Progress" max={backtest.total} value={backtest.finished} />
            )}
            <Totals backtest={backtest} />
            <Noise backtest={backtest} />
            <Runs backtest={backtest} />
            <Card title="Under test">
              <Facts
                items={{
                  Agent: <Link to={`/agents/${encodeURIComponent(backtest.agent)}`}>{backtest.agent}</Link>,
                  Model: describe(backtest, "model", backtest.model),
                  Version: backtest.version,
                  Scorer: backtest.scorer,
                  Prompt: describe(
                    backtest,
                    "prompt",
                    backtest.prompt && <CodeBlock label="prompt" text={backtest.prompt} />,
                  ),
                }}
              />
            </Card>
          </>
        )}
      </Loaded>
    </Page>
  );
}

function describe({ version, overrides }: Backtest, name: string, value: ReactNode): ReactNode {
  return version && !overrides.includes(name) ? `That of version ${version}, or else the agent's` : value;
}

function Noise({ backtest }: { backtest: Backtest }): ReactElement | null {
  const { control } = backtest;
  if (!control) return null;
  const share = (counts: Pick<Backtest, "outcomes" | "total">, outcome: (typeof outcomes)[number]): string =>
    `${count(counts.outcomes[outcome])} of ${count(counts.total)}`;
  return (
    <Card
      title="Beside the unchanged agent"
      note="Its runs got new model responses, and show how much the model varies."
    >
      <Table
        label="Outcomes"
        rows={[...outcomes]}
        rowKey={(outcome) => outcome}
        empty=""
        columns={[
          { header: "Outcome", kind: "main", cell: (outcome) => <Badge status={outcome} /> },
          { header: "Change", kind: "number", cell: (outcome) => share(backtest, outcome) },
          { header: "Unchanged", kind: "number", cell: (outcome) => share(control, outcome) },
        ]}
      />
    </Card>
  );
}

function listPath({ agent }: Backtest): string {
  return `/backtests?agent=${encodeURIComponent(agent)}`;
}

function Action({ backtest }: { backtest: Backtest }): ReactElement {
  const path = { backtest_id: backtest.backtest_id };
  async function cancel(): Promise<string> {
    await api("POST /api/v1/backtests/{backtest_id}/cancel", { path });
    return "The backtest is cancelled.";
  }
  async function remove(): Promise<string> {
    await api("DELETE /api/v1/backtests/{backtest_id}", { path });
    navigate(listPath(backtest), { replace: true });
    return "The backtest is deleted.";
  }
  return backtest.status === "running" ? (
    <DialogButton label="Cancel backtest" title="Cancel this backtest?" isDestructive onConfirm={cancel}>
      <p>Its finished runs stay.</p>
    </DialogButton>
  ) : (
    <DialogButton label="Delete" title="Delete this backtest?" isDestructive onConfirm={remove}>
      <p>Its results are deleted for good. The recorded tasks stay.</p>
    </DialogButton>
  );
}

function changeText(before: number, after: number): string {
  if (before === 0 || before === after) return "";
  return ` (${after > before ? "+" : ""}${count(Math.round((after / before - 1) * 100))}%)`;
}

function scoreText(score: number | null): string {
  return score === null ? none : `${Number(score.toFixed(3))}`;
}

function Totals({
  backtest: { runs, scorer, finished, total, spent_usd, budget_usd },
}: {
  backtest: Backtest;
}): ReactElement {
  // The other runs stopped early, so their cost cannot be compared with that of the whole task.
  const returned = runs.filter(({ outcome }) => outcome && outcome !== "diverged" && outcome !== "failed");
  const scored = runs.filter(({ score }) => score !== null);
  return (
    <>
      <Stats>
        <Stat
          label="Runs"
          value={`${count(finished)} of ${count(total)}`}
          note={`spent ${dollars(spent_usd)} of ${dollars(budget_usd)}`}
        />
        {measures.map(({ field, label, format }) => {
          if (returned.length === 0) return <Stat key={field} label={label} value={none} />;
          const before = sum(returned, (run) => run.before?.[field]);
          const after = sum(returned, (run) => run.after?.[field]);
          return (
            <Stat
              key={field}
              label={label}
              value={format(after)}
              note={`from ${format(before)}${changeText(before, after)}`}
            />
          );
        })}
        {scorer && (
          <Stat
            label="Mean score"
            value={scoreText(scored.length ? sum(scored, (run) => run.score) / scored.length : null)}
            note={`of ${plural(scored.length, "scored run")}`}
          />
        )}
      </Stats>
      <p className="muted small">
        Cost, tokens and model time are the totals of the {plural(returned.length, "run")} that returned a result, as in
        production.
      </p>
    </>
  );
}

function Runs({ backtest }: { backtest: Backtest }): ReactElement {
  const { query } = useLocation();
  const wanted = outcomes.find((outcome) => outcome === query.get("outcome"));
  const rows = backtest.runs.filter((run) => !wanted || run.outcome === wanted);
  const chosen = backtest.runs.find((run) => `${run.number}` === query.get("run"));
  const shown = chosen ?? rows.find((run) => run.first_difference);
  const comparison = useRef<HTMLDivElement>(null);
  const chosenNumber = chosen?.number;
  useEffect(() => {
    if (chosenNumber !== undefined) comparison.current?.focus();
  }, [chosenNumber]);
  return (
    <>
      <nav className="tabs" aria-label="Outcome">
        {[undefined, ...outcomes].map((outcome) => (
          <Link
            key={outcome ?? ""}
            to={withQuery({ outcome, run: "" })}
            aria-current={outcome === wanted ? "page" : undefined}
          >
            {outcome ?? "all"}{" "}
            <span className="count">{count(outcome ? backtest.outcomes[outcome] : backtest.total)}</span>
          </Link>
        ))}
      </nav>
      {shown && (
        <div ref={comparison} tabIndex={-1}>
          <Comparison backtestID={backtest.backtest_id} run={shown} />
        </div>
      )}
      <div className="card">
        <Table
          label="Runs"
          rows={rows}
          rowKey={(run) => run.number}
          empty="No run has this outcome."
          columns={[
            {
              header: "Run",
              kind: "main",
              cell: (run) => (
                <>
                  <Link className="strong" to={withQuery({ run: `${run.number}` })} aria-current={run === shown}>
                    Run {run.number}
                  </Link>
                  {run.subject && <span className="small clamp">{revealed(run.subject)}</span>}
                  <span className="muted small clamp">{differenceText(run) || run.task_id}</span>
                </>
              ),
            },
            { header: "Outcome", cell: (run) => <Badge status={run.outcome ?? "unfinished"} /> },
            ...measures.map(
              ({ field, label, format }): Column<Run> => ({
                header: label,
                kind: "number",
                cell: (run) => (run.outcome ? `${format(run.before?.[field])} → ${format(run.after?.[field])}` : none),
              }),
            ),
            !!backtest.scorer && { header: "Score", kind: "number", cell: (run) => scoreText(run.score) },
          ]}
        />
      </div>
    </>
  );
}
