import { type ReactElement, useState } from "react";
import { api } from "../../api/client";
import type { AgentResult, Task } from "../../api/resources";
import type { Schemas } from "../../api/schema";
import { ActionButton } from "../../components/Dialog";
import { Empty, Notice } from "../../components/Feedback";
import { Card, Facts } from "../../components/Layout";
import { Badge } from "../../components/Values";
import { download } from "../../download";
import { plural, sum } from "../../format";

type Finding = AgentResult["findings"][number];

const severities: Array<Finding["severity"]> = ["critical", "high", "medium", "low", "info"];

function place({ path, line, pointer }: Finding["location"]): string {
  return pointer === undefined ? `${path}:${line}` : `${path}${pointer && `#${pointer}`}`;
}

const pageSize = 500;
const modelRule = "model.review";

export function Findings({ task }: { task: Task }): ReactElement {
  const results = Object.entries(task.agent_results);
  const path = { task_id: task.task_id };
  // Pages of the full list, which starts with the findings that the results carry.
  const [loaded, setLoaded] = useState<{ attempt: number; pages: Array<Schemas["FindingList"]> }>();
  const { attempt } = task.execution_metadata;
  const pages = loaded?.attempt === attempt ? loaded.pages : [];
  const last = pages[pages.length - 1];
  // Agents that share a tool report the same finding.
  const byID = new Map<string, { finding: Finding; steps: string[] }>();
  for (const [step, result] of results) {
    for (const finding of result.findings)
      byID.set(finding.id, { finding, steps: [...(byID.get(finding.id)?.steps ?? []), step] });
  }
  const carried = [...byID.values()];
  for (const finding of pages.flatMap((page) => page.findings))
    if (!byID.has(finding.id)) byID.set(finding.id, { finding, steps: [finding.step] });
  const all = [...byID.values()];
  const hasMore = last ? last.next_cursor !== null : results.some(([, result]) => result.omitted_findings > 0);

  async function loadMore(): Promise<undefined> {
    const query = { limit: pageSize, cursor: last?.next_cursor ?? undefined };
    setLoaded({ attempt, pages: [...pages, await api("GET /api/v1/tasks/{task_id}/findings", { path, query })] });
    return undefined;
  }
  async function saveSARIF(): Promise<undefined> {
    const log = await api("GET /api/v1/tasks/{task_id}/sarif", { path });
    download({ name: `${task.task_id}.sarif`, content: JSON.stringify(log) });
    return undefined;
  }

  const hidden = [
    [sum(results, ([, result]) => result.suppressed_findings), "suppressed"] as const,
    [sum(results, ([, result]) => result.baseline_findings), "in the baseline"] as const,
  ].flatMap(([number, reason]) => (number > 0 ? `${plural(number, "finding")} ${reason}.` : []));
  const unchecked = results.flatMap(([, { coverage }]) => coverage?.checks_not_run ?? []);
  return (
    <Card
      title="Findings"
      note={hidden.join(" ")}
      actions={results.length > 0 && <ActionButton className="small" label="Download SARIF" onClick={saveSARIF} />}
    >
      {results.some(([, { coverage }]) => coverage?.partial) && (
        <Notice>This result is partial; the report lists what was skipped. {[...new Set(unchecked)].join(" ")}</Notice>
      )}
      {all.length === 0 && <Empty>No findings.</Empty>}
      {severities.map((severity) => {
        const group = all.filter(({ finding }) => finding.severity === severity);
        const counted =
          carried.filter(({ finding }) => finding.severity === severity).length +
          sum(results, ([, { finding_counts, findings }]) =>
            Math.max(
              0,
              (finding_counts[severity] ?? 0) -
                findings.filter((one) => one.severity === severity && one.rule !== modelRule).length,
            ),
          );
        const total = last?.complete && !hasMore ? group.length : counted;
        if (total === 0) return null;
        return (
          <div key={severity}>
            <h3 className="row">
              <Badge status={severity} /> {group.length < total && `${group.length} of `}
              {plural(total, "finding")}
            </h3>
            {group.map(({ steps, finding }) => (
              <details key={finding.id} className="finding" open={finding === group[0]?.finding}>
                <summary>
                  <span className="strong">{finding.title}</span> <code>{place(finding.location)}</code>
                  {finding.rule === modelRule && <span className="muted"> · from the model</span>}
                  {finding.doubt && <span className="muted"> · doubtful</span>}
                </summary>
                <Facts
                  items={{
                    Problem: finding.description,
                    Evidence: finding.evidence && <pre>{finding.evidence}</pre>,
                    "The model's doubt": finding.doubt,
                    Remedy: finding.remediation,
                    Rule: [finding.rule, finding.cwe, `certainty: ${finding.certainty}`].filter(Boolean).join(" · "),
                    "Kind of file": finding.role !== "product" && finding.role,
                    Fingerprint: finding.fingerprint && <code>{finding.fingerprint}</code>,
                    "Found by": results.length > 1 && steps.join(", "),
                  }}
                />
              </details>
            ))}
          </div>
        );
      })}
      {last && !last.complete && <Notice>The full list has expired or could not be stored.</Notice>}
      {hasMore && (
        <div>
          <ActionButton label="Show more findings" onClick={loadMore} />
        </div>
      )}
    </Card>
  );
}
