/** The calls that a client and its conversations share. */

import { AmasError } from "../errors.ts";
import type { ConnectionOptions } from "../transport/credentials.ts";
import type { Loader } from "../transport/dev-node.ts";
import { bytesOf, checkFiles, storeFiles, UPLOAD_HEADERS, type Upload, uploadQuery } from "../transport/file-inputs.ts";
import { REQUEST_SECONDS, retryFor, sleep } from "../transport/http-failover.ts";
import { readPath, sourceOf } from "../transport/local-files.ts";
import type { CallOptions, ClientTransport } from "../transport/transport.ts";
import { brand } from "../values/brands.ts";
import { File, type FileReference, type FileSource, withFiles } from "../values/file.ts";
import { type Json, parse, snakeCased, stringify } from "../values/json.ts";
import { type Task, taskOf } from "../values/task.ts";
import {
  filePath,
  isFinished,
  LONG_POLL_SECONDS,
  query,
  SHORTEST_POLL_SECONDS,
  strongQuery,
  taskPath,
} from "./requests.ts";

/** The options of `new Client`. */
export interface ClientOptions extends ConnectionOptions {
  /** How long a failed call is repeated before it throws `Unavailable`. The default is 30. */
  retrySeconds?: number;
  /** Lets a task's document lack `output`, and the entry of `agent_results` that repeats `result`. */
  minimal?: boolean;
}

/** Both end only the wait. The task continues. */
export interface WaitOptions {
  /** Seconds until an error with the name `TimeoutError`. */
  timeout?: number;
  /** Ends the wait with its reason. */
  signal?: AbortSignal;
}

/** Assigns a task, an upload or a file to a customer, so that it is erased with that customer. */
export interface CustomerOptions {
  /** The application's label, of 1 to 256 bytes. */
  customer?: string;
  /** The team that owns the customer. The default owner is the caller. */
  team?: string;
}

/** The task of `client.run` or `conversation.ask` has failed or was cancelled. */
export class TaskFailed extends AmasError {
  override name = "TaskFailed";
  /** The finished task. */
  readonly task: Task;

  /**
   * Creates the error.
   * @param task The finished task.
   * @param options Its `cause`.
   */
  constructor(task: Task, options?: ErrorOptions) {
    super(`${task.id} ${task.status}${task.error ? `: ${task.error}` : ""}`, options);
    this.task = task;
  }
}

brand({ TaskFailed });

/** Options in camel case, which become a request's body. */
type Fields = Json;

/** The routes that create a task and its new files, and the query fields that select a conversation's owner. */
export interface Destination {
  tasks: string;
  files: string;
  owner?: object;
  /** The further query fields of a new file. */
  customer?: CustomerOptions;
}

export const TRANSFER_SECONDS = 70;

export class Connection {
  readonly transport: ClientTransport;
  readonly files: FileSource;
  readonly #loader: Loader;
  readonly #retrySeconds: number;
  readonly #preferences: string[];

  constructor(options: ClientOptions, transport: ClientTransport, loader: Loader) {
    this.transport = transport;
    this.files = sourceOf((file) => this.openFile(file), loader);
    this.#loader = loader;
    this.#retrySeconds = options.retrySeconds ?? 30;
    this.#preferences = options.minimal ? ["return=minimal"] : [];
  }

