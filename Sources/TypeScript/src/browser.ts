/** Uses one conversation from a web page, with a conversation token. It needs only `fetch`. */

import { conversationPath, isFinished, LONG_POLL_SECONDS, strongQuery, taskPath } from "./client/requests.ts";
import { Stream, Transcript } from "./client/streams.ts";
import { disconnected, either, readJson, send } from "./transport/fetch.ts";
import {
  EndpointFailure,
  errorOf,
  Failover,
  REQUEST_SECONDS,
  refusal,
  retryFor,
  sleep,
  splitUrls,
} from "./transport/http-failover.ts";
import type { CallOptions } from "./transport/transport.ts";
import { type Json, stringify } from "./values/json.ts";

export { type Stream, type StreamItem, Transcript } from "./client/streams.ts";
export { AccessDenied, AmasError, APIError, Unavailable } from "./errors.ts";

export interface ConversationOptions {
  url: string | readonly string[];
  agent: string;
  key: string;
  /** A function is called for the first request, and whenever the cluster refuses its last token. */
  token: string | (() => string | Promise<string>);
  /** How long a failed call is repeated before it throws `Unavailable`. The default is 30. */
  retrySeconds?: number;
}

export interface Turn {
  id: string;
  number: number;
  sender: "token" | "application";
  message: Json;
  createdAt: Date;
}

/** A turn's reply so far. */
export interface Reply {
  status: "running" | "waiting_approval" | "completed" | "failed" | "cancelled";
  /** The emitted strings, or else a returned one. It shrinks when items are discarded. */
  text: string;
  values: Json[];
  /** True if the first values are no longer kept. */
  isTruncated: boolean;
  /** What the agent has returned; null before that. */
  data: Json;
  approvals: { request: string; subject: string; details: Json }[];
}

/** A node does not hold a request for a turn that has an open approval. */
const APPROVAL_POLL_SECONDS = 1;

export class Conversation {
  readonly #options: ConversationOptions;
  readonly #path: string;
  readonly #failover: Failover<{ url: string }>;
  #token: Promise<string> | undefined;

  constructor(options: ConversationOptions) {
    this.#options = options;
    this.#path = conversationPath(options.agent, options.key);
    this.#failover = new Failover(splitUrls(options.url).map((url) => ({ url })));
  }

  /** Adds a turn once, however often the request is repeated. */
  async send(
    value: unknown,
    options: { ifBusy?: "queue" | "reject"; idempotencyKey?: string } = {},
  ): Promise<{ id: string }> {
    const task = await this.#post(`${this.#path}/messages`, { value, if_busy: options.ifBusy }, options.idempotencyKey);
    return { id: task.task_id };
  }

  /** The last public turns, or those before a turn's number, oldest first. */
  async turns({ limit = 20, before }: { limit?: number; before?: number } = {}): Promise<Turn[]> {
    const { turns } = await this.#request(`${this.#path}/turns${strongQuery({ limit, before })}`, {}, readJson);
    return turns
      .reverse()
      .map(({ task_id, created_at, ...turn }: Json) => ({ id: task_id, createdAt: new Date(created_at), ...turn }));
  }

