import { randomUUID } from "node:crypto";
import type { Erasure } from "../client/customers.ts";
import { conversationPath } from "../client/requests.ts";
import { type Json, parse, stringify } from "../values/json.ts";
import { MemoryConversation } from "./conversation.ts";
import { MemoryFiles } from "./files.ts";
import { MemoryTask, type Status, type TurnConversation } from "./task.ts";

const DEFAULT_ATTEMPTS = 3;

/** A value as it is after a request, sharing nothing with the original. */
export function copy(value: unknown): Json {
  return parse(stringify(value));
}

/** Keeps tasks in memory, on a simulated clock in milliseconds. It retries without a backoff. */
export class MemoryCluster {
  now = Date.now();
  readonly tasks: MemoryTask[] = [];
  /** By `upload:ID`. */
  readonly uploads = new Map<string, { name: string; content: Uint8Array; customer?: string }>();
  /** By their paths in the API. */
  readonly conversations = new Map<string, MemoryConversation>();
  readonly files = new MemoryFiles();
  readonly queue = new Set<MemoryTask>();
  readonly leases = new Map<string, MemoryTask>();
  readonly agents: ReadonlyMap<string, { definition: Json }>;
  /** Called after every change that can end a wait or a lease. */
  readonly listeners = new Set<() => void>();
  /** Whether a task waits for the delay of a `RetryLater`. */
  readonly delaysRetries: boolean;
  #finished = 0;

  constructor(agents: ReadonlyMap<string, { definition: Json }>, delaysRetries = false) {
    this.agents = agents;
    this.delaysRetries = delaysRetries;
  }

  /** A conversation without turns does not exist yet. */
  conversation(agent: string, key: string): MemoryConversation {
    const path = conversationPath(agent, key);
    const conversation = this.conversations.get(path) ?? new MemoryConversation(agent, key);
    this.conversations.set(path, conversation);
    return conversation;
  }

  /** Returns the number of its erased files. */
  deleteConversation(conversation: MemoryConversation): number {
    conversation.turns = [];
    conversation.customer = null;
    conversation.endsWithFailure = false;
    conversation.commit({ state: null, replace: true, directory: [] });
    const unfinished = this.tasks.filter((task) => task.root.conversation === conversation && !task.finishedSequence);
    for (const task of unfinished) this.finish(task, "cancelled", "the conversation was deleted");
    return this.files.erase(conversation);
  }

  eraseCustomer(customer: string): Erasure {
    const tasks = this.tasks.filter((task) => task.customer === customer);
    const conversations = [...this.conversations.values()].filter((each) => each.customer === customer);
    let files = this.files.erase(customer);
    for (const conversation of conversations) files += this.deleteConversation(conversation);
    for (const task of tasks) {
      if (!task.finishedSequence) this.finish(task, "cancelled", "the customer was erased");
      files += this.files.erase(task);
      this.tasks.splice(this.tasks.indexOf(task), 1);
    }
    for (const [id, upload] of this.uploads) if (upload.customer === customer && this.uploads.delete(id)) files++;
    const time = new Date(this.now).toJSON();
    const counts = { conversations: conversations.length, tasks: tasks.length, files, tokens: 0 };
    return { status: "finished", started_at: time, finished_at: time, ...counts };
  }

  submit(agent: string, fields: Json, conversation?: TurnConversation): MemoryTask {
    const task = new MemoryTask(agent, copy(fields));
    task.conversation = conversation;
    conversation?.turns.push(task);
    this.tasks.push(task);
    this.#startDeadline(task);
    if (!conversation || conversation.current === task) this.move(task, "queued");
    return task;
  }

  /** Submits a task of the test. The task's owner gets the files that it names. */
  accept(agent: string, { files = [], ...fields }: Json, conversation?: TurnConversation): MemoryTask {
    const stored = files.map((file: Json) => {
      const upload = this.uploads.get(file);
      return upload ? this.files.create(conversation, upload.name, undefined, upload.content) : file;
    });
    const task = this.submit(agent, { ...fields, files: this.files.resolve(undefined, stored) }, conversation);
    this.files.share(task.fields, task.owner);
    return task;
  }

  /** A turn and the steering messages that were stopped with it are retried together, whichever is named. */
  retryTurn(conversation: MemoryConversation, named: MemoryTask): MemoryTask {
    const task = named.stoppedWith && named.stoppedWith.status !== "completed" ? named.stoppedWith : named;
    const repeated = conversation.turns.find(({ retries }) => retries === task);
    if (repeated) return repeated;
    conversation.checkRetry(task);
    const retry = this.#resend(task);
    for (const message of conversation.turns.filter(({ stoppedWith }) => stoppedWith === task)) {
      conversation.offer(this.#resend(message));
    }
    return retry;
  }

  #resend(task: MemoryTask): MemoryTask {
    const retry = this.submit(task.agent, { ...task.fields, idempotency_key: undefined }, task.conversation);
    retry.retries = task;
    return retry;
  }

  upload(content: Uint8Array, name: string, customer?: string): string {
    const upload = `upload:${randomUUID().replaceAll("-", "")}`;
    this.uploads.set(upload, { name, content: Uint8Array.from(content), customer });
    return upload;
  }

  /** Returns the job. */
  claim(task: MemoryTask, version: string | undefined): Json {
    this.move(task, "running");
    task.claims++;
    task.basePacks = task.conversation?.packs ?? [];
    task.lease = randomUUID();
    task.stream.discardUnfinished((name) => task.isStored(name));
    task.unusedResponses = [...task.modelResponses];
    task.usedResponses.clear();
    this.leases.set(task.lease, task);
    return copy(task.job(this.agents.get(task.agent)?.definition, version));
  }

