/**
 * Keeps the winner of a race against something that is not durable. A replay has each stored outcome at once, so it would
 * win against any timer:
 *
 *     const text = await Promise.race([ctx.step("draft", draft), sleep(2_000, "fallback")]);
 *     await ctx.step("save", () => save(text));
 *
 * "save" therefore records that it had not awaited "draft". A replay holds "draft" back until the agent has called "save",
 * but no longer than the first attempt had to wait.
 */

import { digest } from "../values/text.ts";
import type { Entry, Notes } from "./history.ts";
import type { StoredPath } from "./stored-path.ts";

const MOST_REQUESTS = 8;
/** A replay may be slower than the first attempt. */
const CALL_MARGIN_MILLISECONDS = 1_000;
/** This adds up over a chain of calls, so it covers only the rounding of timers. */
export const OUTCOME_MARGIN_MILLISECONDS = 10;

/** The part of a level that decides whether timing matters. */
interface LevelState {
  isReacting: boolean;
  unfinishedCount: number;
  requests: Set<string>;
  latest: { name: string; position: number };
}

/** Returns nothing for a call that every replay makes at the same place. */
export function timingOf(level: LevelState, awaited: { position: number; time: number }): Notes["timing"] {
  const { isReacting, unfinishedCount, latest } = level;
  const mayOvertake = !isReacting && (unfinishedCount > 0 || awaited.position < latest.position);
  if (!mayOvertake && level.requests.size === 0) return undefined;
  return {
    latest: latest.name && digest(latest.name),
    milliseconds: Math.round(performance.now() - awaited.time),
    requests: level.requests.size > 0 ? [...level.requests].slice(0, MOST_REQUESTS) : undefined,
  };
}

/** The stored calls of one level that have a `timing`, and how long a replay waits for each. */
export class TimedCalls {
  readonly #path: StoredPath;
  /** By the outcome that they had awaited. */
  readonly #following = new Map<Entry | undefined, Entry[]>();
  readonly #byRequest = new Map<string, Entry[]>();
  /** The calls that the agent can make by now. */
  readonly #deadlines = new Map<Entry, number>();

  constructor(path: StoredPath) {
    this.#path = path;
    for (const entry of path.required) {
      if (!entry.notes.timing) continue;
      append(this.#following, path.awaitedBy(entry), entry);
      for (const request of entry.notes.timing.requests ?? []) append(this.#byRequest, request, entry);
    }
    this.notePassed(undefined);
  }

  /** Takes each required entry once the replay has returned or skipped it. */
  notePassed(outcome: Entry | undefined): void {
    for (const call of this.#following.get(outcome) ?? []) {
      const milliseconds = call.notes.timing?.milliseconds ?? 0;
      this.#deadlines.set(call, performance.now() + 2 * milliseconds + CALL_MARGIN_MILLISECONDS);
    }
  }

  /** For how many more milliseconds an outcome is held back. The agent has made its call at `reachedTime`. */
  delayOf(outcome: Entry, reachedTime: number, isBusy: boolean): number {
    const now = performance.now();
    const ownEnd = reachedTime + (outcome.notes.milliseconds ?? 0) + OUTCOME_MARGIN_MILLISECONDS;
    let end = now;
    for (const [call, deadline] of this.#deadlines) {
      // The replay of a model call, which may lead to the call, takes as long as the cluster needs.
      const callEnd = isBusy ? Math.max(deadline, now + CALL_MARGIN_MILLISECONDS) : deadline;
      if (!this.#path.ahead.has(call)) {
        this.#deadlines.delete(call);
        continue;
      }
      const beganEarlier = (this.#path.named(call.notes.timing?.latest)?.sequence ?? 0) < outcome.sequence;
      end = Math.max(end, beganEarlier ? callEnd : Math.min(callEnd, ownEnd));
    }
    return end - now;
  }

  /** Whether a call that had begun before this model request got its response has yet to come. */
  holds(request: string): boolean {
    const isExpected = (call: Entry): boolean =>
      this.#path.ahead.has(call) && (this.#deadlines.get(call) ?? Infinity) > performance.now();
    return this.#byRequest.get(request)?.some(isExpected) ?? false;
  }
}

function append<Key>(lists: Map<Key, Entry[]>, key: Key, entry: Entry): void {
  const list = lists.get(key) ?? [];
  lists.set(key, list);
  list.push(entry);
}
