/** Gives each call of a branch its name: `page`, `page#2` or `page[KEY]`. This is a stored format. */

import { inspect } from "node:util";
import { NonRetryableError } from "../errors.ts";
import { clean, digest } from "../values/text.ts";
import { areParallel, type Continuation, ranBeside } from "./continuations.ts";
import type { StoredPath } from "./stored-path.ts";
import type { Origin, Trigger } from "./triggers.ts";

/** Identifies a call or a branch. It must be the same in every attempt. */
export type Key = string | number | bigint;

const NAME_BYTES = 250;
const LABEL_BYTES = 64;
const DIGEST_LENGTH = 16;
const STACK_FRAMES = 32;

interface Naming {
  label: string;
  key?: Key;
  isInterchangeable?: boolean;
}

/** The latest use of a name. */
export interface Use {
  name: string;
  count: number;
  syncRun: Trigger;
  continuation: Continuation | undefined;
  /** The position of the outcome that the next use must have awaited. Undefined while none may begin. */
  freeAt?: number;
  /** The serial numbers of its outcome, and of the one before it under this name. */
  returnedAt?: number;
  previousAt: number | undefined;
  /** Whether a framework's loop has begun its next round since the outcome. */
  isOfEarlierRound?: boolean;
  conflict(): NonRetryableError;
}

/** A user's text as a part of a name. Separators are escaped, so that two calls never get one name. */
export function labelOf(text: Key, separators = /^\(|[%/:#[~]/g): string {
  if (!(typeof text === "string" || typeof text === "bigint" || Number.isFinite(text)) || text === "") {
    throw new NonRetryableError(`a name, key or topic must be a non-empty string or a number, not ${inspect(text)}`);
  }
  const escaped = String(text).replace(separators, (found) => `%${found.charCodeAt(0).toString(16).toUpperCase()}`);
  if (escaped === clean(escaped, LABEL_BYTES)) return escaped;
  return `${clean(escaped, LABEL_BYTES - DIGEST_LENGTH)} ${digest(JSON.stringify(escaped))}`;
}

export function keyed(label: string, key: Key | undefined): string {
  return key === undefined ? label : `${label}[${labelOf(key, /[%/\]]/g)}]`;
}

/** The name without its branches, key and count. */
export function stemOf(name: string): string {
  return name.replace(/\[[^\]]*]|#\d+/g, "").replace(/^.*[:/]/s, "");
}

export class Names {
  readonly #uses = new Map<string, Use>();
  readonly #prefix: string;
  readonly #path: StoredPath;
  readonly #remedy: string;

  constructor(prefix: string, path: StoredPath, remedy: string) {
    this.#path = path;
    this.#prefix = prefix;
    this.#remedy = remedy;
  }

  next({ label, key, isInterchangeable }: Naming, origin: Origin, isSkipped?: (name: string) => boolean): Use {
    const base = this.#prefix + keyed(label, key);
    const last = this.#uses.get(base);
    if (last && key !== undefined) {
      throw new NonRetryableError(`"${base}" is used twice in one attempt; give each call its own key`);
    }
    const conflict = (): NonRetryableError =>
      new NonRetryableError(
        `"${base}" is used by two parallel chains, so a replay could exchange their values. ${this.#remedy}`,
      );
    const isOrdered = isInterchangeable || last?.isOfEarlierRound;
    if (last && !isOrdered && !follows(origin, last, this.#path.ahead.size > 0)) throw conflict();
    const { syncRun, continuation } = origin;
    const previousAt = isOrdered ? undefined : last?.returnedAt;
    const use = { name: base, count: last?.count ?? 0, syncRun, continuation, previousAt, conflict };
    do {
      use.count++;
      if (use.count > 1) use.name = `${base}#${use.count}`;
    } while (key === undefined && isSkipped?.(use.name));
    if (Buffer.byteLength(use.name) > NAME_BYTES) {
      throw new NonRetryableError(`the name "${use.name}" has more than ${NAME_BYTES} bytes; shorten its parts`);
    }
    this.#uses.set(base, use);
    return use;
  }

  /** The AI SDK passes through streams between two calls of `onStepFinish`, and those carry no trigger. */
  beginRound(): void {
    for (const use of this.#uses.values()) use.isOfEarlierRound = use.returnedAt !== undefined;
  }
}

/**
 * A queue calls the callbacks of parallel chains one after another, as a loop would. It differs from a loop in that it
 * hands the outcome to a chain that was already waiting when the name last returned.
 */
export function watchOutcome(use: Use, outcome: Trigger, fail: (error: Error) => void): void {
  const { previousAt } = use;
  use.returnedAt = outcome.serial;
  if (previousAt === undefined) return;
  outcome.onHandover = (creator, createdAt): void => {
    if (createdAt < previousAt && areParallel(use.continuation, creator) && !isInWebStream()) fail(use.conflict());
  };
}

/** Whether every replay makes the call after the earlier use. */
function follows({ awaited, syncRun, continuation }: Origin, last: Use, isReplaying: boolean): boolean {
  if (last.freeAt === undefined) return false;
  // An earlier attempt has passed this check, and the stored order now keeps the calls in sequence.
  if (isReplaying) return true;
  if (syncRun === last.syncRun || awaited === last.syncRun) return true;
  if (awaited?.level !== syncRun.level) return awaited !== undefined;
  if (awaited.position < last.freeAt) return false;
  return !ranBeside(continuation, last.continuation, last.freeAt) || isInWebStream();
}

/** The promises of a stream's back-pressure look like those of a mutex between parallel chains. */
function isInWebStream(): boolean {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = STACK_FRAMES;
  const { stack } = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  return String(stack).includes("node:internal/webstreams/");
}
