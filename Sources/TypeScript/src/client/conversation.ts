import { APIError } from "../errors.ts";
import type { FileInput } from "../transport/file-inputs.ts";
import { withFiles } from "../values/file.ts";
import { restoreItems } from "../values/history-items.ts";
import type { Json } from "../values/json.ts";
import type { Task, TaskFields } from "../values/task.ts";
import { bodyOf, type Connection, type Destination, type WaitOptions } from "./connection.ts";
import { conversationPath, query } from "./requests.ts";

export interface Owner {
  team?: string;
  user?: string;
}

export interface TurnOptions extends TaskFields {
  /** The turn's `ctx.files`. New ones are uploaded first. */
  files?: Iterable<FileInput>;
  ifBusy?: "queue" | "reject" | "interrupt";
  /** Shows the turn to the holders of the conversation's tokens. */
  public?: boolean;
  idempotencyKey?: string;
  /** The parent of the turn's trace. The default is OpenTelemetry's active span, and null sends none. */
  traceparent?: string | null;
}

export interface TokenLimits {
  seconds?: number;
  budgetUsd?: number;
  messages?: number;
  messagesPerMinute?: number;
  messageBytes?: number;
  queuedTurns?: number;
  connections?: number;
  /** How much its holder may upload in sum. The default is nothing. */
  fileMegabytes?: number;
}

const HISTORY_PAGE_ITEMS = 500;

/** A handle from `client.conversation`. It holds no state. */
export class Conversation {
  readonly agent: string;
  readonly key: string;
  readonly #connection: Connection;
  readonly #owner: Owner;
  readonly #path: string;
  readonly #destination: Destination;

  constructor(connection: Connection, agent: string, key: string, owner: Owner) {
    this.agent = agent;
    this.key = key;
    this.#connection = connection;
    this.#owner = owner;
    this.#path = conversationPath(agent, key);
    this.#destination = { tasks: `${this.#path}/messages`, files: `${this.#path}/files`, owner };
  }

  /** Adds a turn once, however often the request is repeated. */
  async send(value: unknown, options: TurnOptions = {}): Promise<Task> {
    return this.#connection.submit(this.#destination, { value, ...options });
  }

  /** Sends a message, and returns what the agent returns. Throws `TaskFailed` unless the turn completes. */
  async ask<Data = Json>(value: unknown, options: TurnOptions & WaitOptions = {}): Promise<Data> {
    return (await this.#connection.run(this.#destination, { value, ...options })).data;
  }

  /** The JSON of the state after the last completed turn. It is empty if the conversation does not exist. */
  async state(): Promise<Json> {
    return withFiles((await this.#request("GET", ""))?.state ?? {}, this.#connection.files);
  }

  /**
   * The JSON of all items or of the `last` ones, oldest first. An item that has moved to a file is not redacted, so
   * without the permission `queue:work` it stays `{ type: "amas.history_item", file }`.
   */
  async history(last = Infinity): Promise<Json[]> {
    if (!(last >= 0)) throw new RangeError(`last is ${last}; it must be a number of at least 0`);
    const items: Json[] = [];
    let start = last === Infinity ? 0 : -last;
    while (items.length < last) {
      const page = await this.#request("GET", "/history", { start, limit: HISTORY_PAGE_ITEMS });
      if (!page?.items.length) break;
      items.push(...page.items);
      start = page.start + page.items.length;
      if (start >= page.length) break;
    }
    const { files } = this.#connection;
    const stored = items.slice(0, last);
    const restored = await restoreItems(stored, files).catch((error) => {
      if (error instanceof APIError && error.status === 403) return stored;
      throw error;
    });
    return withFiles(restored, files);
  }

  /** Lets a conversation whose turns fail with `state_lost` continue from the state that is left. */
  async acceptLoss(): Promise<void> {
    await this.#request("POST", "/accept-loss");
  }

  /** Erases the state, the history and the turns, if there are any. */
  async delete(): Promise<void> {
    await this.#request("DELETE", "");
  }

  /** Creates a token with which a web page uses this conversation. */
  async token(limits: TokenLimits = {}): Promise<string> {
    const body = bodyOf({ ...limits, agent: this.agent, key: this.key, ...this.#owner });
    return (await this.#connection.call("POST", "/auth/conversation-tokens", { body })).token;
  }

  /** Revokes all tokens of this conversation, and closes their streams. Their turns go on. */
  async revokeTokens(): Promise<void> {
    const body = bodyOf({ agent: this.agent, key: this.key, ...this.#owner });
    await this.#connection.call("POST", "/auth/conversation-tokens/revoke", { body });
  }

  async #request(method: string, suffix: string, fields: object = {}): Promise<Json> {
    try {
      return await this.#connection.call(method, this.#path + suffix + query({ ...this.#owner, ...fields }));
    } catch (error) {
      // An owner that the caller cannot see is not found either, but may have the conversation.
      if (error instanceof APIError && error.problem.detail === "conversation not found") return null;
      throw error;
    }
  }
}
