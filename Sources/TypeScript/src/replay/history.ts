/** What earlier attempts have stored. */

import { Diverged } from "../errors.ts";
import type { Lease } from "../transport/lease.ts";
import type { Checkpoint } from "../transport/protocol.ts";
import type { Json } from "../values/json.ts";

const FORMAT = "typescript 1 ";

/** The `call` of a checkpoint. This is a stored format. */
export interface Notes {
  /** The digest of the worker's version. */
  version?: string;
  /** The digests of the names of the outcome that the call had awaited, and of the errors that it went on from. */
  after?: string[];
  /** The whole seconds between that outcome and the call. */
  seconds?: number;
  /**
   * Only if timing may have decided that the call began before another outcome: the digest of the name of the level's last
   * outcome, the milliseconds since the awaited one, and the model requests that had no response.
   */
  timing?: { latest: string; milliseconds: number; requests?: string[] };
  /** How long the call has taken, unless that is negligible. */
  milliseconds?: number;
  /** The digests of its branch's last message: when the call began, and when its function ended. */
  message?: string;
  lastMessage?: string;
  /** The name of the record with the items that a nested checkpoint has emitted. */
  items?: string;
  /** The digest of the option `input` with the name. */
  input?: string;
  /** In a recorded step: the option `readOnly`, and without a version the digest of the source text. */
  code?: string;
  isReadOnly?: boolean;
  /** In a recorded step: the digests of an effect's own source text, and of the arguments that identify a tool's call. */
  source?: string;
  identity?: string;
  /** In a recorded step: the name of the record with an outermost checkpoint's transcript, or "" if it has no items. */
  transcript?: string;
  /** The function has returned `undefined`. */
  isVoid?: boolean;
  /** The function has failed without reading its idempotency key. */
  hadNoEffect?: boolean;
  /** A wait that the agent has given up. */
  isAbandoned?: boolean;
  /** Only if a checkpoint has got the error of a given-up wait: how many enclosing awaitables, from the inside, have it. */
  givenUpDepth?: number;
  /** Data that belongs to no call. */
  isRecord?: boolean;
  /** With a snapshot of the directory: the digest of the snapshot that it builds on. */
  previousSnapshot?: string;
  /** The functions around the call had no unsaved changes to the directory, so a sibling could take the turn. */
  hadCleanDirectory?: boolean;
  /** A record whose snapshot takes back the changes inside a function that has thrown, or brings them back. */
  correction?: "undo" | "redo";
}

export interface Entry extends Checkpoint {
  notes: Notes;
}

export function encodeNotes(notes: Notes): string {
  return FORMAT + JSON.stringify(notes);
}

export class History {
  size = 0;
  /** The entries of each level, by its prefix. */
  readonly #levels = new Map<string, Map<string, Entry>>();
  readonly #lease: Lease;
  #lastSequence = 0;

  constructor(lease: Lease) {
    this.#lease = lease;
  }

  async load(): Promise<void> {
    let cursor: string | undefined;
    do {
      const page = await this.#lease.read("checkpoints", { cursor });
      if (page.open_approval || Object.keys({ ...page.approvals, ...page.rejections }).length > 0) throw foreign();
      for (const checkpoint of page.checkpoints as Checkpoint[]) {
        if (!checkpoint.call?.startsWith(FORMAT)) throw foreign();
        this.add({ ...checkpoint, notes: JSON.parse(checkpoint.call.slice(FORMAT.length)) });
      }
      cursor = page.next_cursor;
    } while (cursor);
  }

  /** Without a sequence number, the entry follows all others. */
  add(content: Omit<Entry, "sequence">): void {
    const entry = { sequence: this.#lastSequence + 1, ...content };
    const prefix = levelOf(entry.name);
    this.#levels.set(prefix, (this.#levels.get(prefix) ?? new Map()).set(entry.name, entry));
    this.#lastSequence = Math.max(this.#lastSequence, entry.sequence);
    this.size++;
  }

  /** Returns a sequence number that follows all entries so far, and precedes all later ones. */
  takeSequence(): number {
    return ++this.#lastSequence;
  }

  /** The entries of a level and of all levels inside it, in the order in which they were stored. */
  inside(prefix: string): Entry[] {
    return [...this.#levels]
      .flatMap(([level, entries]) => (level.startsWith(prefix) ? [...entries.values()] : []))
      .sort((first, second) => first.sequence - second.sequence);
  }

  get(name: string): Entry | undefined {
    return this.#levels.get(levelOf(name))?.get(name);
  }

  /** The calls of one level, in the order in which they were stored. */
  callsOf(prefix: string): Entry[] {
    return [...(this.#levels.get(prefix)?.values() ?? [])]
      .filter(({ notes }) => !notes.isRecord && !notes.isAbandoned)
      .sort((first, second) => first.sequence - second.sequence);
  }

  /** Downloads a large value. */
  async read(name: string): Promise<Json> {
    const entry = this.get(name);
    return entry && "value" in entry ? entry.value : this.#lease.read("value", { name });
  }
}

function levelOf(name: string): string {
  return name.slice(0, name.lastIndexOf("/") + 1);
}

function foreign(): Diverged {
  return new Diverged("a worker of another language has started this step; resume the task on that worker's version");
}
