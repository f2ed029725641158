/** Uses one conversation from a web page, with a conversation token. It needs only `fetch`. */

import {
  conversationPath,
  filePath,
  isFinished,
  LONG_POLL_SECONDS,
  query,
  strongQuery,
  taskPath,
} from "./client/requests.ts";
import { Stream, Transcript } from "./client/streams.ts";
import { disconnected, either, readJson, send } from "./transport/fetch.ts";
import { readFile } from "./transport/file-downloads.ts";
import {
  bytesOf,
  checkFiles,
  type FileInput,
  storeFiles,
  UPLOAD_HEADERS,
  type Upload,
  uploadQuery,
} from "./transport/file-inputs.ts";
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
import { type File, type FileReference, type FileSource, filesIn, withFiles } from "./values/file.ts";
import { isRasterImage, UNKNOWN_TYPE } from "./values/file-names.ts";
import { type Json, stringify } from "./values/json.ts";
import { partsOf, type ReplyParts } from "./values/parts.ts";
import { takerOf } from "./values/task.ts";

export { type Stream, type StreamItem, Transcript } from "./client/streams.ts";
export { AccessDenied, AmasError, APIError, Unavailable } from "./errors.ts";
export { File, type FileReference } from "./values/file.ts";
export type { DataPart, Source } from "./values/parts.ts";

/** Which conversation a page uses, and how it reaches it. */
export interface ConversationOptions {
  /** One endpoint, a comma-separated list or an array. */
  url: string | readonly string[];
  /** The ID of the conversation's agent. */
  agent: string;
  /** The conversation's key. */
  key: string;
  /**
   * A conversation token. A function is called for the first request, and whenever the cluster refuses its last token.
   */
  token: string | (() => string | Promise<string>);
  /** How long a failed call is repeated before it throws `Unavailable`. The default is 30. */
  retrySeconds?: number;
}

/** The options of `send`. */
export interface SendOptions {
  /** Such as the `files` of an input or of a drop. The token needs `fileMegabytes`. */
  files?: Iterable<Exclude<FileInput, string>>;
  /**
   * What happens if an earlier turn is unfinished; `queue` by default. `steer` offers the message to the running turn,
   * and needs a token with `steer`.
   */
  ifBusy?: "queue" | "reject" | "steer";
  /** The turn's `ctx.messageContext`: any JSON, such as the page's address. */
  context?: unknown;
  /** With the same key, a later call returns the same turn. */
  idempotencyKey?: string;
  /** Stops the uploads. A message that is already on its way may still add a turn. */
  signal?: AbortSignal;
}

/** One message of a conversation. */
export interface Turn {
  /** The ID of its task. */
  id: string;
  /** Its position in the conversation, from 1. */
  number: number;
  /** Whether a conversation token has sent it. */
  sender: "token" | "application";
  /** The value that was sent. */
  message: Json;
  /** The files that were sent with the message. */
  files: File[];
  /** When it was sent. */
  createdAt: Date;
  /** The turn whose reply also covers this message, which has steered it. */
  takenBy: string | null;
  /** The failed or stopped turn that this one repeats. */
  retries: string | null;
}

/** A turn's reply so far. */
export interface Reply extends ReplyParts {
  /** The turn's status. */
  status: "running" | "waiting_approval" | "completed" | "failed" | "cancelled";
  /** True if the turn has failed because an approval was rejected, which a page need not show as an error. */
  isRejected: boolean;
  /** The emitted strings, or else a returned one. It shrinks when items are discarded. */
  text: string;
  /** The emitted values that were not discarded. */
  values: Json[];
  /** True if the first values are no longer kept. */
  isTruncated: boolean;
  /** What the agent has returned; null before that. */
  data: Json;
  /** The files in `values` and `data`, each once. */
  files: File[];
  /**
   * The open public approval requests. `approve` and `reject` take the `request`; a page shows `subject` and `details`.
   */
  approvals: { request: string; subject: string; details: Json }[];
  /** The turn that has taken this message. This reply is then completed and empty. */
  takenBy: string | null;
}

/** A node does not hold a request for a turn that has an open approval. */
const APPROVAL_POLL_SECONDS = 1;
/** For calls that use the file store. */
const TRANSFER_SECONDS = 30;

/** One conversation, as the holder of a conversation token sees it. */
export class Conversation {
  readonly #options: ConversationOptions;
  readonly #path: string;
  readonly #failover: Failover<{ url: string }>;
  #token: Promise<string> | undefined;

  /**
   * Sends no request.
   * @param options The conversation and its token.
   */
  constructor(options: ConversationOptions) {
    this.#options = options;
    this.#path = conversationPath(options.agent, options.key);
    this.#failover = new Failover(splitUrls(options.url).map((url) => ({ url })));
  }

