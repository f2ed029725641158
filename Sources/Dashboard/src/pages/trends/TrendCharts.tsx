import type { ReactElement } from "react";
import type { Schemas } from "../../api/schema";
import { Chart } from "../../components/Chart";
import { Card } from "../../components/Layout";
import { dateFormat } from "../../format";
import { measuresOf, runs } from "./measures";

export type Trends = Schemas["AgentTrends"];

export const bucketMilliseconds = { minute: 60_000, hour: 3_600_000, day: 86_400_000 };
const shownSeries = 12;
// They repeat, because versions follow each other in time.
const colours = ["chart-1", "chart-2", "chart-3", "chart-4", "chart-other"];
const labelFormats: Record<Trends["bucket"], Intl.DateTimeFormatOptions> = {
  minute: { hour: "numeric", minute: "2-digit" },
  hour: { weekday: "short", hour: "numeric", minute: "2-digit" },
  day: { month: "short", day: "numeric", timeZone: "UTC" },
};

export function seriesName(key: string | null, { split }: Trends): string {
  return key ?? (split ? `no ${split}` : "all runs");
}

export function changeText({ kind, value, percent }: Trends["changes"][number]): string {
  if (value === null) return kind === "version" ? "any version" : `no ${kind}`;
  return `${kind} ${value}${percent < 100 ? ` at ${percent}%` : ""}`;
}

/** One chart for each measure, with the series that have run last. */
export function TrendCharts({ trends }: { trends: Trends }): ReactElement {
  const from = Date.parse(trends.from);
  const width = bucketMilliseconds[trends.bucket];
  const indexOf = (time: string): number => Math.floor((Date.parse(time) - from) / width);
  const format = dateFormat(labelFormats[trends.bucket]);
  const labels = Array.from({ length: indexOf(trends.to) }, (_, index) => format(from + index * width));
  const marks = trends.changes.map((change) => ({ index: indexOf(change.at), text: changeText(change) }));
  const all = trends.series.map(({ key, buckets }) => ({
    name: seriesName(key, trends),
    buckets: new Map(buckets.map((bucket) => [indexOf(bucket.start), bucket])),
  }));
  const newest = [...all]
    .sort((one, other) => Math.max(...one.buckets.keys()) - Math.max(...other.buckets.keys()))
    .slice(-shownSeries);
  const shown = all.filter((series) => newest.includes(series));
  const note = shown.length < all.length && `The newest ${shown.length} of ${all.length} ${trends.split}s.`;
  return (
    <div className="columns">
      {measuresOf(trends.totals).map((measure) => (
        <Card key={measure.title} title={measure.title} note={note}>
          <Chart
            title={measure.title}
            kind={measure === runs ? "bar" : "line"}
            isCount={measure === runs}
            labels={labels}
            marks={marks}
            format={measure.format}
            series={shown.map(({ name, buckets }, place) => ({
              name,
              colour: colours[place % colours.length] ?? "chart-other",
              values: labels.map((_, index) => {
                const bucket = buckets.get(index);
                return bucket ? measure.value(bucket) : null;
              }),
            }))}
          />
        </Card>
      ))}
    </div>
  );
}
