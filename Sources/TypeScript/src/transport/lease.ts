/** A worker's hold on one step, and the calls that it makes under it. */

import { setMaxListeners } from "node:events";
import { AccessDenied, APIError, Interrupted, NonRetryableError, Unavailable } from "../errors.ts";
import { type Json, stringify } from "../values/json.ts";
import { type Ahead, Backlog } from "./backlog.ts";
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
  /** Ends the attempt when a write of the backlog has failed. */
  onFailure: (error: unknown) => void = () => {};
  readonly backlog = new Backlog((error) => {
    // After a lost response, the completion behind that write may be what has ended the lease, so it is repeated.
    if (!this.#isStale) this.#flusher.rejectAll(this, error);
    this.onFailure(error);
  });
  readonly transport: Transport;
  readonly #flusher: Flusher;
  readonly #controller = new AbortController();
  readonly #claimedAt = performance.now();
  /** Whether the cluster has responded that the lease has ended. */
  #isStale = false;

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
    return this.#send(call, this.#encode(call, fields, subject), subject);
  }

  /** Writes a checkpoint's outcome. With `ahead` it does not wait for the commit, if the backlog has room. */
  async store(name: string, fields: object, ahead?: Ahead): Promise<void> {
    const subject = `the checkpoint "${name}"`;
    const body = this.#encode("checkpoint", fields, subject);
    const write = this.#send("checkpoint", body, subject).then(({ stored }) => {
      if (!stored) throw new Error(`${subject} already has other content; the step must replay it`);
    });
    const bytes = ahead ? Buffer.byteLength(body) : 0;
    return ahead && this.backlog.hasRoomFor(bytes) ? this.backlog.add(write, bytes, ahead) : write;
  }

  #encode(call: string, fields: object, subject: string): string {
    this.signal.throwIfAborted();
    if (call !== "complete") this.backlog.throwIfFailed();
    const body = stringify(call === "emit" ? fields : { lease: this.job.lease, ...fields }, subject);
    if (body.length > LARGE_BODY && Buffer.byteLength(body) > BODY_BYTES) {
      throw new NonRetryableError(`${subject} has more than 32 MiB of JSON; store it elsewhere and pass a reference`);
    }
    return body;
  }

  async #send(call: string, body: string, subject: string): Promise<Json> {
    const response = await this.#flusher.write(this, call, body).catch((error) => this.#throw(error, subject));
    if (response?.cancelling) this.isCancelling = true;
    return response;
  }

  /** Makes a call that follows only the backlog, and repeats it until the cluster responds or the lease ends. */
  async read(call: string, fields: object, options: CallOptions = {}): Promise<Json> {
    if (call !== "log") await this.backlog.committed();
    return this.transport
      .call("POST", `/work/${call}`, { ...this.#optionsFor(fields), ...options })
      .catch((error) => this.#throw(error, `the call ${call}`));
  }

  async download(call: string, fields: object, subject = `the call ${call}`): Promise<Response> {
    await this.backlog.committed();
    return this.transport
      .stream("POST", `/work/${call}`, this.#optionsFor(fields))
      .catch((error) => this.#throw(error, subject));
  }

  /** Like `read`, for a call whose body is bytes. */
  async upload(call: string, body: Uint8Array, subject: string): Promise<Json> {
    await this.backlog.committed();
    const headers = { ...UPLOAD_HEADERS, "x-amas-lease": this.job.lease };
    return this.transport
      .call("POST", `/work/${call}`, { ...this.#optionsFor({}), body, headers })
      .catch((error) => this.#throw(error, subject));
  }

  /** Like `upload`, without the bytes in memory. */
  async uploadStream(call: string, source: BodySource, subject: string): Promise<Json> {
    await this.backlog.committed();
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
    this.#isStale ||= error.code === "stale_lease";
    if (error.code === "stale_lease" || error instanceof AccessDenied) this.end(error.message);
    throw this.signal.reason ?? error;
  }
}
