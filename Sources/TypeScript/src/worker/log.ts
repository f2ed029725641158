/** Sends an agent's log lines to the journal. */

import { setTimeout as sleep } from "node:timers/promises";
import { CALL_SECONDS } from "../transport/flusher.ts";
import type { Lease } from "../transport/lease.ts";
import { clean } from "../values/text.ts";

export type LogLevel = "debug" | "info" | "warn" | "error";
/** Gets a worker's log lines. `console` is one. */
export type Logger = Record<LogLevel, (message: string) => void>;

const INTERVAL_MILLISECONDS = 250;
/** How long the completion waits for the lines that do not fit into it. */
const FINISH_SECONDS = 5;
const MESSAGE_BYTES = 16 << 10;
const MOST_LINES = 100_000;
const LINE_OVERHEAD = 128;
const REQUEST_LENGTH = 96 << 10;
const BACKLOG_LENGTH = 4_000_000;

interface Line {
  number: number;
  at: number;
  level: string;
  checkpoint: string | undefined;
  message: string;
  dropped?: number;
}

function printLine(message: string): void {
  console.error("%s %s", new Date().toTimeString().slice(0, 8), message);
}

export const standardError: Logger = { debug: () => {}, info: printLine, warn: printLine, error: printLine };

export class JournalLog {
  readonly #lease: Lease;
  /** The unsent lines, as the requests that will carry them. */
  readonly #batches: { lines: Line[]; length: number }[] = [];
  #count = 0;
  #isSending = false;

  constructor(lease: Lease) {
    this.#lease = lease;
  }

  add(level: LogLevel, checkpoint: string | undefined, text: string): void {
    if (this.#count === MOST_LINES) return;
    if (this.#batches.length > BACKLOG_LENGTH / REQUEST_LENGTH) this.#dropOldest();
    let batch = this.#batches.at(-1);
    if (!batch || batch.length >= REQUEST_LENGTH) {
      batch = { lines: [], length: 0 };
      this.#batches.push(batch);
    }
    const message = clean(text, MESSAGE_BYTES);
    batch.lines.push({
      number: ++this.#count,
      at: this.#lease.elapsed,
      level: level === "warn" ? "WARNING" : level.toUpperCase(),
      checkpoint,
      message,
    });
    batch.length += message.length + LINE_OVERHEAD;
    if (!this.#isSending) void this.#sendAll();
  }

  /** Returns the last lines, for the completion. The cluster stores a repeated line once. */
  async finish(): Promise<Line[] | undefined> {
    const end = this.#lease.elapsed + FINISH_SECONDS;
    while (this.#batches.length > 1 && this.#lease.elapsed < end) await sleep(10);
    return this.#batches.at(-1)?.lines;
  }

  /** The first batch may be in flight, so the second one goes. */
  #dropOldest(): void {
    const lines = this.#batches.splice(1, 1)[0]?.lines ?? [];
    const next = this.#batches[1]?.lines[0];
    if (next) next.dropped = lines.length + (lines[0]?.dropped ?? 0);
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    for (let batch = this.#batches[0]; batch; batch = this.#batches[0]) {
      if (this.#batches.length === 1) await sleep(INTERVAL_MILLISECONDS, undefined, { ref: false });
      // No further line may join it.
      batch.length = REQUEST_LENGTH;
      await this.#lease.read("log", { lines: batch.lines }, { timeoutSeconds: CALL_SECONDS }).catch(() => {});
      this.#batches.shift();
    }
    this.#isSending = false;
  }
}
