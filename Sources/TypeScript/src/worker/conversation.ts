/** One attempt's view of its conversation, and the change that commits with its result. */

import { NonRetryableError } from "../errors.ts";
import type { Attempt } from "../replay/attempt.ts";
import type { TurnStart } from "../transport/protocol.ts";
import { type File, withFiles } from "../values/file.ts";
import { isMovedItem, restoreItems } from "../values/history-items.ts";
import { type Json, RawJson, stringify } from "../values/json.ts";
import { escaped, fromTyped, toTyped } from "../values/typed.ts";
import { moveLargestItems, moveMedia } from "./history-files.ts";

const PAGE_ITEMS = 1_000;
const REMEDY = "because a replay skips its function. Return the value, and make the change after the checkpoint.";

/** A turn that has failed or was cancelled. */
export interface UnfinishedTurn {
  /** The ID of its task. */
  taskId: string;
  /** `failed` or `cancelled`. */
  status: string;
  /** Its `ctx.sender`. */
  sender: string;
  /** Its `ctx.message`. */
  message: Json;
  /** The files of its message. */
  files: File[];
  /** The JSON of the values that it has stored, by name. */
  checkpoints: Record<string, Json>;
  /** How many further values were too large or too many to keep. */
  omittedCheckpoints: number;
}

export class Turn {
  readonly start: TurnStart;
  readonly history: ConversationHistory;
  readonly #attempt: Attempt;
  readonly #isInCheckpoint: () => boolean;
  readonly #firstState: string;
  /** The copies of the state that running checkpoints have got, by their JSON. */
  readonly #copies = new Map<string, Record<string, Json>>();
  #state: Record<string, Json>;
  /** Counts the uses of the state outside of checkpoints. */
  #uses = 0;