  complete(task: MemoryTask, request: Json): void {
    task.completion = request;
    task.log(request.lines);
    if ("result" in request) {
      task.conversation?.commit(request.conversation);
      this.finish(task, "completed");
    } else if (request.error) {
      this.#fail(task, request.error);
    } else if (request.wait) {
      task.awaited = request.wait;
      task.failures = 0;
      for (const [name, wait] of task.waits) if (!task.awaited.includes(name)) delete wait.approval;
      this.move(task, "waiting");
      this.review(task);
    } else {
      task.replay ??= request.replay;
      this.move(task, request.replay ? "replayed" : "queued");
    }
  }

  #fail(task: MemoryTask, { message, retry = true, retry_after_seconds, diverged, forget = [] }: Json): void {
    for (const name of diverged ? [] : forget) {
      const entry = task.checkpoints.get(name);
      if (entry?.error && entry.once !== "unknown") task.discard(entry);
    }
    task.failures++;
    task.hasFailed = true;
    const hasAttempts = task.failures < (task.fields.max_attempts ?? DEFAULT_ATTEMPTS);
    if (retry && !diverged && hasAttempts) this.#retry(task, retry_after_seconds ?? 0);
    else this.finish(task, task.isCancelling ? "cancelled" : "failed", message);
  }

  #retry(task: MemoryTask, seconds: number): void {
    task.awaited = [];
    this.move(task, "waiting");
    task.retryDeadline = this.now + (this.delaysRetries ? Math.ceil(seconds * 1_000) : 0);
    this.review(task);
  }

  /** A user's cancellation. Unlike an interruption, it also cancels the messages that steer a turn. */
  stop(task: MemoryTask): void {
    for (const turn of task.isCancelling ? [] : task.steeringTurns) {
      turn.stoppedWith = task;
      this.cancel(turn);
    }
    this.cancel(task);
  }

  cancel(task: MemoryTask): void {
    if (!task.finishedSequence && !task.isCancelling) {
      const grace = task.claims > 0 ? this.agents.get(task.agent)?.definition.cancel_grace_seconds : 0;
      task.graceDeadline = this.now + (grace ?? 0) * 1_000;
      if (task.retryDeadline < Infinity) task.retryDeadline = this.now;
      this.review(task);
    }
    for (const child of task.children.values()) if (!child.isDetached) this.cancel(child);
  }

  resume(task: MemoryTask): void {
    task.error = null;
    task.instructions = undefined;
    task.failures = 0;
    task.finishedSequence = 0;
    this.#startDeadline(task);
    this.move(task, "queued");
  }

  nextDeadline(): number {
    return this.tasks
      .filter((task) => !task.finishedSequence)
      .flatMap((task) => [
        task.graceDeadline,
        task.cancelDeadline,
        task.retryDeadline,
        ...[...task.waits.values()].map((wait) => wait.deadline),
      ])
      .reduce((next, moment) => (moment > this.now ? Math.min(next, moment) : next), Infinity);
  }

  advanceTo(moment: number): void {
    this.now = Math.max(this.now, moment);
    for (const task of this.tasks) this.review(task);
  }

  /** Acts on a message, a decision, the end of a child, a cancellation or the time. */
  review(task: MemoryTask): void {
    if (task.finishedSequence) return;
    const isWoken = task.status === "waiting" && task.awaited.some((name) => task.isReady(name, this.now));
    if (task.graceDeadline <= this.now) this.finish(task, "cancelled", "the task was cancelled");
    else if (task.cancelDeadline <= this.now && !task.isCancelling) this.cancel(task);
    else if (isWoken || task.retryDeadline <= this.now) this.move(task, "queued");
    else this.notify();
  }

  finish(task: MemoryTask, status: Status, error: string | null = null): void {
    if (task.conversation?.current === task) task.conversation.endsWithFailure = status === "failed";
    this.#end(task, status, error);
    for (const turn of task.conversation?.turns.filter(({ offeredTo }) => offeredTo === task) ?? []) {
      turn.offeredTo = undefined;
      if (status !== "completed") turn.taker = undefined;
      else if (turn.taker && !turn.finishedSequence) this.#end(turn, status);
    }
    if (task.conversation?.current?.status === "held") this.move(task.conversation.current, "queued");
    if (task.parent) this.review(task.parent);
  }

  /** Also ends the task's lease and its retry delay. */
  move(task: MemoryTask, status: Status): void {
    this.leases.delete(task.lease);
    task.status = status;
    task.retryDeadline = Infinity;
    if (status === "queued") this.queue.add(task);
    else this.queue.delete(task);
    this.notify();
  }

  notify(): void {
    for (const listener of this.listeners) listener();
  }

  /** Returns true after a change that meets the condition, or false after this many real milliseconds. */
  change(milliseconds: number, condition: () => boolean = () => true): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isMet: boolean): void => {
        clearTimeout(timer);
        this.listeners.delete(listener);
        resolve(isMet);
      };
      const listener = (): unknown => condition() && end(true);
      const timer = setTimeout(end, milliseconds, false).unref();
      this.listeners.add(listener);
    });
  }

  #end(task: MemoryTask, status: Status, error: string | null = null): void {
    task.error = error;
    task.finishedSequence = ++this.#finished;
    task.finishedAt = this.now;
    for (const wait of task.waits.values()) delete wait.approval;
    this.move(task, status);
  }

  #startDeadline(task: MemoryTask): void {
    if (task.fields.on_deadline === "cancel") task.cancelDeadline = this.now + task.fields.deadline_seconds * 1_000;
  }
}
