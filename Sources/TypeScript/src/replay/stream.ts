/** Sends the items that checkpoints emit. */

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { NonRetryableError } from "../errors.ts";
import type { Lease } from "../transport/lease.ts";
import { RawJson, stringify } from "../values/json.ts";

const INTERVAL_MILLISECONDS = 25;
const ITEM_BYTES = 64 << 10;
/** Each piece of a longer string fits into an item, even if all its characters are escaped. */
export const PIECES = /.{1,10000}/gsu;
/** In characters, each of which has up to three bytes. */
const REQUEST_LENGTH = 96 << 10;
const WRITE_OVERHEAD = 512;
const BACKLOG_LENGTH = 1 << 20;
const LONGEST_BACKLOG = 64 << 20;

/** What one call of a checkpoint's function emits. Its items are kept or discarded with the outermost checkpoint. */
export class Part {
  readonly name = randomUUID();
  readonly lineage: Part[];
  /** This part and those inside it, as far as they have items. */
  readonly used = new Set<Part>();
  /**
   * The items in a nested checkpoint. Its replay emits them again, in their place among the outer ones. In a recorded
   * task, the outermost checkpoint has them too.
   */
  readonly recorded: { part: Part; item: string }[] = [];
  state: "open" | "ended" | "discarded" = "open";
  unsent: string[] = [];
  /** The index of the first unsent item. */
  index = 0;
  /** The first half of a surrogate pair, which waits for the next string. */
  surrogate = "";

  constructor(parent?: Part) {
    this.lineage = [this, ...(parent?.lineage ?? [])];
  }

  /** Those of `recorded` that no retry has discarded. */
  get items(): string[] {
    const isKept = ({ lineage }: Part): boolean => lineage.every(({ state }) => state !== "discarded");
    return this.recorded.filter(({ part }) => isKept(part)).map(({ item }) => item);
  }
}

interface Write {
  part: Part;
  index: number;
  items: string[];
  options: { more?: boolean; end?: string[]; version?: number };
}

export class Stream {
  readonly #lease: Lease;
  readonly #fail: (error: unknown) => void;
  /** The parts with unsent items. */
  readonly #waiting = new Set<Part>();
  #backlog = 0;
  #isSending = false;
  #openRequests = 0;
  #failure?: unknown;

  constructor(lease: Lease, fail: (error: unknown) => void) {
    this.#lease = lease;
    this.#fail = fail;
  }

  /** Whether the cluster has accepted every item and every end of a part. */
  get isAccepted(): boolean {
    return this.#openRequests === 0 && this.#waiting.size === 0;
  }

  emit(part: Part, value: unknown): void {
    let whole = value;
    if (typeof value === "string") {
      const text = part.surrogate + value;
      part.surrogate = /[\ud800-\udbff]/.exec(text.slice(-1))?.[0] ?? "";
      whole = text.slice(0, text.length - part.surrogate.length);
    }
    const item = stringify(whole, "an emitted item");
    if (Buffer.byteLength(item) <= ITEM_BYTES) this.add(part, item);
    else if (typeof whole === "string") for (const [piece] of whole.matchAll(PIECES)) this.add(part, stringify(piece));
    else throw new NonRetryableError(`an emitted item has ${Buffer.byteLength(item)} bytes; the limit is 64 KiB`);
  }

  add(part: Part, item: string): void {
    if (this.#backlog > LONGEST_BACKLOG) throw new NonRetryableError("64 MiB of items are unsent; await ctx.drain()");
    const { recorded, backtest } = this.#lease.job;
    for (const outer of recorded ? part.lineage : part.lineage.slice(0, -1)) outer.recorded.push({ part, item });
    if (backtest || part.lineage.some(({ state }) => state !== "open")) return;
    for (const outer of part.lineage) outer.used.add(part);
    part.unsent.push(item);
    this.#waiting.add(part);
    this.#backlog += item.length;
    if (!this.#isSending) void this.#sendRegularly();
  }

  async drain(): Promise<void> {
    while (this.#backlog > BACKLOG_LENGTH) await sleep(INTERVAL_MILLISECONDS);
  }

  /** Lets readers have all that the parts have so far. Otherwise the cluster holds back a possible credential. */
  release(parts: Iterable<Part> = this.#waiting): void {
    const waiting = [...parts].filter((part) => this.#waiting.has(part));
    if (waiting.length > 0) void this.#send(waiting, {});
  }

  /** Call it before storing the outermost checkpoint. */
  end(part: Part, checkpoint: string): void {
    if (this.#failure && part.used.size > 0) throw this.#failure;
    this.#close(part, "ended", { end: [checkpoint] });
  }

  discard(part: Part): void {
    this.#close(part, "discarded", { version: 1 });
  }

  #close(part: Part, state: Part["state"], options: Write["options"]): void {
    const parts = [...part.used].filter((used) => used.state === "open");
    for (const closed of [part, ...parts]) closed.state = state;
    if (parts.length > 0) void this.#send(parts, options);
  }

  async #sendRegularly(): Promise<void> {
    this.#isSending = true;
    await new Promise(setImmediate);
    while (this.#backlog > 0) {
      const length = this.#backlog;
      await Promise.all([this.#send([...this.#waiting], { more: true }), sleep(INTERVAL_MILLISECONDS)]);
      this.#backlog -= length;
    }
    this.#isSending = false;
  }

  #send(parts: Part[], options: Write["options"]): Promise<unknown> {
    const requests: Promise<void>[] = [];
    let writes: Write[] = [];
    let length = 0;
    for (const write of parts.flatMap((part) => this.#writesOf(part, options))) {
      writes.push(write);
      length += write.items.reduce((sum, item) => sum + item.length + 1, WRITE_OVERHEAD);
      if (length < REQUEST_LENGTH) continue;
      requests.push(this.#request(writes));
      writes = [];
      length = 0;
    }
    return Promise.all(writes.length > 0 ? [...requests, this.#request(writes)] : requests);
  }

  /** Only the last write has the options. With `more`, its items stay unsent until the cluster accepts them. */
  #writesOf(part: Part, options: Write["options"]): Write[] {
    let last: Write = { part, index: part.state === "discarded" ? 0 : part.index, items: [], options: {} };
    const writes = [last];
    let length = 0;
    for (const item of part.state === "discarded" ? [] : part.unsent) {
      if (length > REQUEST_LENGTH) {
        last = { part, index: last.index + last.items.length, items: [], options: {} };
        writes.push(last);
        length = 0;
      }
      last.items.push(item);
      length += item.length + 1;
    }
    last.options = options;
    this.#advance(part, options.more ? last.index : part.index + part.unsent.length);
    return writes;
  }

  async #request(writes: Write[]): Promise<void> {
    const encoded = writes.map(({ part, index, items, options }) => {
      const values = new RawJson(`[${items.join(",")}]`);
      return { lease: this.#lease.job.lease, part: part.name, index, values, ...options };
    });
    this.#openRequests++;
    try {
      const { accepted } = await this.#lease.write("emit", { writes: encoded }, "an emitted item");
      for (const [place, write] of writes.entries()) this.#advance(write.part, write.index + accepted[place]);
    } catch (error) {
      this.#failure = error;
      this.#waiting.clear();
      this.#fail(error);
    }
    this.#openRequests--;
  }

  #advance(part: Part, index: number): void {
    if (index <= part.index) return;
    part.unsent = part.unsent.slice(index - part.index);
    part.index = index;
    if (part.unsent.length === 0) this.#waiting.delete(part);
  }
}
