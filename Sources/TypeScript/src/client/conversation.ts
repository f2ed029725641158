import { APIError } from "../errors.ts";
import type { FileInput } from "../transport/file-inputs.ts";
import { withFiles } from "../values/file.ts";
import { restoreItems } from "../values/history-items.ts";
import type { Json } from "../values/json.ts";
import { agentsPart } from "../values/stored-state.ts";
import type { Task, TaskFields } from "../values/task.ts";
import { bodyOf, type Connection, type Destination, once, type WaitOptions, withTimeForCopies } from "./connection.ts";
import { checkCustomer, type Owner } from "./customers.ts";
import { conversationPath, query } from "./requests.ts";

/** The options of `client.conversation`. */
export interface ConversationOptions extends Owner {
  /** Labels the conversation, its turns and its files. A conversation's first label stays. */
  customer?: string;
}

/** What `set` replaces. An omitted member stays as it is. */
export interface ConversationChange {
  /** The JSON of the new state. */
  state?: Json;
  /** The JSON of the new items. */
  history?: readonly Json[];
}

/** The options of `send` and `ask`. */
export interface TurnOptions extends TaskFields {
  /** The turn's `ctx.files`. New ones are uploaded first. */
  files?: Iterable<FileInput>;
  /**
   * What happens if an earlier turn is unfinished; `queue` by default. `steer` offers the message to the running turn,
   * and queues it unless that takes it with `ctx.newMessages`.
   */
  ifBusy?: "queue" | "reject" | "interrupt" | "steer";
  /** The turn's `ctx.messageContext`: any JSON of up to 64 KiB. */
  context?: unknown;
  /** Shows the turn to the holders of the conversation's tokens. */
  public?: boolean;
  /** With the same key, a later call returns the same turn. */
  idempotencyKey?: string;
  /** The parent of the turn's trace. The default is OpenTelemetry's active span, and null sends none. */
  traceparent?: string | null;
}

/** What the holder of a conversation token may do. */
export interface TokenLimits {
  /** Its lifetime; 3,600 by default, and at most 86,400. */
  seconds?: number;
  /** For the model calls of its turns and their descendants in sum; 1 by default. */
  budgetUsd?: number;
  /** How many it may send, with retries; 200 by default. */
  messages?: number;
  /** 20 by default. */
  messagesPerMinute?: number;
  /** The JSON of one message, without its context; 16,384 by default. */
  messageBytes?: number;
  /** How many of its turns may be running or queued; 4 by default. */
  queuedTurns?: number;
  /** Its streams and long polls on each node; 8 by default. */
  connections?: number;
  /** How much its holder may upload in sum. The default is nothing. */
  fileMegabytes?: number;
  /** Lets its holder send with `ifBusy: "steer"`. */
  steer?: boolean;
}

const HISTORY_PAGE_ITEMS = 500;
const PAGE_TURNS = 100;

/** A handle from `client.conversation`. It holds no state. */
export class Conversation {
  /** Its agent's ID. */
  readonly agent: string;
  /** Its key. */
  readonly key: string;
  readonly #connection: Connection;
  readonly #owner: Owner;
  readonly #customer: string | undefined;
  readonly #path: string;
  readonly #destination: Destination;

  constructor(connection: Connection, agent: string, key: string, { customer, ...owner }: ConversationOptions) {
    if (customer !== undefined) checkCustomer(customer);
    this.agent = agent;
    this.key = key;
    this.#connection = connection;
    this.#owner = owner;
    this.#customer = customer;
    this.#path = conversationPath(agent, key);
    this.#destination = {
      tasks: `${this.#path}/messages`,
      files: `${this.#path}/files`,
      owner,
      customer: { customer },
    };
  }

  /**
   * Adds a turn once, however often the request is repeated.
   * @param value The agent's `ctx.message`.
   * @param options The turn's other fields.
   */
  async send(value: unknown, options: TurnOptions = {}): Promise<Task> {
    return this.#connection.submit(this.#destination, { value, customer: this.#customer, ...options });
  }

  /**
   * Sends a message, and returns what the agent returns: in the message's turn, or in the turn that has taken it.
   * Throws `TaskFailed` unless the turn completes.
   * @param value The agent's `ctx.message`.
   * @param options Those of `send`, and when to stop waiting.
   */
  async ask<Data = Json>(value: unknown, options: TurnOptions & WaitOptions = {}): Promise<Data> {
    return (await this.#connection.run(this.#destination, { value, customer: this.#customer, ...options })).data;
  }

  /**
   * Starts a new turn with the message of a failed or cancelled one, and returns its task. A repeated call for the same
   * turn returns the same new one. A turn and the steering messages that were stopped with it are retried together.
   * @param taskId The turn to retry. The default is the newest.
   */
  async retry(taskId?: string): Promise<Task> {
    // After a lost response, the newest turn would be the retry itself.
    const id = taskId ?? (await this.turns(1))[0]?.task_id;
    const request = withTimeForCopies(once({ taskId: id }), true);
    return this.#connection.task("POST", `${this.#path}/retry${query(this.#owner)}`, request);
  }

  /** The API's document, with `revision`, `status` and `state`. It is null if the conversation does not exist. */
  async get(): Promise<Json> {
    return withFiles(await this.#request("GET", ""), this.#connection.files);
  }

  /**
   * The API's documents of the last turns, newest first, with `task_id`, `message`, `status` and `taken_by`.
   * @param limit The most turns to return; 100 by default.
   */
  async turns(limit = 100): Promise<Json[]> {
    const turns: Json[] = [];
    while (turns.length < limit) {
      const fields = { limit: Math.min(limit - turns.length, PAGE_TURNS), before: turns.at(-1)?.number };
      const page = await this.#request("GET", "/turns", fields);
      if (!page?.turns.length) break;
      turns.push(...page.turns);
    }
    return withFiles(turns, this.#connection.files);
  }

  /**
   * Sets the state or replaces the history between turns, and returns the conversation's new document.
   * @param revision From `get`. If the conversation has changed since, the call throws `APIError` with the status 409.
   * @param change The JSON of the new `state`, of the new `history`, or both.
   */
  async set(revision: string, change: ConversationChange): Promise<Json> {
    // The node reads the whole history, so the request needs as much time as one with files.
    const request = withTimeForCopies(once({ revision, ...change }), true);
    const document = await this.#connection.call("PATCH", this.#path + query(this.#owner), request);
    return withFiles(document, this.#connection.files);
  }

  /** The JSON of the state after the last completed turn. It is empty if the conversation does not exist. */
  async state(): Promise<Json> {
    return withFiles(agentsPart((await this.#request("GET", ""))?.state), this.#connection.files);
  }

  /**
   * The JSON of the items, oldest first. An item that has moved to a file is not redacted, so without the permission
   * `queue:work` it stays `{ type: "amas.history_item", file }`.
   * @param last Returns only this many of the newest. The default is all.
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

  /**
   * Creates a token with which a web page uses this conversation.
   * @param limits What its holder may do.
   */
  async token(limits: TokenLimits = {}): Promise<string> {
    const body = bodyOf({ ...limits, agent: this.agent, key: this.key, customer: this.#customer, ...this.#owner });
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
