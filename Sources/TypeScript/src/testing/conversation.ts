import { randomUUID } from "node:crypto";
import type { Json } from "../values/json.ts";
import type { MemoryTask } from "./task.ts";

const TAIL_ITEMS = 200;
const PAGE_ITEMS = 1_000;
const UNFINISHED_TURNS = 16;

/** What the cluster in memory knows about one conversation. */
export class MemoryConversation {
  readonly agent: string;
  readonly key: string;
  /** Their fields have `sender`, and the message as `value`. */
  turns: MemoryTask[] = [];
  state: Json = null;
  history: Json[] = [];
  /** The snapshot of its directory. */
  packs: string[] = [];
  readonly #directoryKey = `conversation-${randomUUID()}`;

  constructor(agent: string, key: string) {
    this.agent = agent;
    this.key = key;
  }

  get current(): MemoryTask | undefined {
    return this.turns.find((task) => !task.finishedSequence);
  }

  /** The `conversation` of a turn's job. */
  opening(task: MemoryTask): Json {
    const { sender, value: message = null, files } = task.fields;
    const position = this.turns.indexOf(task);
    const earlier = this.turns.slice(0, position).slice(-UNFINISHED_TURNS);
    const unfinished = earlier.slice(earlier.findLastIndex((each) => each.status === "completed") + 1).map(describe);
    const exported = task.exported?.conversation?.start;
    const turn = {
      key: this.key,
      turn: exported?.turn ?? position + 1,
      public: task.fields.public || sender.startsWith("token:"),
    };
    const memory = {
      state: this.state,
      history_length: this.history.length,
      directory: { key: this.#directoryKey, packs: this.packs },
      unfinished_turns: exported?.unfinished_turns ?? unfinished,
    };
    return {
      ...turn,
      start: { ...turn, sender, message, files, ...memory },
      history_tail: this.history.slice(-TAIL_ITEMS),
    };
  }

  page({ start, limit = PAGE_ITEMS }: Json): Json {
    const { length } = this.history;
    const first = start < 0 ? Math.max(0, length + start) : start;
    return { items: this.history.slice(first, first + Math.min(limit, PAGE_ITEMS)), start: first, length };
  }

  commit({ state = this.state, append = [], replace, directory = this.packs }: Json = {}): void {
    this.packs = directory;
    this.state = state;
    this.history = replace ? append : [...this.history, ...append];
  }
}

function describe(task: MemoryTask): Json {
  const { sender, value: message, files } = task.fields;
  const checkpoints = task.values().map(({ name, value }) => ({ name, value }));
  return { task_id: task.id, status: task.status, sender, message, files, checkpoints, omitted_checkpoints: 0 };
}