  constructor(attempt: Attempt, start: TurnStart, isInCheckpoint: () => boolean) {
    this.start = withFiles(start, attempt.files);
    this.history = new ConversationHistory(attempt, start.history_length, () => this.#checkWritable("ctx.history"));
    this.#attempt = attempt;
    this.#isInCheckpoint = isInCheckpoint;
    this.#state = fromTyped(start.state ?? {}, attempt.files);
    this.#firstState = encodeState(this.#state);
  }

  get state(): Record<string, Json> {
    if (this.#isInCheckpoint()) return this.#watchedCopy();
    this.#uses++;
    return this.#state;
  }

  set state(state: Record<string, Json>) {
    this.#checkWritable("ctx.state");
    this.#uses++;
    this.#state = state;
  }

  get unfinished(): UnfinishedTurn[] {
    return this.start.unfinished_turns.map(({ task_id, checkpoints, omitted_checkpoints, ...turn }) => {
      const own = checkpoints.filter(({ name }) => !name.startsWith("(attachment) "));
      const values = Object.fromEntries(own.map(({ name, value }) => [name, value]));
      const files = (turn.files ?? []) as File[];
      return { ...turn, taskId: task_id, files, checkpoints: values, omittedCheckpoints: omitted_checkpoints };
    });
  }

  /** Runs a checkpoint's function, and fails the turn if that has changed the state in place. */
  async watching<Value>(action: () => Value | PromiseLike<Value>): Promise<Value> {
    const uses = this.#uses;
    const whole = encodeState(this.#state);
    const members = Object.values(this.#state);
    const encodedMembers = encodeState(members);
    try {
      return await action();
    } finally {
      // A parallel branch may assign to `ctx.state`. Who has changed a value in place cannot be known.
      const isAssigned = this.#uses === uses && encodeState(this.#state) !== whole;
      if (isAssigned || this.#isCopyChanged()) this.#refuse("ctx.state");
      if (encodeState(members) !== encodedMembers) {
        this.#refuse("ctx.state", " Beside a running checkpoint, assign a new value instead of changing one in place.");
      }
    }
  }

  /** The field `conversation` of the completion. Only an agent that uses the gateway can send placeholders to a model. */
  async change(usesGateway: boolean): Promise<object> {
    const encoded = encodeState(this.#state);
    const state = encoded === this.#firstState ? undefined : new RawJson(encoded);
    const directory = this.#attempt.directory?.newSnapshot;
    return { ...(await this.history.change(Buffer.byteLength(state?.text ?? ""), usesGateway)), state, directory };
  }

  /** Checkpoints get copies, so their changes are known to be theirs, even while other branches run. */
  #watchedCopy(): Record<string, Json> {
    const text = encodeState(this.#state);
    const copy = this.#copies.get(text) ?? fromTyped(toTyped(this.#state, "ctx.state"), this.#attempt.files);
    this.#copies.set(text, copy);
    return copy;
  }

  #isCopyChanged(): boolean {
    const isChanged = [...this.#copies].some(([text, copy]) => encodeState(copy) !== text);
    if (this.#attempt.calls.size <= 1) this.#copies.clear();
    return isChanged;
  }

  #checkWritable(subject: string): void {
    if (this.#isInCheckpoint()) this.#refuse(subject);
  }

  #refuse(subject: string, advice = ""): never {
    const error = new NonRetryableError(`${subject} is read-only inside a checkpoint, ${REMEDY}${advice}`);
    this.#attempt.fail(error);
    throw error;
  }
}

function encodeState(state: unknown): string {
  return stringify(toTyped(state, "ctx.state"));
}

function encodeItems(items: Iterable<unknown>): Json[] {
  return toTyped([...items], "an item of ctx.history").map((item: Json) => (isMovedItem(item) ? escaped(item) : item));
}

/** A conversation's items, oldest first. Reading downloads only what it needs, and returns copies. */
export class ConversationHistory<Item = Json> {
  readonly #attempt: Attempt;
  readonly #checkWritable: () => void;
  /** The downloaded items of earlier turns, by index. */
  readonly #stored = new Map<number, Json>();
  #storedLength: number;
  #added: Json[] = [];
  #isReplaced = false;

  /** @internal */
  constructor(attempt: Attempt, length: number, checkWritable: () => void) {
    this.#attempt = attempt;
    this.#checkWritable = checkWritable;
    this.#storedLength = length;
    const tail = attempt.lease.job.conversation?.history_tail ?? [];
    this.#remember(tail, length - tail.length);
  }

  /** The number of items. */
  get length(): number {
    return this.#storedLength + this.#added.length;
  }

  /**
   * Adds an item at the end.
   * @param item It is copied.
   */
  append(item: Item): void {
    this.extend([item]);
  }

  /**
   * Adds items at the end.
   * @param items Oldest first.
   */
  extend(items: Iterable<Item>): void {
    this.#checkWritable();
    this.#added = this.#added.concat(encodeItems(items));
  }

  /**
   * Makes these items the whole history, for example a summary and the newest ones.
   * @param items Oldest first.
   */
  replace(items: Iterable<Item>): void {
    this.#checkWritable();
    this.#added = encodeItems(items);
    this.#storedLength = 0;
    this.#isReplaced = true;
  }

  /** Removes all items. */
  clear(): void {
    this.replace([]);
  }

  /** Removes and returns the newest item. If an earlier turn has added it, all the others are stored again. */
  async pop(): Promise<Item | undefined> {
    this.#checkWritable();
    if (this.#added.length === 0) this.replace(await this.slice());
    return fromTyped(this.#added.pop(), this.#attempt.files);
  }

  /**
   * The newest items, oldest first.
   * @param count The most items to return.
   */
  last(count: number): Promise<Item[]> {
    return this.slice(Math.max(this.length - count, 0));
  }

  /**
   * Returns a range of the items. As for an array, a negative index counts from the end.
   * @param start The first index; 0 by default.
   * @param end The index after the last; `length` by default.
   */
  async slice(start = 0, end = this.length): Promise<Item[]> {
    const indexOf = (given: number): number => (given < 0 ? Math.max(this.length + given, 0) : given);
    const first = indexOf(start);
    const storedEnd = Math.min(indexOf(end), this.#storedLength);
    const added = this.#added.slice(Math.max(first - this.#storedLength, 0), indexOf(end) - storedEnd);
    let items: Json[] = [];
    for (let index = first; index < storedEnd; index++) {
      if (!this.#stored.has(index)) await this.#download(index, Math.min(storedEnd - index, PAGE_ITEMS));
      items.push(this.#stored.get(index));
    }
    if (items.some(isMovedItem)) items = await this.#restore(items, first);
    return fromTyped([...items, ...added], this.#attempt.files);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item> {
    for (let start = 0; start < this.length; start += PAGE_ITEMS) yield* await this.slice(start, start + PAGE_ITEMS);
  }

  /** Always throws. Otherwise a request to a model would silently have `{}` in place of the messages. */
  toJSON(): never {
    throw new NonRetryableError(
      "ctx.history is not an array; use await ctx.history.slice() or ctx.history.last(count)",
    );
  }

  /** @internal */
  async change(stateBytes: number, movesMedia: boolean): Promise<object> {
    const { files } = this.#attempt;
    const items = this.#added;
    const replace = this.#isReplaced;
    if (!files.areAvailable) return { append: items, replace };
    if (movesMedia) await moveMedia(items, files);
    return { append: await moveLargestItems(items, stateBytes, files), replace };
  }

  async #restore(items: Json[], start: number): Promise<Json[]> {
    const restored = await this.#attempt.request(() => restoreItems(items, this.#attempt.files));
    this.#remember(restored, start);
    return restored;
  }

  async #download(start: number, limit: number): Promise<void> {
    const page = await this.#attempt.request(() => this.#attempt.lease.read("history", { start, limit }));
    this.#remember(page.items, start);
  }

  #remember(items: Json[], start: number): void {
    for (const [offset, item] of items.entries()) this.#stored.set(start + offset, item);
  }
}
