import type { Loader } from "../transport/dev-node.ts";
import { FetchTransport, loadIfPresent } from "../transport/fetch-transport.ts";
import { readFile } from "../transport/file-downloads.ts";
import { type FileContent, type FileInput, type FileOptions, uploadOf } from "../transport/file-inputs.ts";
import { sleep } from "../transport/http-failover.ts";
import { readPath } from "../transport/local-files.ts";
import type { ClientTransport } from "../transport/transport.ts";
import { type File, type FileReference, withFiles } from "../values/file.ts";
import { type Json, snakeCased } from "../values/json.ts";
import { type Task, type TaskFields, taskOf } from "../values/task.ts";
import {
  bodyOf,
  type ClientOptions,
  Connection,
  type CustomerOptions,
  type Destination,
  once,
  TRANSFER_SECONDS,
  type WaitOptions,
  withTimeForCopies,
} from "./connection.ts";
import { Conversation, type ConversationOptions } from "./conversation.ts";
import { checkCustomer, type Erasure, eraseCustomer, type Owner } from "./customers.ts";
import { query, SHORTEST_POLL_SECONDS, strongQuery, taskPath } from "./requests.ts";
import { readEvents, Stream } from "./streams.ts";

/** The options of `submit` and `run`. */
export interface SubmitOptions extends TaskFields, CustomerOptions {
  /** The task's `ctx.files`. New ones are uploaded first. */
  files?: Iterable<FileInput>;
  /** With the same key, a later call returns the same task. */
  idempotencyKey?: string;
  /** The parent of the task's trace. The default is OpenTelemetry's active span, and null sends none. */
  traceparent?: string | null;
  /** Any other field of `POST /api/v1/tasks`, in camel case. */
  [field: string]: unknown;
}

/** Selects the tasks of `tasks`. */
export interface TaskFilters {
  /** Only this customer's tasks. */
  customer?: string;
  /** Only tasks with this status, such as `failed`. */
  status?: string;
  /** A task must have all of them. */
  tags?: readonly string[];
  /** The most tasks to return; 100 by default. */
  limit?: number;
  /** Any other filter of `GET /api/v1/tasks`, in camel case. */
  [filter: string]: unknown;
}

/** The options of `approve` and `reject`. */
export interface DecisionOptions {
  /** The request that you have reviewed, so that no later one is decided. */
  request?: string;
  /** The step, if the plan has several. */
  step?: string;
  /** The agent gets it with the decision. */
  reason?: string;
}

/** The options of `resume`. */
export interface ResumeOptions {
  /** Discards this checkpoint and the later ones. */
  fromCheckpoint?: string;
  /** That checkpoint's step, if the plan has several. */
  step?: string;
  /** Continues on the workers of this version, without a dry replay. */
  version?: string;
  /** The new total budget. */
  budgetUsd?: number;
  /** Removes the messages with these journal IDs, and discards what followed a received one. */
  dropMessages?: readonly string[];
}

/** A user's decision on an unknown outcome. */
export interface Settlement {
  /** Whether the effect took place. If not, the function runs again. */
  happened: boolean;
  /** The JSON that the checkpoint returns if it has happened; null by default. */
  value?: unknown;
  /** The checkpoint's step, if several have failed at one of this name. */
  step?: string;
}

/** The tasks and the change of a backtest. It needs `since` or `taskIds`. */
export interface BacktestOptions {
  /** The most that its model calls may cost in sum. */
  budgetUsd: number;
  /** The recorded tasks to replay. */
  taskIds?: readonly string[];
  /** Selects the tasks since a time, or within a duration such as `7d`. */
  since?: Date | string;
  /** With `since`, how many of the newest tasks; 100 by default. */
  limit?: number;
  /** The worker version that runs it. The default is the queue's deployed one. */
  version?: string;
  /** Replaces `ctx.model`. */
  model?: string;
  /** Replaces `ctx.prompt`. */
  prompt?: string;
  /** An agent that scores each run that has returned. */
  scorer?: string;
  /** Also runs the unchanged agent this often with fresh model calls, to show how much the model varies. */
  repeat?: number;
  /** Stops waiting. The backtest goes on. */
  signal?: AbortSignal;
}

const TASKS_PER_PAGE = 1_000;
const BACKTEST_POLL_SECONDS = 0.5;
const EVENTS_IDLE_SECONDS = 45;
/** A move waits for a worker's dry replay. */
const MOVE_SECONDS = 90;

