import { isDeepStrictEqual } from "node:util";
import { TaskFailed } from "../client/connection.ts";
import type { File } from "../values/file.ts";
import type { Json } from "../values/json.ts";
import { taskOf } from "../values/task.ts";
import { copy } from "./cluster.ts";
import { type DirectoryFiles, filesOfSnapshot } from "./directory.ts";
import type { Driver } from "./driver.ts";
import type { MemoryTask, Wait } from "./task.ts";

/** A request that awaits a decision. */
export interface ApprovalRequest {
  /** The name that the agent gave it. */
  name: string;
  /** What a user would read. */
  subject: string;
  /** Its details. */
  details: Json;
}

/** The options of `approve` and `reject`. */
interface Decision {
  /** One of `approvals`, or its name. It is needed if several are open. */
  request?: ApprovalRequest | string;
  /** The agent gets it with the decision. */
  reason?: string;
  /** Who decides; `test` by default. */
  user?: string;
}

/** One task of an `Environment`. */
export class Run {
  /** The task's ID. */
  readonly id: string;
  /** The agent's ID. */
  readonly taskType: string;
  /** What the task was submitted with. */
  readonly parameters: Json;
  /** Its `ctx.files`. */
  readonly files: File[];
  readonly #driver: Driver;
  readonly #task: MemoryTask;

  /** @internal */
  constructor(driver: Driver, task: MemoryTask) {
    this.id = task.id;
    this.taskType = task.agent;
    this.#driver = driver;
    this.#task = task;
    this.parameters = this.#decode(task.fields.parameters ?? {});
    this.files = this.#decode(task.fields.files ?? []);
  }

  /** The task's status. It is `replayed` between `env.replay` and `resume`. */
  get status(): "waiting" | "waiting_approval" | "replayed" | "completed" | "failed" | "cancelled" {
    const { status } = this.#task;
    if (this.approval) return "waiting_approval";
    return status === "held" || status === "queued" || status === "running" ? "waiting" : status;
  }

  /** The message of the task's error, or null. */
  get error(): string | null {
    return this.#task.error;
  }

  /** After `env.replay`: how much it has checked. */
  get replaySummary(): string | undefined {
    return this.#task.replay?.message;
  }

  /** How often the agent has run from its first line. */
  get attempts(): number {
    return this.#task.claims;
  }

