/** What the cluster in memory knows about one task. Its `Json` values have the form of the worker protocol. */

import { randomUUID } from "node:crypto";
import type { Json } from "../values/json.ts";
import { isInside } from "./model-responses.ts";
import { MemoryStream } from "./stream.ts";

/** A turn is `held` until the earlier ones have finished. */
export type Status = "held" | "queued" | "running" | "waiting" | "replayed" | "completed" | "failed" | "cancelled";

export interface Wait {
  topics: string[];
  children: MemoryTask[];
  needsAll: boolean;
  deadline: number;
  /** The request, unless it is withdrawn. */
  approval?: Json;
  decision?: Json;
  decidedAt?: number;
}

/** The conversation of a turn. `MemoryConversation` implements it. */
export interface TurnConversation {
  readonly agent: string;
  readonly turns: MemoryTask[];
  readonly packs: string[];
  readonly current: MemoryTask | undefined;
  readonly customer: string | null;
  endsWithFailure: boolean;
  opening(task: MemoryTask): Json;
  page(request: Json): Json;
  commit(change?: Json): void;
}

export class MemoryTask {
  id = `task_${randomUUID().replaceAll("-", "")}`;
  readonly agent: string;
  /** The body of `POST /api/v1/tasks`. */
  readonly fields: Json;
  status: Status = "held";
  parent: MemoryTask | undefined;
  isDetached = false;
  conversation: TurnConversation | undefined;
  /** The running turn that may take this turn's message. */
  offeredTo: MemoryTask | undefined;
  /** The running or completed turn that has taken it, even if this task has been cancelled. */
  taker: MemoryTask | undefined;
  /** The turn whose cancellation has cancelled this steering message. */
  stoppedWith: MemoryTask | undefined;
  /** The turn that this one repeats. */
  retries: MemoryTask | undefined;
  readonly children = new Map<string, MemoryTask>();
  readonly checkpoints = new Map<string, Json>();
  readonly waits = new Map<string, Wait>();
  readonly stream = new MemoryStream();
  readonly lines: Json[] = [];
  /** The `percent` and `message` of its last heartbeat that had them. */
  progress: Json = {};
  mailbox: { message: Json; sentAt: number }[] = [];
  /** The waits that end its suspension. */
  awaited: string[] = [];
  lease = "";
  claims = 0;
  /** Since its last suspension or message. */
  failures = 0;
  hasFailed = false;
  lastSequence = 0;
  /** The snapshot of the directory that its last claim has started from. */
  basePacks: string[] = [];
  /** Orders the ends of tasks. It is 0 for an unfinished one. */
  finishedSequence = 0;
  finishedAt = 0;
  graceDeadline = Infinity;
  cancelDeadline = Infinity;
  /** The end of the delay that a failed attempt has set, during which the task is waiting. */
  retryDeadline = Infinity;
  /** The body of the last `complete`. */
  completion: Json = {};
  error: string | null = null;
  /** The prompt and the model of its first claim. */
  instructions: Json;
  /** The step of an export, whose first claim is a dry replay with the outcome `replay`. */
  exported: Json;
  replay: Json;
  /** From an export, or stored for `replayModelCalls`. */
  modelResponses: Json[] = [];
  /** Those that this attempt has not had. */
  unusedResponses: Json[] = [];
  /** Those that it has had, by the call's name and idempotency key. */
  readonly usedResponses = new Map<string, Json>();

  constructor(agent: string, fields: Json) {
    this.agent = agent;
    this.fields = fields;
  }

  get isCancelling(): boolean {
    return this.graceDeadline < Infinity;
  }

  get isDry(): boolean {
    return Boolean(this.exported) && !this.replay;
  }

  /** The checkpoint whose unknown outcome has failed it. */
  get unknownCheckpoint(): string | undefined {
    return this.status === "failed" ? this.completion.error?.outcome_unknown : undefined;
  }

  /** The nearest turn among it and its ancestors, or else the first ancestor. */
  get root(): MemoryTask {
    return this.conversation ? this : (this.parent?.root ?? this);
  }

  get customer(): string | null {
    const { conversation, fields, exported } = this.root;
    return conversation ? conversation.customer : (fields.customer ?? exported?.job.customer ?? null);
  }

  /** Whether a token has sent this turn. */
  get isFromToken(): boolean {
    return this.fields.sender.startsWith("token:");
  }