/** A `team` without a customer belongs only to the task. */
function tasksOf({ customer, team }: CustomerOptions): Destination {
  if (customer !== undefined) checkCustomer(customer);
  return { tasks: "/tasks", files: "/files", customer: customer === undefined ? undefined : { customer, team } };
}

/** Submits and follows tasks. */
export class Client {
  readonly #connection: Connection;

  /**
   * Sends no request.
   * @param options The cluster and the key. By default they come from the environment.
   */
  constructor(options: ClientOptions = {}) {
    if (typeof options !== "object") throw new TypeError("a client takes options: new Client({ url, token })");
    this.#connection = new Connection(options, this.createTransport(options), this.loader);
  }

  /** @internal */
  protected createTransport(options: ClientOptions): ClientTransport {
    return new FetchTransport(options);
  }

  /** @internal */
  protected get loader(): Loader {
    return loadIfPresent;
  }

  /** Ends unfinished calls. Idle connections do not keep the process alive, so it is optional. */
  close(): void {
    this.#connection.transport.close();
  }

  /**
   * Creates a task once, however often the request is repeated.
   * @param taskType The agent or the type of task.
   * @param parameters The agent's `ctx.parameters`.
   * @param options The task's other fields.
   */
  async submit(taskType: string, parameters: object = {}, options: SubmitOptions = {}): Promise<Task> {
    const fields = { ...options, title: options.title ?? taskType, taskType, parameters };
    return this.#connection.submit(tasksOf(options), fields);
  }