  call(method: string, path: string, options?: CallOptions): Promise<Json> {
    return this.transport.call(method, path, { retry: retryFor(this.#retrySeconds), ...options });
  }

  read(path: string, signal?: AbortSignal): Promise<Json> {
    return this.call("GET", path, { timeoutSeconds: TRANSFER_SECONDS, signal });
  }

  listen(path: string, options: CallOptions): Promise<Response> {
    const headers = { accept: "text/event-stream", ...options.headers };
    return this.transport.stream("GET", path, { retry: retryFor(this.#retrySeconds), ...options, headers });
  }

  async openFile(file: FileReference, signal?: AbortSignal): Promise<Response> {
    return this.listen(filePath(file), { headers: { accept: "*/*" }, timeoutSeconds: TRANSFER_SECONDS, signal });
  }

  /** An upload is safe to repeat without an idempotency key, because the content determines the file's ID. */
  async createFile({ files, owner, customer }: Destination, upload: Upload, signal?: AbortSignal): Promise<File> {
    const body = await bytesOf(upload, (path) => readPath(path, this.#loader));
    const options = { body, headers: UPLOAD_HEADERS, timeoutSeconds: TRANSFER_SECONDS, signal };
    return new File(
      await this.call("POST", files + uploadQuery(upload, { ...owner, ...customer }), options),
      this.files,
    );
  }

  /** Uploads the new ones of `files`, and then creates a task or a turn once. */
  async submit(destination: Destination, { files, ...fields }: Fields, deadline = 0): Promise<Task> {
    // The caller may change its objects during an upload.
    const request = once(fields);
    const checked = checkFiles(files);
    if (checked.length > 0) {
      const stored = await storeFiles(checked, (upload) => this.createFile(destination, upload, fields.signal));
      request.body = stringify({ ...parse(String(request.body)), files: stored });
    }
    const path = destination.tasks + query(destination.owner ?? {});
    return this.task("POST", path, withTimeForCopies(request, checked.length > 0), deadline);
  }

  /** A call that returns a task. The node holds it until the task finishes, but not beyond the deadline. */
  async task(method: string, path: string, options: CallOptions = {}, deadline = 0): Promise<Task> {
    const wait = Math.floor(Math.max(0, Math.min(LONG_POLL_SECONDS, deadline - now())));
    const prefer = this.#preferences.concat(wait ? `wait=${wait}` : (options.headers?.prefer ?? [])).join(", ");
    const headers = prefer ? { ...options.headers, prefer } : options.headers;
    const timeoutSeconds = (options.timeoutSeconds ?? REQUEST_SECONDS) + wait;
    const document = await this.call(method, path, { ...options, headers, timeoutSeconds });
    if (!document?.task_id)
      throw new AmasError("the response is not a task; check that the URL is that of an AMAS cluster");
    const task = taskOf(withFiles(document, this.files));
    if (document.result?.data_file) {
      task.data = withFiles(await this.read(`${taskPath(task.id)}/data${strongQuery()}`, options.signal), this.files);
    }
    return task;
  }

  async run(destination: Destination, { timeout = Infinity, ...fields }: Fields): Promise<Task> {
    const deadline = now() + timeout;
    let task = await this.submit(destination, fields, deadline);
    if (!isFinished(task.status)) task = await this.wait(task.id, { timeout: deadline - now(), signal: fields.signal });
    if (task.status !== "completed") throw new TaskFailed(task);
    // A turn that has taken a message completes together with the message's task.
    return task.takenBy ? this.task("GET", taskPath(task.takenBy) + strongQuery(), { signal: fields.signal }) : task;
  }

  async wait(taskId: string, { timeout = Infinity, signal }: WaitOptions): Promise<Task> {
    const deadline = now() + timeout;
    while (true) {
      const nextPoll = now() + SHORTEST_POLL_SECONDS;
      const task = await this.task("GET", taskPath(taskId) + strongQuery(), { signal }, deadline);
      if (isFinished(task.status)) return task;
      if (now() >= deadline) throw new DOMException(`${taskId} is still ${task.status}`, "TimeoutError");
      await sleep(nextPoll - now(), signal);
    }
  }
}

export function bodyOf(fields: Fields): string {
  return stringify(snakeCased(fields), "the request");
}

/** A write that takes effect once, however often it is repeated. */
export function once({ idempotencyKey, traceparent, signal, ...fields }: Fields): CallOptions {
  const headers = { "idempotency-key": idempotencyKey || crypto.randomUUID(), ...traceHeaders(traceparent) };
  return { body: bodyOf(fields), headers, signal };
}

/** The cluster may copy the files that a request names. Without `Prefer`, the load balancer gives it only 3 s. */
export function withTimeForCopies(request: CallOptions, hasFiles = false): CallOptions {
  if (!hasFiles && !String(request.body).includes('"type":"amas.file"')) return request;
  return { ...request, headers: { ...request.headers, prefer: "wait=0" }, timeoutSeconds: TRANSFER_SECONDS };
}

/** The default is the active span of OpenTelemetry, whose API keeps its state under this symbol. */
function traceHeaders(traceparent: string | null | undefined): Record<string, string> {
  if (traceparent) return { traceparent };
  const { propagation, context } = (globalThis as Json)[Symbol.for("opentelemetry.js.api.1")] ?? {};
  const carrier: Record<string, string> = {};
  if (context) propagation?.inject(context.active(), carrier, { set: Reflect.set });
  return traceparent !== null && carrier.traceparent ? { traceparent: carrier.traceparent } : {};
}

/** A monotonic time in seconds. */
export function now(): number {
  return performance.now() / 1_000;
}
