/** A worker's hold on one step, and the calls that it makes under it. */

import { setMaxListeners } from "node:events";
import { AccessDenied, APIError, Interrupted, NonRetryableError, Unavailable } from "../errors.ts";
import { type Json, stringify } from "../values/json.ts";
import { UPLOAD_HEADERS } from "./file-inputs.ts";
import { CALL_SECONDS, type Flusher, type Writer } from "./flusher.ts";
import type { Job } from "./protocol.ts";
import type { BodySource, CallOptions, Transport } from "./transport.ts";

/** For calls that may use the file store. */
const TRANSFER_SECONDS = 30;
const LARGE_BODY = 1 << 20;
const BODY_BYTES = 33 << 20;
/** How long a parent keeps its slot while the cluster has no room for its child. */
const REFUSED_CHILD_SECONDS = 5;
const REJECTED_STATUSES = [400, 404, 410, 413, 422];

/** The parent must give up its slot, which the steps that would free the room may need. */
export class NoRoomForChild extends Error {}

export class Lease implements Writer {
  job: Job;
  /** True once the task is cancelled, while its agent may still compensate. */
  isCancelling: boolean;
  /** The report that the next heartbeat carries. */
  progress?: { percent: number; message?: string };
  /** Runs the listeners of `signal` as the agent's code, so that their errors are attributed to it. */
  aroundAbort = (abort: () => void): void => abort();
  readonly transport: Transport;
  readonly #flusher: Flusher;
  readonly #controller = new AbortController();
  readonly #claimedAt = performance.now();

  constructor(job: Job, transport: Transport, flusher: Flusher) {
    this.job = job;
    this.isCancelling = job.cancelling ?? false;
    this.transport = transport;
    this.#flusher = flusher;
    setMaxListeners(0, this.signal);
  }

  /** Aborts when the lease ends. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** The seconds since the claim, in which the protocol expresses times. */
  get elapsed(): number {
    return Math.round((performance.now() - this.#claimedAt) * 1_000) / 1_000_000;
  }

  end(reason: string): void {
    if (!this.signal.aborted) this.aroundAbort(() => this.#controller.abort(new Interrupted(reason)));
  }

  redact(text: string): string {
    return this.transport.redact(text.replaceAll(this.job.lease, "[lease]"));
  }

  /** The cluster applies writes in the order of these calls. `subject` names the content in errors. */
  async write(call: string, fields: object, subject: string): Promise<Json> {
    this.signal.throwIfAborted();
    const body = stringify(call === "emit" ? fields : { lease: this.job.lease, ...fields }, subject);
    if (body.length > LARGE_BODY && Buffer.byteLength(body) > BODY_BYTES) {
      throw new NonRetryableError(`${subject} has more than 32 MiB of JSON; store it elsewhere and pass a reference`);
    }
    const response = await this.#flusher.write(this, call, body).catch((error) => this.#throw(error, subject));
    if (response?.cancelling) this.isCancelling = true;
    return response;
  }

  /** Makes a call that needs no order, and repeats it until the cluster responds or the lease ends. */
  read(call: string, fields: object, options: CallOptions = {}): Promise<Json> {
    return this.transport
      .call("POST", `/work/${call}`, { ...this.#optionsFor(fields), ...options })
      .catch((error) => this.#throw(error, `the call ${call}`));
  }

  download(call: string, fields: object, subject = `the call ${call}`): Promise<Response> {
    return this.transport
      .stream("POST", `/work/${call}`, this.#optionsFor(fields))
      .catch((error) => this.#throw(error, subject));
  }

  /** Like `read`, for a call whose body is bytes. */
  upload(call: string, body: Uint8Array, subject: string): Promise<Json> {
    const headers = { ...UPLOAD_HEADERS, "x-amas-lease": this.job.lease };
    return this.transport
      .call("POST", `/work/${call}`, { ...this.#optionsFor({}), body, headers })
      .catch((error) => this.#throw(error, subject));
  }

  /** Like `upload`, without the bytes in memory. */
  async uploadStream(call: string, source: BodySource, subject: string): Promise<Json> {
    const headers = { ...UPLOAD_HEADERS, "x-amas-lease": this.job.lease };
    const response = await this.transport
      .stream("POST", `/work/${call}`, { ...this.#optionsFor({}), body: undefined, source, headers })
      .catch((error) => this.#throw(error, subject));
    return response.json();
  }

  async sendAlone(call: string, body: string): Promise<Json> {
    const refusedAt = call === "spawn" ? this.elapsed + REFUSED_CHILD_SECONDS : Number.POSITIVE_INFINITY;
    const retry = (failure: Error): boolean =>
      this.elapsed < refusedAt || !(failure instanceof APIError && failure.code === "overloaded");
    const timeoutSeconds = call === "join" || body.length > LARGE_BODY ? TRANSFER_SECONDS : CALL_SECONDS;
    try {
      return await this.transport.call("POST", `/work/${call}`, { body, timeoutSeconds, retry, signal: this.signal });
    } catch (error) {
      throw error instanceof Unavailable && call === "spawn" ? new NoRoomForChild(error.message) : error;
    }
  }

  #optionsFor(fields: object): CallOptions {
    const body = stringify({ lease: this.job.lease, ...fields });
    return { body, timeoutSeconds: TRANSFER_SECONDS, retry: () => true, signal: this.signal };
  }

  #throw(error: unknown, subject: string): never {
    if (!(error instanceof APIError)) throw error;
    if (REJECTED_STATUSES.includes(error.status)) {
      throw new NonRetryableError(`${subject} was rejected: ${error.message}`);
    }
    if (error.code === "stale_lease" || error instanceof AccessDenied) this.end(error.message);
    throw this.signal.reason ?? error;
  }
}
