/** The calls that a client and its conversations share. */

import { AmasError } from "../errors.ts";
import type { ConnectionOptions } from "../transport/credentials.ts";
import { REQUEST_SECONDS, retryFor, sleep } from "../transport/http-failover.ts";
import type { CallOptions, ClientTransport } from "../transport/transport.ts";
import { brand } from "../values/brands.ts";
import { type Json, snakeCased, stringify } from "../values/json.ts";
import { type Task, taskOf } from "../values/task.ts";
import { isFinished, LONG_POLL_SECONDS, SHORTEST_POLL_SECONDS, strongQuery, taskPath } from "./requests.ts";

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
  signal?: AbortSignal;
}

/** The task of `client.run` or `conversation.ask` has failed or was cancelled. */
export class TaskFailed extends AmasError {
  override name = "TaskFailed";
  readonly task: Task;

  constructor(task: Task, options?: ErrorOptions) {
    super(`${task.id} ${task.status}${task.error ? `: ${task.error}` : ""}`, options);
    this.task = task;
  }
}

brand({ TaskFailed });

/** Options in camel case, which become a request's body. */
type Fields = Json;

export const TRANSFER_SECONDS = 70;

export class Connection {
  readonly transport: ClientTransport;
  readonly #retrySeconds: number;
  readonly #preferences: string[];

  constructor(options: ClientOptions, transport: ClientTransport) {
    this.transport = transport;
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

  /** A call that returns a task. The node holds it until the task finishes, but not beyond the deadline. */
  async task(method: string, path: string, options: CallOptions = {}, deadline = 0): Promise<Task> {
    const wait = Math.floor(Math.max(0, Math.min(LONG_POLL_SECONDS, deadline - now())));
    const prefer = this.#preferences.concat(wait ? `wait=${wait}` : []).join(", ");
    const headers = prefer ? { ...options.headers, prefer } : options.headers;
    const document = await this.call(method, path, { ...options, headers, timeoutSeconds: REQUEST_SECONDS + wait });
    if (!document?.task_id)
      throw new AmasError("the response is not a task; check that the URL is that of an AMAS cluster");
    const task = taskOf(document);
    if (document.result?.data_file)
      task.data = await this.read(`${taskPath(task.id)}/data${strongQuery()}`, options.signal);
    return task;
  }

  async run(path: string, { timeout = Infinity, ...fields }: Fields): Promise<Task> {
    const deadline = now() + timeout;
    let task = await this.task("POST", path, once(fields), deadline);
    if (!isFinished(task.status)) task = await this.wait(task.id, { timeout: deadline - now(), signal: fields.signal });
    if (task.status !== "completed") throw new TaskFailed(task);
    return task;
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

/** The default is the active span of OpenTelemetry, whose API keeps its state under this symbol. */
function traceHeaders(traceparent: string | null | undefined): Record<string, string> {
  if (traceparent) return { traceparent };
  const { propagation, context } = (globalThis as Json)[Symbol.for("opentelemetry.js.api.1")] ?? {};
  const carrier: Record<string, string> = {};
  if (context) propagation?.inject(context.active(), carrier, { set: Reflect.set });
  return traceparent !== null && carrier.traceparent ? { traceparent: carrier.traceparent } : {};
}

function now(): number {
  return performance.now() / 1_000;
}
