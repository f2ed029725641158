/** What an agent's function receives. */

import { setTimeout as sleep } from "node:timers/promises";
import { format } from "node:util";
import { Cancelled, NonRetryableError } from "../errors.ts";
import type { Attempt } from "../replay/attempt.ts";
import { type Body, type BranchOptions, isPatched, runBranch } from "../replay/branches.ts";
import { perform } from "../replay/calls.ts";
import { runContest, signalOf } from "../replay/contests.ts";
import { type Key, labelOf } from "../replay/names.ts";
import type { Operation } from "../replay/operation.ts";
import { IS_RACE, RECORDED_AS, Step, type StepOptions, type ToolStepOptions } from "../replay/steps.ts";
import { PIECES } from "../replay/stream.ts";
import { noteCancellation } from "../replay/triggers.ts";
import type { WaitOptions } from "../replay/waits.ts";
import { type FileContent, type FileOptions, uploadOf } from "../transport/file-inputs.ts";
import type { File } from "../values/file.ts";
import type { Json } from "../values/json.ts";
import { dataItem, reasoningItem, sourceItem } from "../values/parts.ts";
import type { Task } from "../values/task.ts";
import { clean } from "../values/text.ts";
import { contextOfAnyCopy, shared } from "./copies.ts";
import type { LogLevel } from "./log.ts";
import * as operations from "./operations.ts";
import { OtherConversation } from "./other-conversation.ts";
import { branchOf, keyOf, type Place, refuse, runAt, runningPlace } from "./place.ts";
import { TaskContext } from "./task-context.ts";
import { describeToolCall, plainInput } from "./tool-calls.ts";
import { readUpload, saveUpload } from "./uploads.ts";

const PROGRESS_BYTES = 500;
const CANCELLATION_CHECK_SECONDS = 0.25;

/** The function of an agent, a branch or a checkpoint. */
export type Action<Value, Parameters = Json> = (ctx: Context<Parameters>) => Value | PromiseLike<Value>;

/** The contestant of a race that has ended first. */
export type Winner<Contestants extends Record<string, Action<unknown, never>>> = {
  [Name in keyof Contestants]: { key: Name; value: Awaited<ReturnType<Contestants[Name]>> };
}[keyof Contestants];

/** The context of the running agent, branch or checkpoint. */
export function current(): Context {
  const context = ownContext() ?? contextOfAnyCopy();
  if (!context) throw new Error("current() was called outside of an agent");
  return context as Context;
}

function ownContext(): Context | undefined {
  const place = runningPlace();
  return place && new Context(place);
}

shared.contexts.add(ownContext);

export function enter<Value>(place: Place, action: Action<Value>): Value | PromiseLike<Value> {
  return runAt(place, () => action(new Context({ ...place, isUncertain: false })));
}

/** What the function of an agent, a branch or a checkpoint receives. Call its methods without destructuring them. */
export class Context<Parameters = Json> extends TaskContext<Parameters> {
  readonly #place: Place;
  readonly #attempt: Attempt;

  /** @internal */
  constructor(place: Place) {
    super(place.attempt.lease.job, place.turn);
    this.#place = place;
    this.#attempt = place.attempt;
  }

  /** @internal */
  get place(): Place {
    return this.#place;
  }

  /** The worker's version. */
  get version(): string | null {
    return this.#attempt.host.version ?? null;
  }