  /** Whether tokens may read this turn. */
  get isPublic(): boolean {
    return Boolean(this.fields.public) || this.isFromToken;
  }

  /** The turn that has completed with this turn's message. */
  get takenBy(): MemoryTask | undefined {
    return this.status === "completed" ? this.taker : undefined;
  }

  /** The unfinished turns whose messages are offered to this turn, or taken by it. */
  get steeringTurns(): MemoryTask[] {
    return this.conversation?.turns.filter((each) => each.offeredTo === this && !each.finishedSequence) ?? [];
  }

  /** What its files belong to. */
  get owner(): object {
    return this.root.conversation ?? this.root;
  }

  /** The last snapshot of its directory. */
  get packs(): string[] {
    return this.values().findLast(({ directory }) => directory)?.directory.packs ?? this.basePacks;
  }

  get depth(): number {
    return this.parent ? this.parent.depth + 1 : 0;
  }

  /** Reserving a name and filling it each take a new sequence number. */
  store({ name, call = null }: Json, content: Json): void {
    this.checkpoints.set(name, { name, call, sequence: ++this.lastSequence, ...content });
    // After an error a wait keeps its timeout, in case that a later attempt forgets the error.
    if ("value" in content) this.waits.delete(name);
    else delete this.waits.get(name)?.approval;
  }

  /** A call that the worker can recognise keeps its name and its sequence number. */
  discard({ name, call, sequence }: Json, flags: object = {}): void {
    if (call) this.checkpoints.set(name, { name, call, sequence, pending: true, ...flags });
    else this.checkpoints.delete(name);
  }

  /** Applies a user's decision on an unknown outcome. */
  settle(name: string, happened: boolean, value: Json): void {
    const entry = this.checkpoints.get(name);
    if (entry?.once !== "unknown" && entry?.once !== "settled") {
      throw new RangeError(`${this.agent} has no checkpoint "${name}" whose outcome is unknown`);
    }
    if (happened) this.store(entry, { value, once: "settled" });
    else this.discard(entry, { discarded: true });
  }

  /** The completion may repeat the lines that are being sent. */
  log(lines: Json[] = []): void {
    const last = this.lines.at(-1)?.attempt === this.claims ? this.lines.at(-1).number : 0;
    for (const line of lines) if (line.number > last) this.lines.push({ ...line, attempt: this.claims });
  }

  isStored(name: string): boolean {
    return this.checkpoints.has(name) && !this.checkpoints.get(name).pending;
  }

  /** The checkpoints that have a value, in the order of storing. */
  values(): Json[] {
    return [...this.checkpoints.values()].filter((entry) => "value" in entry).sort((a, b) => a.sequence - b.sequence);
  }

  outcomeOf(wait: Wait, now: number): Json {
    if (this.isCancelling) return { kind: "cancelled" };
    if (wait.decision) return wait.decision;
    const mail = this.mailbox.find(
      ({ message, sentAt }) => wait.topics.includes(message.topic) && sentAt <= wait.deadline,
    );
    if (mail) return mail.message;
    const finished = wait.children.filter((child) => child.finishedSequence);
    const [first] = finished.sort((a, b) => a.finishedSequence - b.finishedSequence);
    if (first && !wait.needsAll) return { kind: "children", task_id: first.id };
    if (first && finished.length === wait.children.length) return { kind: "children" };
    return wait.deadline <= now ? { kind: "timeout" } : null;
  }

  /** When the wait became ready, or else when it times out. */
  readyAt(wait: Wait, now: number): number {
    const outcome = this.outcomeOf(wait, now);
    if (!outcome || outcome.kind === "timeout") return wait.deadline;
    if (outcome.kind === "cancelled") return now;
    if (outcome.kind === "approval") return wait.decidedAt ?? now;
    if (outcome.kind === "message") return this.mailbox.find(({ message }) => message === outcome)?.sentAt ?? now;
    const ends = wait.children.filter((child) => child.finishedSequence).map((child) => child.finishedAt);
    return ends.reduce((a, b) => (wait.needsAll ? Math.max(a, b) : Math.min(a, b)));
  }

  isReady(name: string, now: number): boolean {
    const wait = this.waits.get(name);
    return !wait || this.isStored(name) || this.outcomeOf(wait, now) !== null;
  }

