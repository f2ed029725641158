import type { Entry } from "../../../api/journal";

/** Maps the times of a journal to the width of the timeline. */
export interface Axis {
  /** Milliseconds since 1970. */
  start: number;
  /** From 0 to 1. */
  position: (time: number) => number;
  hasShortenedWaits: boolean;
}

interface Interval {
  start: number;
  end: number;
}

/** The longest that a wait is drawn, as a share of the time in which something ran. */
const longestWaitShare = 0.15;

/** @param openEnd the end of an entry that has not ended */
export function interval(entry: Entry, openEnd: number): Interval {
  const start = Date.parse(entry.started_at);
  return { start, end: Math.max(start, entry.ended_at ? Date.parse(entry.ended_at) : openEnd) };
}

/** The disjoint intervals in which something ran. Of what spans a wait, only the start and the end count. */
function busyIntervals(entries: Entry[], openEnd: number): Interval[] {
  const all = entries.flatMap((entry) => {
    const { start, end } = interval(entry, openEnd);
    if (!["approval", "wait", "message", "stream"].includes(entry.kind)) return [{ start, end }];
    return [start, end].map((time) => ({ start: time, end: time }));
  });
  const busy: Interval[] = [];
  for (const next of all.sort((a, b) => a.start - b.start)) {
    const last = busy.at(-1);
    if (last && next.start <= last.end) last.end = Math.max(last.end, next.end);
    else busy.push(next);
  }
  return busy;
}

/** Shortens long waits, so that an approval of hours leaves room for the seconds of work around it. */
export function timeAxis(entries: Entry[], openEnd: number): Axis {
  const busy = busyIntervals(entries, openEnd);
  const busyTime = busy.reduce((total, { start, end }) => total + end - start, 0);
  const longestWait = Math.max(1, busyTime * Math.min(longestWaitShare, 1 / busy.length));
  let length = 0;
  let hasShortenedWaits = false;
  const segments = busy.map(({ start, end }, index) => {
    const wait = start - (busy[index - 1]?.end ?? start);
    hasShortenedWaits ||= wait > longestWait;
    const offset = length + Math.min(wait, longestWait);
    length = offset + end - start;
    return { start, end, offset };
  });
  function position(time: number): number {
    const segment = segments.find(({ end }) => time <= end);
    return segment ? (segment.offset + Math.max(0, time - segment.start)) / Math.max(1, length) : 1;
  }
  return { start: busy[0]?.start ?? openEnd, position, hasShortenedWaits };
}
