import type { ReactElement } from "react";
import { bucketsOf, type Range, rangeStart, ranges, scopeNote, type UsageReport } from "../../api/usage";
import type { Resource } from "../../api/useResource";
import { Chart } from "../../components/Chart";
import { Empty, Loaded } from "../../components/Feedback";
import { Card } from "../../components/Layout";
import { dollars } from "../../format";
import { Link, withQuery } from "../../router";

export function RangeLinks({ range }: { range: Range }): ReactElement {
  return (
    <nav className="segments" aria-label="Time range">
      {ranges.map((one) => (
        <Link
          key={one.id}
          to={withQuery({ range: one.id, cursor: "" })}
          aria-current={one === range ? "page" : undefined}
        >
          {one.label}
        </Link>
      ))}
    </nav>
  );
}

/** `usage` is grouped by the range's bucket. */
export function SpendChart({ usage, range }: { usage: Resource<UsageReport>; range: Range }): ReactElement {
  const { starts, labels } = bucketsOf(range, rangeStart(range));
  const scope = usage.data?.scope === "own" ? `; ${scopeNote(usage.data)}` : "";
  return (
    <Card title="Spend" note={`Model cost per ${range.bucket}${scope}`}>
      <Loaded resource={usage}>
        {({ groups, totals }) => {
          if (totals.cost_usd === 0) return <Empty>No model cost in this time range.</Empty>;
          const costs = new Map(groups.map((group) => [Date.parse(group[range.bucket] ?? ""), group.cost_usd]));
          const values = starts.map((start) => costs.get(start) ?? null);
          return (
            <Chart
              title="spend"
              kind="bar"
              labels={labels}
              format={dollars}
              series={[{ name: "Cost", colour: "chart-3", values }]}
            />
          );
        }}
      </Loaded>
    </Card>
  );
}
