/** Turns the ending of an attempt into the fields of the protocol's `complete`. */

import { inspect } from "node:util";
import { Cancelled, Diverged, NonRetryableError, OutcomeUnknown, Rejected, RetryLater } from "../errors.ts";
import type { Attempt, Ending } from "../replay/attempt.ts";
import { brand } from "../values/brands.ts";
import { causesOf, isError, leavesOf } from "../values/stored-errors.ts";
import { clean } from "../values/text.ts";

const MESSAGE_BYTES = 4_000;
const TRACEBACK_BYTES = 16_000;
const MOST_FORGOTTEN = 1_000;
const MOST_NAMED = 5;
const LONGEST_DELAY_SECONDS = 86_400;

/** What a `Result` adds to its value. */
export interface Report {
  /** A short description of the result. */
  summary?: string;
  /** A report in Markdown. */
  output?: string;
  /** The agent's own rating, from 0 to 1. The default is 1. */
  quality?: number;
}

/** Return it in place of a plain value to add a report. */
export class Result<Data = unknown> {
  /** The value, which becomes the task's `data`. */
  readonly data: Data;
  /** What it adds to the value. */
  readonly report: Report;

  /**
   * Creates a result.
   * @param data The agent's value.
   * @param report Its summary, Markdown report and quality.
   */
  constructor(data: Data, report: Report = {}) {
    this.data = data;
    this.report = report;
  }
}

brand({ Result });

/** `conversation` is the change of a turn that has a result. */
export function completionOf(attempt: Attempt, ending: Ending, conversation: object | undefined): object {
  switch (ending.kind) {
    case "result": {
      const { data, report } = ending.value instanceof Result ? ending.value : new Result(ending.value);
      const replay = attempt.backtest && { ...attempt.backtest.report(true), outcome: "matches" };
      return { ...report, result: data ?? null, conversation, replay };
    }
    case "failure":
      return attempt.lease.job.dry_replay ? failedReplay(attempt, ending.error) : failure(attempt, ending.error);
    case "suspension":
      return { wait: ending.waits };
    case "release":
      return { release: true };
    case "end of dry replay":
      return matchingReplay(attempt);
  }
}

/** Only the stacks: the properties of an HTTP client's error often have its credentials. */
export function tracebackOf(attempt: Attempt, error: unknown): string {
  const stacks = causesOf(error).map((cause) => (isError(cause) && cause.stack) || messageOf(attempt, cause));
  const lines = stacks.join("\nCaused by: ").split("\n");
  const isOwnFrame = (line: string): boolean =>
    /^\s+at /.test(line) && (line.includes("/node_modules/amas/") || line.includes("node:internal/"));
  return clean(attempt.lease.redact(lines.filter((line) => !isOwnFrame(line)).join("\n")), TRACEBACK_BYTES);
}

function failure(attempt: Attempt, error: unknown): object {
  const decisive = decisiveOf(error);
  const seconds = decisive instanceof RetryLater ? Number.parseFloat(String(decisive.seconds)) : Number.NaN;
  return {
    error: {
      message: messageOf(attempt, decisive),
      retry: !(decisive instanceof NonRetryableError || decisive instanceof Cancelled),
      retry_after_seconds: Number.isNaN(seconds) ? undefined : Math.min(Math.max(seconds, 0), LONGEST_DELAY_SECONDS),
      traceback: tracebackOf(attempt, error),
      diverged: error instanceof Diverged,
      rejected: (decisive instanceof Rejected && attempt.lease.job.features?.includes("chats")) || undefined,
      outcome_unknown:
        decisive instanceof OutcomeUnknown && attempt.caught.has(decisive) ? decisive.checkpoint : undefined,
      forget: attempt.top && attempt.caught.take(attempt.top.root, error).slice(0, MOST_FORGOTTEN),
    },
  };
}

function failedReplay(attempt: Attempt, error: unknown): object {
  if (decisiveOf(error) instanceof Cancelled && !attempt.backtest) return matchingReplay(attempt);
  const outcome = error instanceof Diverged ? "diverged" : "failed";
  return { replay: { ...attempt.backtest?.report(false), outcome, message: messageOf(attempt, error) } };
}

function matchingReplay({ top, history, calls }: Attempt): object {
  const count = top?.order.path.required.size ?? 0;
  const passed = [...(top?.order.path.passedOver ?? [])];
  const unchecked = [...calls].filter(({ name }) => history.callsOf(`${name}/`).length > 0);
  let message = `The replay reached ${count - passed.length} of ${count} stored checkpoints, waits and approvals.`;
  if (passed.length > 0) {
    message += ` It did not reach ${listOf(passed)}; later code that does their work in other calls would repeat it.`;
  }
  if (unchecked.length > 0) message += ` The calls inside the unfinished ${listOf(unchecked)} were not checked.`;
  return { replay: { outcome: "matches", message } };
}

function listOf(checkpoints: { name: string }[]): string {
  const names = checkpoints.slice(0, MOST_NAMED).map(({ name }) => `"${name}"`);
  return names.join(", ") + (checkpoints.length > MOST_NAMED ? " and more" : "");
}

/** Libraries throw an error of their own for that of a callback, and `Promise.any` one for several. */
export function decisiveOf(error: unknown): unknown {
  const leaves = leavesOf(error);
  return leaves.find((leaf) => leaf instanceof OutcomeUnknown) ?? leaves.find(isOwnError) ?? error;
}

function isOwnError(error: unknown): boolean {
  return error instanceof NonRetryableError || error instanceof RetryLater || error instanceof Cancelled;
}

function messageOf(attempt: Attempt, error: unknown): string {
  let message = typeof error === "string" ? error : undefined;
  if (isError(error)) {
    const name = error.name === "Error" ? error.constructor.name : error.name;
    message = isOwnError(error) && error.message ? error.message : `${name}: ${error.message}`;
  }
  return clean(attempt.lease.redact(message || inspect(error, { depth: 0 })), MESSAGE_BYTES);
}