  /**
   * Submits a task and waits for it. Throws `TaskFailed` unless it completes.
   * @param taskType The agent or the type of task.
   * @param parameters The agent's `ctx.parameters`.
   * @param options Those of `submit` and of `wait`.
   */
  run<Data = Json>(
    taskType: string,
    parameters: object = {},
    options: SubmitOptions & WaitOptions = {},
  ): Promise<Task<Data>> {
    return this.#connection.run(tasksOf(options), {
      ...options,
      title: options.title ?? taskType,
      taskType,
      parameters,
    });
  }

  /**
   * Returns a handle to a conversation, which its first message creates.
   * @param agent An agent with `conversation: true`.
   * @param key Names the conversation, in 1 to 256 bytes.
   * @param options Its owner, by default the caller, and its customer.
   */
  conversation(agent: string, key: string, options: ConversationOptions = {}): Conversation {
    return new Conversation(this.#connection, agent, key, options);
  }

  /**
   * Erases a customer's conversations, tasks, files and tokens, and returns when that has finished.
   * @param customer The label that the application has given as `customer`.
   * @param options The `team` or `user` that owns the customer, by default the caller. `timeout` and `signal` end only
   * the wait.
   */
  eraseCustomer(customer: string, options: Owner & WaitOptions = {}): Promise<Erasure> {
    return eraseCustomer(this.#connection, customer, options);
  }

  /**
   * Lists tasks, newest first.
   * @param filters A task must match all of them.
   */
  async tasks({ tags, limit = 100, ...filters }: TaskFilters = {}): Promise<Task[]> {
    const tag = String(tags ?? "") || undefined;
    const tasks: Task[] = [];
    let cursor: string | undefined;
    do {
      const page = { limit: Math.min(limit - tasks.length, TASKS_PER_PAGE), cursor };
      const found = await this.#connection.read(`/tasks${strongQuery({ ...snakeCased(filters), tag, ...page })}`);
      tasks.push(...withFiles(found.tasks, this.#connection.files).map(taskOf));
      cursor = found.next_cursor;
    } while (cursor && tasks.length < limit);
    return tasks;
  }

  /**
   * Returns the task as it is now, without waiting for it to finish.
   * @param taskId The task's ID.
   */
  async get<Data = Json>(taskId: string): Promise<Task<Data>> {
    return this.#connection.task("GET", taskPath(taskId) + strongQuery());
  }

  /**
   * Returns the finished task, whatever its status.
   * @param taskId The task's ID.
   * @param options When to stop waiting; by default never.
   */
  wait<Data = Json>(taskId: string, options: WaitOptions = {}): Promise<Task<Data>> {
    return this.#connection.wait(taskId, options);
  }

  /**
   * Requests the cancellation, and does not wait for it. A result that commits first takes precedence.
   * @param taskId The task's ID.
   * @param options A `reason`, which is stored with the cancellation.
   */
  cancel(taskId: string, options: { reason?: string } = {}): Promise<Task> {
    return this.#control(taskId, "cancel", options);
  }

  /**
   * Approves an approval request.
   * @param taskId The task's ID.
   * @param options The decision. `budgetUsd` replaces the amount of a request for a higher budget.
   */
  approve(taskId: string, options: DecisionOptions & { budgetUsd?: number } = {}): Promise<Task> {
    return this.#control(taskId, "approve", options);
  }

  /**
   * Rejects an approval request. `ctx.approval` then throws `Rejected`.
   * @param taskId The task's ID.
   * @param options The decision.
   */
  reject(taskId: string, options: DecisionOptions = {}): Promise<Task> {
    return this.#control(taskId, "reject", options);
  }

  /**
   * Continues a failed task or a dead letter from its checkpoints, with the same idempotency keys.
   * @param taskId The task's ID.
   * @param options What to discard or change first.
   */
  resume(taskId: string, { fromCheckpoint, ...options }: ResumeOptions = {}): Promise<Task> {
    return this.#control(taskId, "resume", { from: fromCheckpoint, ...options });
  }

  /**
   * Resumes a task that has failed with `outcome_unknown`.
   * @param taskId The task's ID.
   * @param checkpoint The task's `error_details.subject`.
   * @param settlement Whether the effect has happened.
   */
  async settle(taskId: string, checkpoint: string, { happened, value, step }: Settlement): Promise<Task> {
    if (typeof happened !== "boolean") throw new TypeError("settle needs { happened: true } or { happened: false }");
    const settle = { checkpoint, outcome: happened ? "happened" : "run_again", value };
    return this.#control(taskId, "resume", { settle, step });
  }

  /**
   * Moves a waiting task to another version. Throws `APIError` with the code `diverged` if its dry replay does.
   * @param taskId The task's ID.
   * @param version The new worker version.
   * @param options `force` skips the dry replay, and `dryRun` only returns its outcome. `step` selects a step of a
   *   plan.
   */
  async move(
    taskId: string,
    version: string,
    options: { step?: string; force?: boolean; dryRun?: boolean } = {},
  ): Promise<Json> {
    const body = bodyOf({ version, ...options });
    return this.#connection.call("POST", `${taskPath(taskId)}/move`, { body, timeoutSeconds: MOVE_SECONDS });
  }

  /**
   * All that an unfinished or failed task has stored, unredacted, for `replay` in `amas/testing`.
   * @param taskId The task's ID.
   */
  async export(taskId: string): Promise<Json> {
    return this.#connection.read(`${taskPath(taskId)}/export`);
  }

  /**
   * Gives a finished task a score. It replaces an earlier one of the same name.
   * @param taskId The task's ID.
   * @param score From 0 to 1.
   * @param options Its `name` (`overall` by default) and a `comment`.
   */
  async score(taskId: string, score: number, options: { name?: string; comment?: string } = {}): Promise<void> {
    await this.#connection.call("POST", `${taskPath(taskId)}/feedback`, { body: bodyOf({ score, ...options }) });
  }

  /**
   * Replays an agent's recorded tasks with a change, and returns the ended backtest with its runs.
   * @param agent An agent with `recordDays`.
   * @param options The tasks, the change and the budget.
   */
  async backtest(agent: string, { signal, ...options }: BacktestOptions): Promise<Json> {
    let backtest = await this.#connection.call("POST", "/backtests", once({ agent, ...options }));
    while (backtest.status === "running") {
      await sleep(BACKTEST_POLL_SECONDS, signal);
      backtest = await this.#connection.read(`/backtests/${backtest.backtest_id}`);
    }
    return backtest;
  }

  /**
   * What a worker's agent has returned, whatever its size.
   * @param taskId The task's ID.
   * @param options The `step`, if the plan has several.
   */
  async data<Data = Json>(taskId: string, options: { step?: string } = {}): Promise<Data> {
    const data = await this.#connection.read(`${taskPath(taskId)}/data${strongQuery(options)}`);
    return withFiles(data, this.#connection.files);
  }

  /**
   * The entries of the task's journal, oldest first. The `prompt` of a model call has its messages in place.
   * @param taskId The task's ID.
   * @param options The `kinds` of entries to return; all by default.
   */
  async journal(taskId: string, options: { kinds?: readonly string[] } = {}): Promise<Json[]> {
    const kind = String(options.kinds ?? "") || undefined;
    const entries: Json[] = [];
    let cursor: string | undefined;
    do {
      const page = await this.#connection.read(`${taskPath(taskId)}/journal${strongQuery({ kind, cursor })}`);
      for (const entry of page.entries) {
        entry.prompt &&= entry.prompt.map((id: string) => page.messages[id] ?? null);
        entry.tools &&= entry.tools.map((id: string) => page.tools[id] ?? null);
        entries.push(entry);
      }
      cursor = page.next_cursor;
    } while (cursor);
    return entries;
  }

  /**
   * Yields the task's events from its first to its last. A broken stream resumes where it stopped.
   * @param taskId The task's ID.
   * @param options `signal` stops reading.
   */
  async *events(taskId: string, { signal }: { signal?: AbortSignal } = {}): AsyncGenerator<Json> {
    const path = `${taskPath(taskId)}/events${strongQuery()}`;
    const headers: Record<string, string> = {};
    let last = "";
    while (true) {
      const response = await this.#connection.listen(path, { headers, timeoutSeconds: EVENTS_IDLE_SECONDS, signal });
      if (response.status === 204) return;
      for await (const { id, data } of readEvents(response)) {
        if (id) headers["last-event-id"] = id;
        last = data.event ?? last;
        if (data.event) yield data;
      }
      if (/^task_(completed|failed|cancelled)$/.test(last)) return;
      await sleep(SHORTEST_POLL_SECONDS, signal);
    }
  }

  /**
   * What the task's agents emit, until the task finishes. It reconnects by itself.
   * @param taskId The task's ID.
   * @param options The `offset` of the first item (0 by default), and a `signal` that stops reading.
   */
  stream(taskId: string, { offset, signal }: { offset?: number; signal?: AbortSignal } = {}): Stream {
    const path = `${taskPath(taskId)}/stream`;
    const open = (from: string): Promise<Response> => this.#connection.listen(path + strongQuery({ from }), { signal });
    return new Stream(open, offset, this.#connection.files);
  }

  /**
   * Adds a message to the task's mailbox once, however often the request is repeated.
   * @param taskId The task's ID.
   * @param topic The topic of the agent's `ctx.receive` or `ctx.select`.
   * @param value Any JSON.
   * @param options With the same `idempotencyKey`, a later call adds no message.
   */
  async send(
    taskId: string,
    topic: string,
    value: unknown = null,
    options: { idempotencyKey?: string } = {},
  ): Promise<void> {
    const request = withTimeForCopies(once({ topic, value, ...options }));
    await this.#connection.call("POST", `${taskPath(taskId)}/messages`, request);
  }

  /**
   * Uploads a file, and returns `upload:ID` for a task's `target`.
   * @param source Bytes, or a path, whose file is read into memory.
   * @param options Its customer, and its `name`, by default that of the path. Bytes need one.
   */
  async upload(source: string | Uint8Array, options: CustomerOptions & { name?: string } = {}): Promise<string> {
    const name = options.name ?? (typeof source === "string" && source.split(/[/\\]/).at(-1));
    if (!name) throw new TypeError("an upload of bytes needs a name, such as sales.csv");
    const upload = await this.#connection.call("POST", `/uploads${query({ name, ...tasksOf(options).customer })}`, {
      body: (typeof source === "string" ? await readPath(source, this.loader) : source) as Uint8Array,
      headers: { "content-type": "application/octet-stream" },
      timeoutSeconds: TRANSFER_SECONDS,
    });
    return `upload:${upload.upload_id}`;
  }

  /**
   * Stores a file for the parameters of a task, or for a message to one. It expires after 24 hours unless a task names
   * it. The option `files` needs no such call.
   * @param content Bytes, a `Blob`, or the path of a local file.
   * @param options Its name, media type and customer, and a `signal` that stops the upload.
   */
  async createFile(
    content: FileContent,
    options: FileOptions & CustomerOptions & { signal?: AbortSignal } = {},
  ): Promise<File> {
    return this.#connection.createFile(tasksOf(options), uploadOf(content, options), options.signal);
  }

  /**
   * Returns the bytes of a file, after checking their size and digest. `file.save(path)` streams them to a disk.
   * @param file A `File` or its JSON, of a task or a conversation that the caller may read.
   * @param options `signal` stops the download.
   */
  download(file: FileReference, { signal }: { signal?: AbortSignal } = {}): Promise<Uint8Array<ArrayBuffer>> {
    return readFile(file, () => this.#connection.openFile(file, signal));
  }

  async #control(taskId: string, action: string, fields: object): Promise<Task> {
    return this.#connection.task("POST", `${taskPath(taskId)}/${action}`, once(fields));
  }
}
