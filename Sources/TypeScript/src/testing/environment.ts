import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SubmitOptions } from "../client/client.ts";
import type { ConversationChange, TurnOptions } from "../client/conversation.ts";
import { checkCustomer, type Erasure } from "../client/customers.ts";
import { directorySettings } from "../directory/options.ts";
import { APIError } from "../errors.ts";
import {
  checkFiles,
  type FileContent,
  type FileOptions,
  storeFiles,
  type Upload,
  uploadOf,
} from "../transport/file-inputs.ts";
import type { File, FileReference } from "../values/file.ts";
import { restoreItems } from "../values/history-items.ts";
import { type Json, snakeCased } from "../values/json.ts";
import type { Action } from "../worker/context.ts";
import type { Agent, AgentOptions } from "../worker/definitions.ts";
import { checkOptions } from "../worker/operations.ts";
import { Worker } from "../worker/worker.ts";
import { copy } from "./cluster.ts";
import type { MemoryConversation } from "./conversation.ts";
import { type DirectoryFiles, filesOfSnapshot } from "./directory.ts";
import { Driver, type EnvironmentOptions, ReplayError } from "./driver.ts";
import { readStep, restore } from "./export.ts";
import { Run } from "./run.ts";

/** Runs the agents of workers against a cluster in memory. Every action returns when all tasks have finished or wait. */
export class Environment {
  readonly #agents: Map<string, Agent>;
  readonly #driver: Driver;
  readonly #start: number;

  /**
   * Needs no server.
   * @param workers The workers whose agents it runs.
   * @param options How it checks replays, and what it simulates.
   */
  constructor(workers: Worker | readonly Worker[] = [], options: EnvironmentOptions = {}) {
    checkOptions("Environment", options, [
      "interrupt",
      "explicit",
      "loseOutcomes",
      "approveAll",
      "timeout",
      "version",
      "modelsUrl",
      "delayRetries",
    ]);
    if (![undefined, false, true, "end"].includes(options.interrupt))
      throw new TypeError('interrupt must be true, false or "end"');
    const all = [workers].flat().map((worker) => worker.settings);
    if (!all.every(Boolean)) throw new TypeError("an environment takes workers; register a function with env.add");
    this.#agents = new Map(all.flatMap((each) => [...each.agents]));
    const settings = {
      ...(all[0] ?? new Worker("test").settings),
      agents: this.#agents,
      errors: all.flatMap((each) => each.errors),
      version: options.version ?? all.find((each) => each.version)?.version,
      runAhead: all.some((each) => each.runAhead),
      idleSeconds: options.interrupt === "end" ? Infinity : 0,
      isQuiet: true,
      testDirectoryRoot: join(tmpdir(), `amas-test-directories-${process.getuid?.()}`),
    };
    this.#driver = new Driver(settings, options);
    this.#start = this.#driver.cluster.now;
  }

