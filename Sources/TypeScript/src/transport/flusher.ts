/** Commits the writes of all leases in shared requests, and those of each lease in order. */

import { apiError } from "../errors.ts";
import type { Json } from "../values/json.ts";
import type { Job } from "./protocol.ts";
import type { Transport } from "./transport.ts";

/** A little longer than the load balancer's timeout, so that it tries another node first. */
export const CALL_SECONDS = 4;
const SECONDS_PER_OPERATION = 0.05;
/** A longer body is sent alone, so that it delays no other lease. */
const LONGEST_BODY = 32 << 10;
const FLUSH_LENGTH = 256 << 10;
const FLUSH_OPERATIONS = 128;
const CROWDED_OPERATIONS = 4;
/** A flush has no such operations. */
const SEPARATE_CALLS = ["join", "new_messages"];
const SKIPPED = 424;
const REPEATED_STATUSES = [408, SKIPPED, 429, 502, 503, 504];

export interface Writer {
  /** Sends one call by itself, and repeats it while that can help. */
  sendAlone(call: string, body: string): Promise<Json>;
}

/** Lets a flush also ask for steps. */
export interface Claimant {
  /** Returns the body of a claim, which `endClaim` must follow. */
  beginClaim(freedSlots: number): string | undefined;
  endClaim(jobs: Job[]): void;
}

interface Operation {
  writer: Writer;
  call: string;
  body: string;
  isAlone: boolean;
  resolve(response: Json): void;
  reject(error: unknown): void;
}

export class Flusher {
  claimant?: Claimant;
  readonly #transport: Transport;
  /** An operation stays in its queue until it has a response. */
  readonly #queues = new Map<Writer, Operation[]>();
  readonly #sendingAlone = new Set<Writer>();
  #isFlushing = false;
  #lastCount = 0;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Whether flushes follow each other closely, so that a claim can wait for the next one. */
  get isCrowded(): boolean {
    return this.#isFlushing && this.#lastCount >= CROWDED_OPERATIONS;
  }

  write(writer: Writer, call: string, body: string): Promise<Json> {
    return new Promise((resolve, reject) => {
      const queue = this.#queues.get(writer) ?? [];
      const isAlone = SEPARATE_CALLS.includes(call) || body.length > LONGEST_BODY;
      queue.push({ writer, call, body, isAlone, resolve, reject });
      this.#queues.set(writer, queue);
      void this.#flushAll();
    });
  }

  /** Rejects the writer's queue. The next flush is formed in a later turn of the event loop than a response. */
  rejectAll(writer: Writer, error: unknown): void {
    for (const removed of this.#remove(writer, Number.POSITIVE_INFINITY)) removed.reject(error);
  }

  async #flushAll(): Promise<void> {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    do {
      // Agents get their results in the first turn of the event loop, and their next writes can then go along.
      await new Promise(setImmediate);
      await new Promise(setImmediate);
      const batch = this.#nextBatch();
      this.#lastCount = batch.length;
      if (batch.length > 0) await this.#flush(batch);
    } while (this.#lastCount > 0);
    this.#isFlushing = false;
  }

  #nextBatch(): Operation[] {
    const batch: Operation[] = [];
    let length = 0;
    for (const [writer, queue] of this.#queues) {
      if (queue[0]?.isAlone && !this.#sendingAlone.has(writer)) void this.#sendAlone(queue[0]);
      for (const operation of queue) {
        if (operation.isAlone || batch.length === FLUSH_OPERATIONS || length > FLUSH_LENGTH) break;
        batch.push(operation);
        length += operation.body.length;
      }
    }
    return batch;
  }

  async #flush(batch: Operation[]): Promise<void> {
    const claim = this.claimant?.beginClaim(batch.filter(({ call }) => call === "complete").length);
    const operations = batch.map(({ call, body }) => `{"${call}":${body}}`).join(",");
    const body = `{"operations":[${operations}]${claim ? `,"claim":${claim}` : ""}}`;
    const timeoutSeconds = CALL_SECONDS + batch.length * SECONDS_PER_OPERATION;
    // After a failure each lease repeats its first call alone, with its own error and its own retries.
    const response = await this.#transport.call("POST", "/work/flush", { body, timeoutSeconds }).catch(() => null);
    for (const [index, operation] of batch.entries()) {
      if (this.#queues.get(operation.writer)?.[0] !== operation) continue;
      const result = response?.results?.[index];
      if (!result || REPEATED_STATUSES.includes(result.status)) operation.isAlone = result?.status !== SKIPPED;
      else if (result.status < 300) this.#resolve(operation, result.body);
      else this.#reject(operation, apiError(result.status, result.body));
    }
    if (claim) this.claimant?.endClaim(response?.claim?.body?.jobs ?? []);
  }

  async #sendAlone(operation: Operation): Promise<void> {
    this.#sendingAlone.add(operation.writer);
    try {
      this.#resolve(operation, await operation.writer.sendAlone(operation.call, operation.body));
    } catch (error) {
      this.#reject(operation, error);
    }
    this.#sendingAlone.delete(operation.writer);
    void this.#flushAll();
  }

  #resolve(operation: Operation, response: Json): void {
    this.#remove(operation.writer, 1);
    operation.resolve(response);
  }

  /** A checkpoint must not be stored without the items before it. */
  #reject(operation: Operation, error: unknown): void {
    this.#remove(operation.writer, 1);
    operation.reject(error);
    if (operation.call === "emit") this.rejectAll(operation.writer, error);
  }

  /** The rest of the queue moves behind the others, so that leases take turns. */
  #remove(writer: Writer, count: number): Operation[] {
    const queue = this.#queues.get(writer) ?? [];
    const removed = queue.splice(0, count);
    this.#queues.delete(writer);
    if (queue.length > 0) this.#queues.set(writer, queue);
    return removed;
  }
}
