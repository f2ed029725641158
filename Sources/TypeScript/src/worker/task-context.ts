import { NonRetryableError } from "../errors.ts";
import type { Job } from "../transport/protocol.ts";
import type { File } from "../values/file.ts";
import type { Json } from "../values/json.ts";
import type { ConversationHistory, Turn, UnfinishedTurn } from "./conversation.ts";

/** The part of a context that describes its task and its turn. */
export class TaskContext<Parameters> {
  /** The task's ID. */
  readonly taskId: string;
  /** The ID of the task's parent. */
  readonly parentId: string | null;
  /** The step's ID in the task's plan. */
  readonly stepId: string;
  /** The agent's ID. */
  readonly agent: string;
  /** From 1. It also increases after a suspension or a resume. */
  readonly attempt: number;
  /** The task's title. */
  readonly title: string;
  /** The task's description. */
  readonly description: string;
  /** The task's type. */
  readonly taskType: string;
  /** The task's target, such as a URL or `upload:ID`. */
  readonly target: string | null;
  /** Who has created the task. */
  readonly createdBy: string;
  /** The label that the application has given to this task, its conversation or an ancestor. */
  readonly customer: string | null;
  /** The task's parameters. Their type is not validated. */
  readonly parameters: Parameters;
  /** The results of the steps and tasks that this step needs. */
  readonly inputs: Record<string, Json>;
  /** The files that the task was submitted with, or those of the turn's message. */
  readonly files: readonly File[];
  /** The agent's prompt, from its definition or from the code of the worker's version. */
  readonly prompt: string;
  /** The agent's model, likewise. */
  readonly model: string;
  /** The task's deadline in RFC 3339. */
  readonly deadline: string | null;
  /** What was left of the task's budget when the attempt began. */
  readonly budgetLeftUsd: number | null;
  /** The W3C trace context, as the parent of your spans. */
  readonly traceparent: string | null;
  /** Whether this is a turn that conversation tokens may read. */
  readonly isPublic: boolean;
  readonly #turn: Turn | undefined;

  /** @internal */
  constructor(job: Job, turn: Turn | undefined) {
    this.taskId = job.task_id;
    this.parentId = job.parent_id ?? null;
    this.stepId = job.step;
    this.agent = job.agent;
    this.attempt = job.attempt;
    this.title = job.title;
    this.description = job.description;
    this.taskType = job.task_type;
    this.target = job.target;
    this.createdBy = job.created_by;
    this.customer = job.customer ?? null;
    this.parameters = job.parameters as Parameters;
    this.inputs = job.inputs;
    // The runner has decoded the references.
    this.files = ((turn ? turn.start.files : job.files) ?? []) as File[];
    this.prompt = job.prompt;
    this.model = job.model;
    this.deadline = job.deadline;
    this.budgetLeftUsd = job.budget_left_usd;
    this.traceparent = job.traceparent;
    this.isPublic = job.conversation?.public ?? false;
    this.#turn = turn;
  }

  /** The value that has started this turn of a conversation. */
  get message(): Json {
    return this.#requireTurn().start.message;
  }

  /** What the sender's page has added to the message, or `undefined`. It is as untrusted as the message. */
  get messageContext(): Json {
    return this.#requireTurn().start.context ?? undefined;
  }

  /** A user's name, `rule:ID`, `task:ID` or `token:ID`. The cluster sets it. */
  get sender(): string {
    return this.#requireTurn().start.sender;
  }

  /** The key of this turn's conversation. */
  get conversationKey(): string {
    return this.#requireTurn().start.key;
  }

  /** The number of this turn, from 1. */
  get turn(): number {
    return this.#requireTurn().start.turn;
  }

  /**
   * The conversation's state. Its changes commit with the turn's result. It is read-only inside a checkpoint, as is
   * `history`.
   */
  get state(): Record<string, Json> {
    return this.#requireTurn().state;
  }

  set state(state: Record<string, Json>) {
    this.#requireTurn().state = state;
  }

  /** The conversation's history, with the same rules as `state`. */
  get history(): ConversationHistory {
    return this.#requireTurn().history;
  }

  /** The turns that have failed or were cancelled since the last completed one, oldest first. */
  get unfinishedTurns(): UnfinishedTurn[] {
    return this.#requireTurn().unfinished;
  }

  #requireTurn(): Turn {
    if (this.#turn) return this.#turn;
    throw new NonRetryableError(`this task is not a turn; register the agent ${this.agent} with conversation: true`);
  }
}
