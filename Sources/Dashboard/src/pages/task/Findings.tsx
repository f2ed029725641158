import type { ReactElement } from "react";
import type { AgentResult } from "../../api/resources";
import { Empty } from "../../components/Feedback";
import { Card, Facts } from "../../components/Layout";
import { Badge } from "../../components/Values";
import { plural, sum } from "../../format";

type Finding = AgentResult["findings"][number];

const severities: Array<Finding["severity"]> = ["critical", "high", "medium", "low", "info"];

function place({ path, line, pointer }: Finding["location"]): string {
  return pointer === undefined ? `${path}:${line}` : `${path}${pointer && `#${pointer}`}`;
}

export function Findings({ results }: { results: Array<[step: string, result: AgentResult]> }): ReactElement {
  // Agents that share a tool report the same finding.
  const byID = new Map<string, { finding: Finding; steps: string[] }>();
  for (const [step, result] of results) {
    for (const finding of result.findings)
      byID.set(finding.id, { finding, steps: [...(byID.get(finding.id)?.steps ?? []), step] });
  }
  const all = [...byID.values()];
  const omitted = sum(results, ([, result]) => result.omitted_findings);
  return (
    <Card title="Findings" note={omitted > 0 && `${plural(omitted, "less severe finding")} did not fit in the result.`}>
      {all.length === 0 && <Empty>No findings.</Empty>}
      {severities.map((severity) => {
        const group = all.filter(({ finding }) => finding.severity === severity);
        const total =
          group.length +
          sum(results, ([, { finding_counts, findings }]) =>
            Math.max(0, (finding_counts[severity] ?? 0) - findings.filter((one) => one.severity === severity).length),
          );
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
                </summary>
                <Facts
                  items={{
                    Problem: finding.description,
                    Evidence: finding.evidence && <pre>{finding.evidence}</pre>,
                    Remedy: finding.remediation,
                    Rule: [finding.rule, finding.cwe, `certainty: ${finding.certainty}`].filter(Boolean).join(" · "),
                    "Found by": results.length > 1 && steps.join(", "),
                  }}
                />
              </details>
            ))}
          </div>
        );
      })}
    </Card>
  );
}