  /** A UUID that is the same in every attempt. Inside the function of a checkpoint, it is that checkpoint's. */
  get idempotencyKey(): string {
    return keyOf(this.#place);
  }

  /** Aborts when the attempt ends, and in a contestant of `race` when another has won. */
  get signal(): AbortSignal {
    return signalOf(this.#attempt, branchOf(this.#place));
  }

  /** Whether the lease has ended, so that nothing more will be stored. */
  get cancelled(): boolean {
    return this.signal.aborted;
  }

  /** Whether the time for compensation is running. A replay may get another value, so read it in checkpoints. */
  get cancelling(): boolean {
    return this.#attempt.lease.isCancelling;
  }

  /** Whether an earlier attempt has already run this code. Use it for metrics and output, not to choose a path. */
  get replaying(): boolean {
    return Boolean(this.#attempt.lease.job.dry_replay) || branchOf(this.#place).level.order.path.ahead.size > 0;
  }

  /**
   * The path of a directory whose changes commit with the checkpoint that has made them. It is the same on every worker.
   * Use its files only inside checkpoints.
   */
  get directory(): string {
    const { directory } = this.#attempt;
    if (directory) return directory.path;
    throw new NonRetryableError(`ctx.directory needs an option; register the agent ${this.agent} with directory: true`);
  }

  /** The cluster's OpenAI-compatible API. */
  get baseUrl(): string {
    this.#place.models.isInUse = true;
    return this.#place.models.baseUrl;
  }

  /** A key for `baseUrl` that spends this task's budget and ends with the lease. */
  get apiKey(): string {
    return this.#attempt.lease.job.lease;
  }

  /** A `fetch` for `baseUrl` that fails over between nodes. Pass it to the model's client. */
  get fetch(): typeof fetch {
    return async (input, init) => this.#place.models.fetch(branchOf(this.#place), new Request(input, init));
  }

  /** Writes to the task's journal and the worker's logger, except in a replay. Arguments are those of `console`. */
  get log(): Record<LogLevel, (...values: unknown[]) => void> {
    return {
      debug: (...values) => this.#log("debug", values),
      info: (...values) => this.#log("info", values),
      warn: (...values) => this.#log("warn", values),
      error: (...values) => this.#log("error", values),
    };
  }

  /**
   * Calls the function and stores its value or error, or replays what an earlier attempt has stored.
   * @param name The checkpoint's name.
   * @param action It gets its own context. It can run again if its worker dies, unless the checkpoint has `once`.
   * @param options Its key, its retries, and what kind of effect it has.
   */
  step<Value>(name: string, action: Action<Value, Parameters>, options: StepOptions = {}): Promise<Value> {
    return this.#perform(() => {
      if (typeof action !== "function") throw new NonRetryableError(`ctx.step("${name}", …) needs a function`);
      const known = ["key", "retry", "tool", "readOnly", "once", "input", "background", "compensation"];
      operations.checkOptions("ctx.step", options, known);
      operations.checkOptions("retry", options.retry ?? {}, ["attempts", "backoffSeconds", "maxBackoffSeconds", "on"]);
      return this.#newStep(name, this.#bodyOf(action), options, String(action));
    });
  }

  /**
   * Runs each function as a branch, and stores the key and the value or error of the first that ends. A replay runs
   * none of them. The others give up their waits, make no further call, and see `signal` abort. Nothing is undone.
   * @param name The checkpoint's name.
   * @param contestants The functions, by the key that the winner reports.
   * @param options As for `step`.
   */
  race<Contestants extends Record<string, Action<unknown, Parameters>>>(
    name: string,
    contestants: Contestants,
    options: Pick<StepOptions, "key" | "readOnly" | "input" | "compensation"> = {},
  ): Promise<Winner<Contestants>> {
    return this.#perform(() => {
      operations.checkOptions("ctx.race", options, ["key", "readOnly", "input", "compensation"]);
      const actions = Object.entries(contestants ?? {});
      if (
        actions.length === 0 ||
        Array.isArray(contestants) ||
        actions.some(([, each]) => typeof each !== "function")
      ) {
        throw new NonRetryableError(
          `ctx.race("${name}", …) needs functions, as in { timeout: (ctx) => ctx.delay(60) }`,
        );
      }
      const bodies = actions.map(([key, action]): [string, Body] => [key, this.#bodyOf(action)]);
      const all: ToolStepOptions = { ...options, [IS_RACE]: true };
      return this.#newStep(name, (root) => runContest(this.#attempt, root, bodies), all, String(actions));
    });
  }

  /**
   * Runs one of several parallel chains. Its calls are named `NAME:call`, and are counted by themselves.
   * @param name The same in every attempt.
   * @param action The chain. It gets its own context.
   * @param options Whether it runs in the background.
   */
  branch<Value>(name: Key, action: Action<Value, Parameters>, options: BranchOptions = {}): Promise<Value> {
    try {
      operations.checkOptions("ctx.branch", options, ["background"]);
    } catch (error) {
      this.#attempt.fail(error);
    }
    return runBranch(this.#attempt, branchOf(this.#place), name, this.#bodyOf(action), String(action), options);
  }

  /**
   * A checkpoint that chats show as a tool call.
   * @param name The name of the tool and of the checkpoint.
   * @param input The call's arguments.
   * @param action The tool's function.
   * @param options Those of `step`. With `public`, chats also show the input and the result.
   */
  toolCall<Value>(
    name: string,
    input: unknown,
    action: Action<Value, Parameters>,
    { public: isPublic = false, ...options }: StepOptions & { public?: boolean } = {},
  ): Promise<Value> {
    const described: Action<Value> = (ctx) => describeToolCall(ctx.#place, name, input, isPublic, () => action(ctx));
    const all: ToolStepOptions = { tool: name, input: plainInput(input), ...options, [RECORDED_AS]: { action } };
    return this.step(name, described, all);
  }

  /** The time, as a checkpoint: a replay and a backtest get the stored one. */
  now(): Promise<Date> {
    const { transport } = this.#attempt.lease;
    const options: ToolStepOptions = { readOnly: true, [RECORDED_AS]: { isObservation: true } };
    return this.step("now", () => new Date(transport.now?.() ?? Date.now()), options);
  }

  /**
   * False while a replay is in the part that was stored without this call, and true from then on.
   * @param name Names the change to the code.
   */
  patched(name: string): boolean {
    return isPatched(this.#attempt, branchOf(this.#place), name);
  }

  /**
   * Waits for a user's decision while other branches go on. A rejection or the timeout throws `Rejected`.
   * @param name Names the request.
   * @param options What the user sees, and how long to wait.
   */
  approval(name: string, options: operations.ApprovalOptions = {}): Promise<operations.Approval> {
    return this.#perform(() => operations.approval(this.#attempt, name, options));
  }

  /**
   * Waits durably and without a slot.
   * @param when Seconds or a date.
   * @param options Its key, and a signal that gives it up.
   */
  delay(when: operations.When, options: WaitOptions = {}): Promise<void> {
    return this.#perform(() => operations.delay(this.#attempt, when, options));
  }

  /**
   * Waits for the topic's next message, and returns its value.
   * @param topic The topic that the sender names.
   * @param options `signal` gives up the wait. With a `timeout`, the value may be `undefined`.
   */
  receive<Value = Json>(topic: string, options?: { signal?: AbortSignal; timeout?: undefined }): Promise<Value>;
  /**
   * Returns the value of the topic's next message, or `undefined` after the timeout.
   * @param topic The topic that the sender names.
   * @param options When to stop waiting.
   */
  receive<Value = Json>(topic: string, options: operations.ReceiveOptions): Promise<Value | undefined>;
  receive(topic: string, options: operations.ReceiveOptions = {}): Promise<unknown> {
    return this.#perform(() => operations.receive(this.#attempt, topic, options));
  }

  /**
   * Waits for the first of: a message on one of the topics, the end of one of the children, and the timeout.
   * @param topics Up to 32 topics.
   * @param options The children and the timeout.
   */
  async select(topics: readonly string[] = [], options: operations.SelectOptions = {}): Promise<operations.Selected> {
    const first = await this.#perform<Json>(() => operations.select(this.#attempt, topics, options));
    if (first.kind === "timeout") return { kind: "timeout" };
    if (first.kind === "children") return { kind: "child", task: (await this.join([first.task_id]))[0] };
    return { kind: "message", topic: first.topic, value: first.value, sentBy: first.sent_by };
  }

  /**
   * Starts a child task once, and returns its ID.
   * @param taskType An agent of this queue, or one of this agent's `childTaskTypes`.
   * @param parameters The child's `ctx.parameters`.
   * @param options Its other fields, and the key of this call.
   */
  spawn(taskType: string, parameters: object = {}, options: operations.SpawnOptions = {}): Promise<string> {
    return this.#perform(() => operations.spawn(this.#attempt, taskType, parameters, options));
  }

  /**
   * Waits until all the children have finished, and returns them in this order, whatever their status.
   * @param children IDs from `spawn`.
   */
  join<Ids extends readonly string[] | []>(children: Ids): Promise<{ -readonly [Index in keyof Ids]: Task }> {
    if (children?.length === 0) return Promise.resolve([] as Json);
    return this.#perform(() => operations.join(this.#attempt, children));
  }

  /**
   * Cancels a child once, unless it has finished. It does not wait for the child's end; `join` does.
   * @param child An ID from `spawn`.
   */
  cancel(child: string): Promise<void> {
    return this.#perform(() => operations.cancel(this.#attempt, child));
  }

  /**
   * In a descendant of a turn, sends a message to that conversation once, and returns the new turn's ID.
   * @param value The turn's `ctx.message`.
   * @param options The turn's other fields, and the key of this call.
   */
  sendToConversation(value: unknown, options: operations.ReportOptions = {}): Promise<string> {
    return this.#perform(() => operations.sendToConversation(this.#attempt, value, options));
  }

  /**
   * Returns a handle to another conversation of the same owner and customer.
   * @param agent One of this agent's `conversationAgents`.
   * @param key The conversation's key. Its first message creates it.
   * @param options With `shared`, it is a conversation without a customer, which the tasks of all customers may reach.
   */
  conversation(agent: string, key: string, options: { shared?: boolean } = {}): OtherConversation {
    return new OtherConversation(this.#place, agent, key, options);
  }

  /**
   * A checkpoint that takes the messages which were sent to this turn with `ifBusy: "steer"`, and returns their values,
   * oldest first. If the turn does not complete, each becomes a turn of its own. It is refused inside `race`.
   * @param options `key` identifies the call in a replay, as for `step`.
   */
  newMessages<Value = Json>(options: { key?: Key } = {}): Promise<Value[]> {
    return this.#perform(() => operations.newMessages(this.#attempt, branchOf(this.#place), options));
  }

  /**
   * Adds a value to the task's stream, only inside a checkpoint. If its function runs again, its earlier items are
   * discarded.
   * @param value Any JSON. Chats show a string as text of the reply.
   */
  emit(value: unknown): void {
    this.signal.throwIfAborted();
    const { level } = branchOf(this.#place);
    if (!level.call || !level.isOpen) {
      throw refuse(this.#attempt, "ctx.emit works only in a running checkpoint: ctx.step(name, (ctx) => ctx.emit(…))");
    }
    this.#attempt.stream.emit(level.part, value);
  }

  /**
   * Like `emit`, for a piece of the model's reasoning. Chats show consecutive pieces as one block.
   * @param text The next piece.
   */
  emitReasoning(text: string): void {
    if (typeof text !== "string") throw new NonRetryableError("ctx.emitReasoning needs text");
    for (const [piece] of text.matchAll(PIECES)) this.emit(reasoningItem(piece));
  }

  /**
   * Like `emit`, for a page that the reply cites.
   * @param url Chats show it only if it starts with `http://`, `https://` or `/`.
   * @param options The link's `title`.
   */
  emitSource(url: string, options: { title?: string } = {}): void {
    operations.checkOptions("ctx.emitSource", options, ["title"]);
    this.emit(sourceItem(url, options.title));
  }

  /**
   * Like `emit`, for typed data that a chat's page shows in its own way.
   * @param name The type of the part: 1 to 64 letters, digits, `_` and `-`.
   * @param value Any JSON.
   * @param options With an `id`, it replaces the earlier part of the same name and ID.
   */
  emitData(name: string, value: unknown, options: { id?: string } = {}): void {
    operations.checkOptions("ctx.emitData", options, ["id"]);
    this.emit(dataItem(name, value, options.id));
  }

  /** Waits while the cluster is far behind the emitted items. */
  drain(): Promise<void> {
    return this.#attempt.stream.drain();
  }

  /**
   * Reports the step's progress. The next heartbeat carries the latest report.
   * @param percent From 0 to 100.
   * @param message Cut to 500 bytes.
   */
  progress(percent: number, message = ""): void {
    if (this.#attempt.lease.job.dry_replay) return;
    this.#attempt.lease.progress = {
      percent: Math.floor(Math.min(Math.max(percent, 0), 100)) || 0,
      message: clean(message, PROGRESS_BYTES) || undefined,
    };
  }

  /**
   * Sleeps with its slot; see `delay`. It throws `Interrupted` when the attempt ends, and `Cancelled` in a checkpoint.
   * @param seconds How long it sleeps.
   */
  async sleep(seconds: number): Promise<void> {
    const { lease } = this.#attempt;
    const branch = branchOf(this.#place);
    const end = lease.elapsed + seconds;
    for (let left = seconds; left > 0; left = end - lease.elapsed) {
      if (lease.isCancelling && branch.level.call && !branch.isCompensating) {
        branch.isCompensating = true;
        noteCancellation();
        throw new Cancelled();
      }
      await sleep(Math.min(left, CANCELLATION_CHECK_SECONDS) * 1_000);
      this.signal.throwIfAborted();
    }
  }

  /**
   * Stores a file for this task or its conversation. Equal arguments return an equal file, also in a replay. Inside a
   * checkpoint, a replay does not send the bytes again.
   * @param content Bytes, a `Blob`, or the path of a local file.
   * @param options The file's `name`, and optionally its `mediaType`.
   */
  async createFile(content: FileContent, options: FileOptions = {}): Promise<File> {
    operations.checkOptions("ctx.createFile", options, ["name", "mediaType"]);
    this.signal.throwIfAborted();
    return this.#attempt.files.create(uploadOf(content, options));
  }

  /**
   * Downloads an upload, and checks its digest.
   * @param upload An `upload:ID` in the task's target or parameters. The default is the target.
   */
  readUpload(upload = this.target): Promise<Uint8Array> {
    return readUpload(this.#attempt, upload);
  }

  /**
   * Like `readUpload`, but streams to a file, which appears only when its digest has been checked.
   * @param path The file to create or replace.
   * @param upload As for `readUpload`.
   */
  downloadUpload(path: string, upload = this.target): Promise<void> {
    return saveUpload(this.#attempt, upload, path);
  }

  #bodyOf<Value>(action: Action<Value, Parameters>): Body<Value> {
    return (branch) => enter({ ...this.#place, branch }, action);
  }

  #newStep(name: string, body: Body, options: StepOptions, source: string): Step {
    const { turn } = this.#place;
    const watched: Body = turn ? (branch) => turn.watching(() => body(branch)) : body;
    return new Step(this.#attempt, labelOf(name), watched, options, source);
  }

  #perform<Value>(describe: () => Operation): Promise<Value> {
    return perform(this.#attempt, branchOf(this.#place), describe);
  }

  #log(level: LogLevel, values: unknown[]): void {
    if (this.replaying) return;
    const message = this.#attempt.lease.redact(format(...values));
    this.#place.journal.add(level, branchOf(this.#place).level.call?.name, message);
    this.#place.logger?.[level](`${this.agent} ${this.taskId}: ${message}`);
  }
}