  /**
   * Uploads the files, and adds a turn once, however often the request is repeated. Returns the turn's `id`.
   * @param value The agent's `ctx.message`.
   * @param options Its files, its context, and what happens if a turn is running.
   */
  async send(
    value: unknown,
    { files, ifBusy, context, idempotencyKey, signal }: SendOptions = {},
  ): Promise<{ id: string }> {
    const stored = await storeFiles(checkFiles(files), (upload) => this.#upload(upload, signal));
    signal?.throwIfAborted();
    const fields = { value, files: stored, if_busy: ifBusy, context };
    // Without `Prefer`, the load balancer gives the cluster only 3 s to look the files up.
    const task = await this.#post(`${this.#path}/messages`, fields, idempotencyKey, stored && { prefer: "wait=0" });
    return { id: task.task_id };
  }

  /**
   * Starts a new turn with the message of a failed or stopped one. A repeated call returns the same new turn.
   * @param turnId The turn's `id`.
   */
  async retry(turnId: string): Promise<{ id: string }> {
    return { id: (await this.#post(`${this.#path}/retry`, { task_id: turnId })).task_id };
  }

  /**
   * Scores a finished turn, under the name `visitor`.
   * @param turnId The turn's `id`.
   * @param rating A thumb up or down.
   */
  async rate(turnId: string, rating: "up" | "down"): Promise<void> {
    const body = stringify({ id: turnId, rating }, "the request");
    await this.#request("/chat/feedback", { headers: { "content-type": "application/json" }, body }, unread);
  }

  /**
   * Returns a file's checked bytes, as for `URL.createObjectURL`. Such a URL has the page's origin, so the `Blob` of
   * any file but a PNG, JPEG, GIF or WebP has the type `application/octet-stream`, which runs no script.
   * @param turnId The turn whose message, reply or public approval has the file.
   * @param file A `File` or its JSON.
   * @param options `signal` stops the download.
   */
  async download(turnId: string, file: FileReference, { signal }: { signal?: AbortSignal } = {}): Promise<Blob> {
    const bytes = await this.#filesOf(turnId, signal).read(file);
    return new Blob([bytes], { type: isRasterImage(file.media_type) ? file.media_type : UNKNOWN_TYPE });
  }

  /**
   * The last public turns, oldest first.
   * @param options At most `limit` turns (20 by default), and only those `before` this turn's number.
   */
  async turns({ limit = 20, before }: { limit?: number; before?: number } = {}): Promise<Turn[]> {
    const { turns } = await this.#request(`${this.#path}/turns${strongQuery({ limit, before })}`, {}, readJson);
    return turns.reverse().map(({ task_id, created_at, taken_by, ...turn }: Json) => ({
      id: task_id,
      createdAt: new Date(created_at),
      takenBy: taken_by ?? null,
      retries: null,
      files: [],
      ...withFiles(turn, this.#filesOf(task_id)),
    }));
  }

  /**
   * Follows a turn's reply, and returns it when the turn has finished, whatever its status.
   * @param turnId The turn's `id`.
   * @param onChange Gets the whole reply after each change.
   * @param options `signal` stops following. The turn goes on.
   */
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
      const reply = {
        status,
        isRejected: status === "failed" && task.is_rejected === true,
        text,
        values,
        isTruncated,
        data,
        files: filesIn([values, data]),
        approvals: task.approvals,
        takenBy: takerOf(task),
        ...partsOf(values),
      };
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
        task = withFiles(await this.#request(taskPath(turnId) + strongQuery(), poll, readJson), this.#filesOf(turnId));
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

  /**
   * The turn's items with their markers, as `client.stream` returns them.
   * @param turnId The turn's `id`.
   * @param options The `offset` of the first item (0 by default), and a `signal` that stops reading.
   */
  stream(turnId: string, { offset, signal }: { offset?: number; signal?: AbortSignal } = {}): Stream {
    const path = `${taskPath(turnId)}/stream`;
    const options = { headers: { accept: "text/event-stream" }, signal };
    const open = (from: string): Promise<Response> => this.#request(path + strongQuery({ from }), options, unread);
    return new Stream(open, offset, this.#filesOf(turnId));
  }

  /**
   * Approves a public approval request.
   * @param turnId The turn's `id`.
   * @param decision The `request` from the reply's `approvals`, and a `reason` for the agent.
   */
  async approve(turnId: string, decision: { request: string; reason?: string }): Promise<void> {
    await this.#post(`${taskPath(turnId)}/approve`, { request: decision.request, reason: decision.reason });
  }

  /**
   * Rejects a public approval request.
   * @param turnId The turn's `id`.
   * @param decision The `request` from the reply's `approvals`, and a `reason` for the agent.
   */
  async reject(turnId: string, decision: { request: string; reason?: string }): Promise<void> {
    await this.#post(`${taskPath(turnId)}/reject`, { request: decision.request, reason: decision.reason });
  }

  /**
   * Cancels turns.
   * @param turnId The default is all unfinished turns that tokens have sent.
   */
  async stop(turnId?: string): Promise<void> {
    const path = turnId === undefined ? "/chat/stop" : `${taskPath(turnId)}/cancel`;
    await this.#request(path, { headers: { "content-type": "application/json" }, body: "{}" }, readJson);
  }

  async #upload(upload: Upload, signal: AbortSignal | undefined): Promise<FileReference> {
    const body = await bytesOf(upload, withoutDisk);
    const options = { body, headers: UPLOAD_HEADERS, timeoutSeconds: TRANSFER_SECONDS, signal };
    return this.#request(`${this.#path}/files${uploadQuery(upload)}`, options, readJson);
  }

  /** A token may read a file only through a public turn that has it. */
  #filesOf(turnId: string, signal?: AbortSignal): FileSource {
    const open = (file: FileReference): Promise<Response> =>
      this.#request(filePath(file) + query({ task_id: turnId }), { timeoutSeconds: TRANSFER_SECONDS, signal }, unread);
    return { read: (file) => readFile(file, open), save: withoutDisk };
  }

  /** `crypto.randomUUID` exists only on HTTPS pages. */
  #post(
    path: string,
    fields: object,
    key = crypto.getRandomValues(new Uint32Array(4)).join("-"),
    others: object = {},
  ): Promise<Json> {
    const headers = { "content-type": "application/json", "idempotency-key": key, ...others };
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

async function unread(response: Response): Promise<Response> {
  return response;
}

async function withoutDisk(): Promise<never> {
  throw new TypeError("amas/browser cannot use a path; send a Blob, and get one from download");
}