  /** The received messages in order, and then the unread ones. */
  messages(): Json[] {
    return [...this.#receipts().map((entry) => entry.value), ...this.mailbox.map((mail) => mail.message)];
  }

  /** Discards the first wait that has received one of these messages, and everything that was stored later. */
  dropMessages(positions: readonly number[]): void {
    const messages = this.messages();
    const unknown = positions.find((position) => !messages[position]);
    if (unknown !== undefined) throw new RangeError(`${this.agent} has no message at position ${unknown}`);
    const receipts = this.#receipts();
    const first = Math.min(...positions, receipts.length);
    const kept = messages.filter((_, position) => position >= first && !positions.includes(position));
    this.mailbox = kept.map((message) => ({ message, sentAt: 0 }));
    const start = receipts[first]?.sequence ?? Infinity;
    for (const entry of this.checkpoints.values()) {
      if (entry.sequence >= start) this.#discardAtResume(entry, true);
    }
    this.modelResponses = this.modelResponses.filter(({ sequence = 0 }) => sequence < start);
  }

  /** Discards this checkpoint, those inside it and all later ones. Their messages return to the mailbox. */
  discardFrom({ name, sequence: start }: Json): void {
    const isDiscarded = (entry: Json): boolean => entry.sequence >= start || entry.name.startsWith(`${name}/`);
    const receipts = this.#receipts().filter(isDiscarded);
    this.mailbox.unshift(...receipts.map(({ value }) => ({ message: value, sentAt: 0 })));
    const entries = [...this.checkpoints.values()].filter(isDiscarded);
    for (const entry of entries) this.#discardAtResume(entry, entry.follows_dropped_message);
    delete this.checkpoints.get(name)?.once;
    this.modelResponses = this.modelResponses.filter(
      (each) => (each.sequence ?? 0) < start && !isInside(each, entries),
    );
  }

  /** Only a resume from a checkpoint with `once` itself calls its function again. */
  #discardAtResume(entry: Json, followsDroppedMessage: boolean | undefined): void {
    const once = entry.once && "started";
    this.discard(entry, { discarded: true, follows_dropped_message: followsDroppedMessage, once });
  }

  #receipts(): Json[] {
    return this.values().filter(({ value }) => value?.kind === "message" && "sent_by" in value);
  }

  job(definition: Json, version: string | undefined): Json {
    this.instructions ??= { prompt: definition.prompt ?? "", model: definition.model ?? "auto" };
    return {
      task_id: this.id,
      parent_id: this.parent?.id ?? null,
      step: this.agent,
      agent: this.agent,
      task_type: this.agent,
      queue: "test",
      idempotency_key: this.id,
      title: this.fields.title ?? this.agent,
      description: this.fields.description ?? "",
      target: this.fields.target ?? null,
      parameters: this.fields.parameters ?? {},
      inputs: this.fields.inputs ?? {},
      // Those of a turn belong to its message.
      files: this.conversation ? [] : this.fields.files,
      budget_left_usd: this.fields.budget_usd ?? null,
      created_by: "test",
      customer: this.customer,
      replay_model_calls: definition.replay_model_calls ?? false,
      cancel_grace_seconds: definition.cancel_grace_seconds ?? 0,
      deadline: null,
      traceparent: null,
      ...this.instructions,
      ...this.exported?.job,
      lease: this.lease,
      lease_seconds: 3,
      attempt: this.claims,
      version: version ?? null,
      cancelling: this.isCancelling,
      conversation: this.conversation?.opening(this) ?? null,
      has_checkpoints: this.checkpoints.size > 0,
      deferred: false,
      dry_replay: this.isDry,
      features: ["chats", "directories", "divergence", "files", "flush", "once"],
    };
  }

  /** The task as a join returns it. */
  document(): Json {
    const reason = this.status === "failed" ? failureReason(this.completion.error) : this.status;
    return {
      task_id: this.id,
      title: this.fields.title ?? this.agent,
      task_type: this.agent,
      status: this.status,
      result: this.status === "completed" && !this.takenBy ? { data: this.completion.result } : null,
      summary: this.completion.summary ?? null,
      error_details: this.error === null ? null : { reason, message: this.error, subject: this.unknownCheckpoint },
      cost_usd: 0,
      execution_metadata: { customer: this.customer ?? undefined, taken_by: this.takenBy?.id },
    };
  }
}

function failureReason({ diverged, outcome_unknown, rejected, retry = true }: Json): string {
  if (outcome_unknown) return "outcome_unknown";
  if (diverged) return "diverged";
  if (rejected) return "rejected";
  return retry ? "max_attempts" : "agents_failed";
}
