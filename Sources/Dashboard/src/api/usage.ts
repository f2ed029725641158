import { dateFormat } from "../format";
import { api } from "./client";
import type { Options } from "./http";
import type { Schemas } from "./schema";
import { useAccount } from "./session";
import { type Resource, useResource } from "./useResource";

export const ranges = [
  { id: "1h", label: "1 hour", bucket: "minute", bucketSeconds: 60, buckets: 60 },
  { id: "24h", label: "24 hours", bucket: "hour", bucketSeconds: 3600, buckets: 24 },
  { id: "30d", label: "30 days", bucket: "day", bucketSeconds: 86_400, buckets: 30 },
] as const;

export const thirtyDays = ranges[2];

export type Range = (typeof ranges)[number];
export type UsageReport = Schemas["UsageReport"];
export type UsageQuery = NonNullable<Options<"GET /api/v1/usage">["query"]>;

/** The start of the range's first bucket. Its last bucket is the current one. */
export function rangeStart(range: Range): string {
  const size = range.bucketSeconds * 1000;
  return new Date((Math.floor(Date.now() / size) - range.buckets + 1) * size).toISOString();
}

export function bucketsOf(range: Range, from: string): { starts: number[]; labels: string[] } {
  const starts = Array.from(
    { length: range.buckets },
    (_, index) => Date.parse(from) + index * range.bucketSeconds * 1000,
  );
  // The server's days are UTC days.
  const style: Intl.DateTimeFormatOptions =
    range.bucket === "day" ? { month: "short", day: "numeric", timeZone: "UTC" } : { timeStyle: "short" };
  return { starts, labels: starts.map(dateFormat(style)) };
}

/** Every page takes its total spend from here, so that all pages agree. */
export function useUsage(range: Range, query: UsageQuery): Resource<UsageReport> {
  const { may } = useAccount();
  return useResource(
    may("analytics:read") ? JSON.stringify([range.id, query]) : undefined,
    () => api("GET /api/v1/usage", { query: { ...query, from: rangeStart(range) } }),
    { pollSeconds: 5 },
  );
}

/** Whose calls a report covers. It belongs beside the report's figures wherever others cover more or fewer. */
export function scopeNote(report: UsageReport | undefined): string {
  return report?.scope === "own" ? "only your and your teams' calls" : "all calls, also outside tasks";
}

/** Undefined without a report, and zero for a group without calls. */
export function amountOf(
  report: UsageReport | undefined,
  name: string,
  field: "calls" | "cost_usd",
): number | undefined {
  return report && (report.groups.find((group) => group[report.group_by] === name)?.[field] ?? 0);
}