  /** Reports the whole reply after each change, and returns it when the turn has finished, whatever its status. */
  async reply(
    turnId: string,
    onChange?: (reply: Reply) => void,
    options: { signal?: AbortSignal } = {},
  ): Promise<Reply> {
    const ending = new AbortController();
    const signal = either(ending.signal, options.signal);
    const transcript = new Transcript();
    let task: Json = { approvals: [] };
    const report = (status: Reply["status"] = task.approvals.length > 0 ? "waiting_approval" : "running"): Reply => {
      const { values, isTruncated } = transcript;
      const data = isFinished(status) ? (task.result?.data ?? null) : null;
      const text = transcript.text || (typeof data === "string" ? data : "");
      const reply = { status, text, values, isTruncated, data, approvals: task.approvals };
      signal.throwIfAborted();
      onChange?.(reply);
      return reply;
    };
    const followItems = async (): Promise<void> => {
      for await (const page of this.stream(turnId, { signal }).pages()) {
        for (const item of page) transcript.add(item);
        report();
      }
    };
    const followTask = async (): Promise<void> => {
      while (true) {
        const known = stringify(task.approvals);
        // A held request would delay the news that an approval is no longer open.
        const wait = task.approvals.length > 0 ? 0 : LONG_POLL_SECONDS;
        const poll = { headers: { prefer: `wait=${wait}` }, timeoutSeconds: REQUEST_SECONDS + wait, signal };
        task = await this.#request(taskPath(turnId) + strongQuery(), poll, readJson);
        if (isFinished(task.status)) return;
        if (stringify(task.approvals) !== known) report();
        else await sleep(APPROVAL_POLL_SECONDS, signal);
      }
    };
    try {
      await Promise.all([followItems(), followTask()]);
      return report(task.status);
    } finally {
      ending.abort();
    }
  }

  /** The turn's items with their markers, as `client.stream` returns them. */
  stream(turnId: string, { offset, signal }: { offset?: number; signal?: AbortSignal } = {}): Stream {
    const path = `${taskPath(turnId)}/stream`;
    const options = { headers: { accept: "text/event-stream" }, signal };
    return new Stream((from) => this.#request(path + strongQuery({ from }), options, async (each) => each), offset);
  }

  async approve(turnId: string, decision: { request: string; reason?: string }): Promise<void> {
    await this.#post(`${taskPath(turnId)}/approve`, { request: decision.request, reason: decision.reason });
  }

  async reject(turnId: string, decision: { request: string; reason?: string }): Promise<void> {
    await this.#post(`${taskPath(turnId)}/reject`, { request: decision.request, reason: decision.reason });
  }

  /** Cancels one turn, or all unfinished turns that tokens have sent. */
  async stop(turnId?: string): Promise<void> {
    const path = turnId === undefined ? "/chat/stop" : `${taskPath(turnId)}/cancel`;
    await this.#request(path, { headers: { "content-type": "application/json" }, body: "{}" }, readJson);
  }

  /** `crypto.randomUUID` exists only on HTTPS pages. */
  #post(path: string, fields: object, key = crypto.getRandomValues(new Uint32Array(4)).join("-")): Promise<Json> {
    const headers = { "content-type": "application/json", "idempotency-key": key };
    return this.#request(path, { headers, body: stringify(fields, "the request") }, readJson);
  }

  #request<Value>(path: string, options: CallOptions, read: (response: Response) => Promise<Value>): Promise<Value> {
    const attempt = async (url: string, mayRenew: boolean): Promise<Value> => {
      const token = this.#currentToken();
      const response = await send(options.body ? "POST" : "GET", `${url}/api/v1${path}`, await token, options);
      if (response.ok) return read(response);
      const error = errorOf(response.status, response.statusText, await response.text().catch(disconnected));
      // Concurrent requests share one renewal.
      if (error.status === 401 && this.#token === token) this.#token = undefined;
      if (error.status === 401 && mayRenew) return attempt(url, false);
      // The user must learn at once that a message is beyond the token's limits.
      throw error.status === 429 && options.body ? error : refusal(error, response.headers.get("retry-after"));
    };
    const { token, retrySeconds = 30 } = this.#options;
    const retry = retryFor(retrySeconds);
    return this.#failover.run(({ url }) => attempt(url, typeof token === "function"), { ...options, retry });
  }

  #currentToken(): Promise<string> {
    const { token } = this.#options;
    this.#token ??= Promise.resolve()
      .then(() => (typeof token === "function" ? token() : token))
      .catch((error) => {
        this.#token = undefined;
        // This is how the function's own `fetch` fails without a network.
        throw error instanceof TypeError ? new EndpointFailure(error) : error;
      });
    return this.#token;
  }
}