  /** The JSON of the stored values, by name. */
  get checkpoints(): Record<string, Json> {
    return Object.fromEntries(this.#task.values().map(({ name, value }) => [name, this.#decode(value)]));
  }

  /** The values of its stream, without those that a later attempt has discarded. */
  get emitted(): Json[] {
    return this.#decode(this.#task.stream.values());
  }

  /** The tasks that it has started. */
  get children(): Run[] {
    return [...this.#task.children.values()].map((child) => new Run(this.#driver, child));
  }

  /** The ID of the turn that has taken this turn's message with `ctx.newMessages`, and has completed. */
  get takenBy(): string | null {
    return this.#task.takenBy?.id ?? null;
  }

  /** Its `ctx.customer`. */
  get customer(): string | null {
    return this.#task.customer;
  }

  /** The first request that awaits a decision. */
  get approval(): ApprovalRequest | undefined {
    return this.approvals[0];
  }

  /** All requests that await a decision. */
  get approvals(): ApprovalRequest[] {
    return this.#decode(this.#undecided().map(requestOf));
  }

  /** The `topic` and `value` of the received messages, and then of the unread ones. */
  get messages(): { topic: string; value: Json }[] {
    return this.#task.messages().map(({ topic, value }) => ({ topic, value: this.#decode(value) }));
  }

  /** The regular files of `ctx.directory` in the last snapshot. */
  directory(): Promise<DirectoryFiles> {
    return filesOfSnapshot(this.#driver.cluster.files, this.#task.packs);
  }

  /**
   * Adds a message to the task's mailbox.
   * @param topic The topic of the agent's `ctx.receive` or `ctx.select`.
   * @param value Any JSON.
   * @param options The sender as `user`; `test` by default.
   */
  async send(topic: string, value?: unknown, { user = "test" } = {}): Promise<void> {
    const { cluster } = this.#driver;
    if (this.#task.finishedSequence) throw this.#wrongState("get a message");
    const message = { kind: "message", topic, value: copy(value), sent_by: user };
    cluster.files.share(message, this.#task.owner);
    this.#task.mailbox.push({ message, sentAt: cluster.now });
    cluster.review(this.#task);
    await this.#driver.settle();
  }

  /**
   * Approves an open request.
   * @param decision The options of a decision, or only its request.
   */
  approve(decision: Decision | ApprovalRequest | string = {}): Promise<void> {
    return this.#decide(decision, true);
  }

  /**
   * Rejects an open request.
   * @param decision As for `approve`.
   */
  reject(decision: Decision | ApprovalRequest | string = {}): Promise<void> {
    return this.#decide(decision, false);
  }

  /** Cancels the task, as a user would. */
  async cancel(): Promise<void> {
    this.#driver.cluster.stop(this.#task);
    await this.#driver.settle();
  }

  /**
   * Continues a failed or replayed task from its checkpoints.
   * @param options `fromCheckpoint` discards that checkpoint and the later ones. `dropMessages` removes the messages at
   *   these indexes of `messages`.
   */
  async resume(options: { fromCheckpoint?: string; dropMessages?: readonly number[] } = {}): Promise<void> {
    const { fromCheckpoint, dropMessages } = options;
    const task = this.#task;
    this.#checkResumable();
    if (task.unknownCheckpoint) throw this.#wrongState("be resumed without settle()");
    const first = fromCheckpoint === undefined ? undefined : task.checkpoints.get(fromCheckpoint);
    if (fromCheckpoint !== undefined && !first) {
      const names = [...task.checkpoints.keys()].join(", ");
      throw new RangeError(`${task.agent} has no checkpoint "${fromCheckpoint}"; it has ${names || "none"}`);
    }
    if (dropMessages) task.dropMessages(dropMessages);
    if (first) task.discardFrom(first);
    this.#driver.cluster.resume(task);
    await this.#driver.settle();
  }

  /**
   * Resumes a task that has failed with an unknown outcome.
   * @param checkpoint The checkpoint's name.
   * @param settlement If the effect has `happened`, the checkpoint returns `value`. Otherwise its function runs again.
   */
  async settle(checkpoint: string, { happened, value }: { happened: boolean; value?: unknown }): Promise<void> {
    this.#checkResumable();
    this.#task.settle(checkpoint, happened, copy(value));
    this.#driver.cluster.resume(this.#task);
    await this.#driver.settle();
  }

  /** Skips time until the task has finished, and returns its data. Throws `TaskFailed` unless it completes. */
  async result<Data = Json>(): Promise<Data> {
    const task = this.#task;
    await this.#driver.skip(Infinity, task);
    if (task.status === "completed") return this.#decode(task.completion.result ?? null);
    if (task.finishedSequence)
      throw new TaskFailed(taskOf(this.#decode(task.document())), { cause: task.completion.error?.traceback });
    const waits = this.#driver.cluster.tasks.filter((each) => !each.finishedSequence).map(describeWait);
    throw new Error(`${task.agent} cannot finish: ${[...new Set(waits)].join("; ")}`);
  }

  #decode(json: Json): Json {
    return this.#driver.cluster.files.decode(json);
  }

  #checkResumable(): void {
    const task = this.#task;
    if (task.status !== "failed" && task.status !== "replayed") throw this.#wrongState("be resumed");
    if (task.conversation && task.conversation.turns.at(-1) !== task) {
      throw new Error(`${task.agent} cannot be resumed: its conversation has a later turn`);
    }
  }

  #undecided(): Wait[] {
    const { now } = this.#driver.cluster;
    return [...this.#task.waits.values()].filter((wait) => wait.approval && !this.#task.outcomeOf(wait, now));
  }

  async #decide(given: Decision | ApprovalRequest | string, approved: boolean): Promise<void> {
    const decision = typeof given === "string" || "name" in given ? { request: given } : given;
    const { request, reason = "", user = "test" }: Decision = decision;
    if (!this.approval) throw this.#wrongState("be approved or rejected");
    const [wait, ...others] = this.#undecided().filter(
      (each) => !request || request === each.approval.name || isDeepStrictEqual(copy(request), requestOf(each)),
    );
    if (!wait || others.some((other) => !isDeepStrictEqual(other.approval, wait.approval))) {
      throw new Error(`request must select one of run.approvals: ${this.approvals.map(({ name }) => name).join(", ")}`);
    }
    wait.decision = { kind: "approval", approved, decided_by: user, reason };
    wait.decidedAt = this.#driver.cluster.now;
    this.#driver.cluster.review(this.#task);
    await this.#driver.settle();
  }

  #wrongState(action: string): Error {
    return new Error(
      `${this.taskType} cannot ${action}: its status is ${this.status}${this.error ? ` (${this.error})` : ""}`,
    );
  }
}

function requestOf({ approval: { name, subject, details } }: Wait): ApprovalRequest {
  return { name, subject, details };
}

function describeWait(task: MemoryTask): string {
  if (task.status === "held") return `${task.agent} waits for an earlier turn`;
  if (task.status === "replayed") return `${task.agent} has had its dry replay, and waits for resume()`;
  return `${task.agent} waits in ${[...task.waits.keys()].filter((name) => !task.isStored(name)).join(", ")}`;
}