  /** The simulated seconds since the environment was created. */
  get elapsed(): number {
    return (this.#driver.cluster.now - this.#start) / 1_000;
  }

  /**
   * Registers or replaces an agent, also a built-in one that children use. A replaced one keeps its other options.
   * @param id The agent's ID.
   * @param run The agent's function.
   * @param options As for `worker.agent`.
   */
  add<Parameters = Json>(id: string, run: Action<unknown, Parameters>, options: AgentOptions = {}): this {
    if (typeof run !== "function") throw new TypeError("add an agent as env.add(id, function, options)");
    const { directory: given, ...fields } = options;
    const replaced = this.#agents.get(id);
    const definition = { ...replaced?.definition, ...snakeCased(fields), agent_id: id };
    const directory = given === undefined ? replaced?.directory : directorySettings(given);
    this.#agents.set(id, { run, definition, directory });
    return this;
  }

  /**
   * Creates a task, and runs it until it finishes or waits.
   * @param taskType The agent's ID.
   * @param parameters The agent's `ctx.parameters`.
   * @param options As for `client.submit`, but no budget is enforced.
   */
  async submit(taskType: string, parameters: object = {}, options: SubmitOptions = {}): Promise<Run> {
    if (this.#hasTurns(taskType)) throw new Error(`the agent ${taskType} takes only messages; use env.conversation`);
    if (options.customer !== undefined) checkCustomer(options.customer);
    const { cluster } = this.#driver;
    const upload = (each: Upload): Promise<File> => cluster.files.upload(each, options.customer);
    const files = options.files && (await storeFiles(checkFiles(options.files), upload));
    const task = cluster.accept(taskType, { ...snakeCased(options), parameters, files });
    await this.#driver.settle();
    return new Run(this.#driver, task);
  }

  /**
   * Stores an upload, and returns `upload:ID` for a task's `target` or parameters.
   * @param source A path or bytes.
   * @param options Its `name`, by default the path, and its `customer`.
   */
  async upload(
    source: string | Uint8Array,
    { name, customer }: { name?: string; customer?: string } = {},
  ): Promise<string> {
    if (customer !== undefined) checkCustomer(customer);
    if (typeof source !== "string") return this.#driver.cluster.upload(source, name ?? "", customer);
    return this.#driver.cluster.upload(await readFile(source), name ?? source, customer);
  }

  /**
   * Stores a file for parameters or a message, as `client.createFile` does.
   * @param content Bytes, a `Blob`, or the path of a local file.
   * @param options The file's `name`, and optionally its `mediaType` and its `customer`.
   */
  async createFile(content: FileContent, options: FileOptions & { customer?: string } = {}): Promise<File> {
    if (options.customer !== undefined) checkCustomer(options.customer);
    return this.#driver.cluster.files.upload(uploadOf(content, options), options.customer);
  }

  /**
   * Returns the bytes of a file, as `client.download` does.
   * @param file A `File` or its JSON, of any task or conversation of this environment.
   */
  download(file: FileReference): Promise<Uint8Array<ArrayBuffer>> {
    return this.#driver.cluster.files.source.read(file);
  }

  /**
   * Returns a handle to a conversation, which its first message creates.
   * @param agent An agent with `conversation: true`.
   * @param key Names the conversation.
   * @param options Its `customer`.
   */
  conversation(agent: string, key: string, options: { customer?: string } = {}): Conversation {
    if (!this.#hasTurns(agent)) throw new Error(`the agent ${agent} needs the option conversation: true`);
    if (options.customer !== undefined) checkCustomer(options.customer);
    return new Conversation(this.#driver, this.#driver.cluster.conversation(agent, key), options.customer);
  }

  /**
   * Erases a customer's conversations, tasks and files, as `client.eraseCustomer` does.
   * @param customer The label that the test has given them.
   */
  async eraseCustomer(customer: string): Promise<Erasure> {
    checkCustomer(customer);
    const erasure = this.#driver.cluster.eraseCustomer(customer);
    await this.#driver.settle();
    return erasure;
  }

  /**
   * Runs a dry replay of a real task. Throws `ReplayError` if the agent diverges or fails. `run.resume` then continues
   * the task in this environment.
   * @param exported The path of a file from `amas task export`, or the value of `client.export`.
   * @param options The `step`, if the plan has several.
   */
  async replay(exported: string | URL | object, options: { step?: string } = {}): Promise<Run> {
    const step = readStep(exported, options.step);
    if (this.#hasTurns(step.job.agent) && !step.conversation) throw new Error("the export lacks its conversation");
    const task = restore(this.#driver.cluster, step);
    await this.#driver.settle();
    if (task.replay?.outcome === "matches") return new Run(this.#driver, task);
    throw new ReplayError(`${task.agent} cannot replay ${task.id}: ${task.replay?.message}`);
  }

  /**
   * Lets simulated time pass.
   * @param seconds How much.
   */
  async advance(seconds: number): Promise<void> {
    if (!Number.isFinite(seconds) || seconds < 0) throw new RangeError(`${seconds} is not a number of seconds`);
    await this.#driver.skip(this.#driver.cluster.now + Math.ceil(seconds * 1_000));
  }

  /** Ends the attempts that are in memory. An open environment does not keep the process alive. */
  async close(): Promise<void> {
    this.#driver.close(new Error("the environment is closed"));
  }

  #hasTurns(id: string): boolean {
    const agent = this.#agents.get(id);
    if (!agent) throw new Error(`the test has no agent ${id}; it has ${[...this.#agents.keys()].join(", ") || "none"}`);
    return Boolean(agent.definition.conversation);
  }
}

/** One conversation of an `Environment`, with the methods of the client's. */
export class Conversation {
  readonly #driver: Driver;
  readonly #stored: MemoryConversation;
  readonly #customer: string | undefined;

  /** @internal */
  constructor(driver: Driver, stored: MemoryConversation, customer?: string) {
    this.#driver = driver;
    this.#stored = stored;
    this.#customer = customer;
  }

  /**
   * Adds a turn.
   * @param value The agent's `ctx.message`.
   * @param options Those of the client's `send`. `user` becomes `ctx.sender`, and is `test` by default.
   */
  async send(value: unknown, options: TurnOptions & { user?: string } = {}): Promise<Run> {
    const { ifBusy = "queue", user = "test", idempotencyKey } = options;
    const { cluster } = this.#driver;
    const upload = (each: Upload): Promise<File> => cluster.files.upload(each, this.#stored);
    const files = options.files && (await storeFiles(checkFiles(options.files), upload));
    const { agent, current, turns } = this.#stored;
    if (!["queue", "reject", "interrupt", "steer"].includes(ifBusy))
      throw new TypeError("ifBusy must be queue, reject, interrupt or steer");
    const earlier = idempotencyKey && turns.find((task) => task.fields.idempotency_key === idempotencyKey);
    if (earlier) return new Run(this.#driver, earlier);
    if (current && ifBusy === "reject") {
      throw new APIError(409, { type: "conflict", detail: "the conversation has an unfinished turn" });
    }
    this.#stored.label(this.#customer);
    const task = cluster.accept(agent, { ...snakeCased(options), value, files, sender: user }, this.#stored);
    if (current && ifBusy === "interrupt") cluster.cancel(current);
    if (ifBusy === "steer") this.#stored.offer(task);
    await this.#driver.settle();
    return new Run(this.#driver, task);
  }

  /**
   * Sends a message, and returns what the agent returns. Throws `TaskFailed` unless the turn completes.
   * @param value The agent's `ctx.message`.
   * @param options As for `send`, with `user`.
   */
  async ask<Data = Json>(value: unknown, options: TurnOptions & { user?: string } = {}): Promise<Data> {
    const run = await this.send(value, options);
    const data = await run.result<Data>();
    const taker = this.#stored.turns.find(({ id }) => id === run.takenBy);
    return taker ? new Run(this.#driver, taker).result() : data;
  }

  /**
   * Starts a new turn with the message of a failed or cancelled one.
   * @param taskId The `id` of that turn's `Run`. The default is the newest turn.
   */
  async retry(taskId?: string): Promise<Run> {
    const { turns } = this.#stored;
    const failed = taskId === undefined ? turns.at(-1) : turns.find(({ id }) => id === taskId);
    if (!failed) throw new APIError(404, { type: "not_found", detail: "the conversation has no such turn" });
    const task = this.#driver.cluster.retryTurn(this.#stored, failed);
    await this.#driver.settle();
    return new Run(this.#driver, task);
  }

  /** The conversation's document, with its `revision`, `status` and `state`. It is null if it does not exist. */
  async get(): Promise<Json> {
    return this.#driver.cluster.files.decode(this.#stored.document());
  }

  /**
   * The documents of the last turns, newest first.
   * @param limit The most turns to return; 100 by default.
   */
  async turns(limit = 100): Promise<Json[]> {
    return this.#driver.cluster.files.decode(this.#stored.turnDocuments().slice(0, limit));
  }

  /**
   * Sets the state or replaces the history between turns, and returns the conversation's new document.
   * @param revision From `get`.
   * @param change The JSON of the new `state`, of the new `history`, or both.
   */
  async set(revision: string, change: ConversationChange): Promise<Json> {
    this.#stored.set(revision, copy(change));
    return this.get();
  }

  /** The JSON of the state after the last completed turn. */
  async state(): Promise<Json> {
    return this.#driver.cluster.files.decode(this.#stored.state ?? {});
  }

  /**
   * The JSON of the items, oldest first.
   * @param last Returns only this many of the newest. The default is all.
   */
  async history(last = Infinity): Promise<Json[]> {
    const { files } = this.#driver.cluster;
    return last > 0 ? files.decode(await restoreItems(this.#stored.history.slice(-last), files.source)) : [];
  }

  /** The regular files that the completed turns have left in `ctx.directory`. */
  directory(): Promise<DirectoryFiles> {
    return filesOfSnapshot(this.#driver.cluster.files, this.#stored.packs);
  }

  /** Erases the state, the history and the turns. */
  async delete(): Promise<void> {
    this.#driver.cluster.deleteConversation(this.#stored);
    await this.#driver.settle();
  }
}
