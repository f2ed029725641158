import { randomUUID } from "node:crypto";
import { APIError } from "../errors.ts";
import type { Json } from "../values/json.ts";
import type { MemoryTask } from "./task.ts";

const TAIL_ITEMS = 200;
const PAGE_ITEMS = 1_000;
const UNFINISHED_TURNS = 16;

export const OTHER_CUSTOMER: string =
  "the conversation has another customer or none; it keeps its first one, and an agent reaches one without a " +
  "customer only as shared";

/** What the cluster in memory knows about one conversation. */
export class MemoryConversation {
  readonly agent: string;
  readonly key: string;
  /** Their fields have `sender`, and the message as `value`. */
  turns: MemoryTask[] = [];
  customer: string | null = null;
  /** Whether the last turn that has run has failed. */
  endsWithFailure = false;
  state: Json = null;
  history: Json[] = [];
  /** The snapshot of its directory. */
  packs: string[] = [];
  #revision = randomUUID();
  readonly #directoryKey = `conversation-${randomUUID()}`;

  constructor(agent: string, key: string) {
    this.agent = agent;
    this.key = key;
  }

  get current(): MemoryTask | undefined {
    return this.turns.find((task) => !task.finishedSequence);
  }

  /** The turns without those whose messages another one has taken. */
  get #ownTurns(): MemoryTask[] {
    return this.turns.filter((task) => !task.taker);
  }

  /** The conversation as `GET` returns it, or null if it does not exist. */
  document(): Json {
    if (this.turns.length === 0) return null;
    const { agent, key, customer, state, current } = this;
    let status = this.endsWithFailure ? "failed" : "idle";
    if (current)
      status = [...current.waits.values()].some((wait) => wait.approval && !wait.decision)
        ? "waiting_approval"
        : "running";
    const sizes = { turns: this.turns.length, history_length: this.history.length };
    return { agent, key, customer, status, state, revision: this.#revision, ...sizes };
  }

  /** Its turns as `GET` returns them, newest first. */
  turnDocuments(): Json[] {
    const documents = this.turns.map(({ id, fields, status, finishedSequence, taker, retries }, position) => ({
      number: position + 1,
      task_id: id,
      sender: fields.sender,
      message: fields.value ?? null,
      files: fields.files ?? [],
      context: fields.context ?? null,
      status: finishedSequence ? status : null,
      taken_by: taker?.id ?? null,
      retries: retries?.id ?? null,
    }));
    return documents.reverse();
  }

  /** Takes the customer of a message. The first one stays. */
  label(customer: string | undefined): void {
    if (customer !== undefined && this.customer !== null && customer !== this.customer) {
      throw wrongState(OTHER_CUSTOMER);
    }
    this.customer ??= customer ?? null;
  }

  /** Offers the message of a new turn to the running one, if it may steer that. */
  offer(task: MemoryTask): void {
    const turn = this.current;
    if (!turn || turn === task || turn.isCancelling || task.fields.files.length > 0) return;
    if (task.isPublic === turn.isPublic && (turn.isFromToken || !task.isFromToken)) task.offeredTo = turn;
  }

  /** Throws unless a new turn may repeat this one. */
  checkRetry(task: MemoryTask): void {
    if (task.status !== "failed" && task.status !== "cancelled") {
      throw wrongState("only a failed or cancelled turn can be retried");
    }
    if (task.taker) throw wrongState("another turn has taken this message, so it would be handled twice");
    const turns = this.#ownTurns;
    if (turns.slice(turns.indexOf(task)).some(({ status }) => status === "completed")) {
      throw wrongState("a later turn has completed");
    }
    if (
      [...task.checkpoints.values()].some(
        ({ once, pending }) => (once && pending) || (once === "unknown" && task.unknownCheckpoint),
      )
    ) {
      throw wrongState(
        "the turn has a checkpoint with once whose outcome is unknown; settle it, or send a new message",
      );
    }
  }

  /** Sets the state or replaces the history between turns. */
  set(revision: string, { state, history }: Json): void {
    if (state === undefined && history === undefined) throw invalid("state or history is required");
    if (state !== undefined && (typeof state !== "object" || state === null || Array.isArray(state))) {
      throw invalid("state: must be an object");
    }
    if (history !== undefined && !Array.isArray(history)) throw invalid("history: must be an array");
    if (this.turns.length === 0) throw new APIError(404, { type: "not_found", detail: "conversation not found" });
    if (this.current) throw wrongState("the conversation has an unfinished turn");
    if (revision !== this.#revision) throw wrongState("the revision is not current; read the conversation again");
    this.commit({ state, append: history, replace: history !== undefined });
  }

  /** The `conversation` of a turn's job. */
  opening(task: MemoryTask): Json {
    const { sender, value: message = null, files, context } = task.fields;
    const position = this.turns.indexOf(task);
    const earlier = this.turns
      .slice(0, position)
      .filter((each) => !each.taker)
      .slice(-UNFINISHED_TURNS);
    const unfinished = earlier.slice(earlier.findLastIndex((each) => each.status === "completed") + 1).map(describe);
    const exported = task.exported?.conversation?.start;
    const turn = {
      key: this.key,
      turn: exported?.turn ?? position + 1,
      public: task.isPublic,
    };
    const memory = {
      state: this.state,
      history_length: this.history.length,
      directory: { key: this.#directoryKey, packs: this.packs },
      unfinished_turns: exported?.unfinished_turns ?? unfinished,
    };
    return {
      ...turn,
      start: { ...turn, sender, message, files, context, ...memory },
      history_tail: this.history.slice(-TAIL_ITEMS),
    };
  }

  page({ start, limit = PAGE_ITEMS }: Json): Json {
    const { length } = this.history;
    const first = start < 0 ? Math.max(0, length + start) : start;
    return { items: this.history.slice(first, first + Math.min(limit, PAGE_ITEMS)), start: first, length };
  }

  commit({ state = this.state, append = [], replace, directory = this.packs }: Json = {}): void {
    this.#revision = randomUUID();
    this.packs = directory;
    this.state = state;
    this.history = replace ? append : [...this.history, ...append];
  }
}

export function invalid(detail: string): APIError {
  return new APIError(422, { type: "validation", detail });
}

function wrongState(detail: string): APIError {
  return new APIError(409, { type: "wrong_state", detail });
}

function describe(task: MemoryTask): Json {
  const { sender, value: message, files } = task.fields;
  const checkpoints = task.values().map(({ name, value }) => ({ name, value }));
  return { task_id: task.id, status: task.status, sender, message, files, checkpoints, omitted_checkpoints: 0 };
}
