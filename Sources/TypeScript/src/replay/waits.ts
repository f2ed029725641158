/** Waits: checkpoints whose value the cluster decides. */

import { setTimeout as sleep } from "node:timers/promises";
import { Cancelled, NonRetryableError } from "../errors.ts";
import { CALL_SECONDS } from "../transport/flusher.ts";
import { withFiles } from "../values/file.ts";
import type { Json } from "../values/json.ts";
import { digestOfValue } from "../values/text.ts";
import type { Attempt } from "./attempt.ts";
import * as calls from "./calls.ts";
import { lostMessage, noteMessage, watchMessageWait } from "./message-waits.ts";
import type { Key } from "./names.ts";
import type { Content, Operation } from "./operation.ts";
import type { Delivery } from "./order.ts";
import { Slots } from "./slots.ts";
import type { Call, Level, Outcome } from "./tree.ts";

const POLL_SECONDS = 1;
const DELAY_POLLS = 8;
const OTHER_POLLS = 32;
const LONGEST_TIMER_SECONDS = 86_400;
/** A node with too many waiting requests responds at once. */
const SHORTEST_POLL_SECONDS = 0.1;
/** How long a message stays in the mailbox while the branch works on after another outcome, which may have won a race. */
const RACE_SECONDS = 10;

/** The fields of the protocol's `wait`. */
export interface Conditions {
  topics?: string[];
  children?: string[];
  any?: boolean;
  approval?: object;
  seconds?: number;
  until?: string;
}

/** The options of a durable wait. */
export interface WaitOptions {
  /** Identifies the call in a replay, as for `ctx.step`. */
  key?: Key;
  /** Gives up the wait, which then throws the signal's reason. */
  signal?: AbortSignal;
}

/** Delays have their own connections, because the losers of many races would hold up a message. */
const polls = new WeakMap<Attempt, { delays: Slots; others: Slots }>();

export class Wait implements Operation {
  readonly mayOverlap = true;
  readonly isWait = true;
  readonly label: string;
  readonly key: Key | undefined;
  readonly #attempt: Attempt;
  readonly #conditions: Conditions;
  readonly #signal: AbortSignal | undefined;
  readonly #convert: (value: Json) => unknown;
  #isRegistered = false;
  #isTaking = false;
  /** An abandonment that came while the outcome was being taken. */
  #abandonLater?: () => void;
  #raceEnd?: number;

  constructor(
    attempt: Attempt,
    label: string,
    conditions: Conditions,
    options: WaitOptions,
    convert: (value: Json) => unknown,
  ) {
    // Node marks such a signal only with a private symbol.
    const timer = Object.getOwnPropertySymbols(options.signal ?? {}).find(
      ({ description }) => description === "kTimeout",
    );
    if (timer && Reflect.get(options.signal ?? {}, timer)) {
      throw new NonRetryableError("AbortSignal.timeout does not outlast a suspension; use the option timeout");
    }
    this.label = label;
    this.key = options.key;
    this.#attempt = attempt;
    this.#conditions = conditions;
    this.#signal = options.signal;
    this.#convert = convert;
  }

  get arguments(): unknown {
    return this.#conditions;
  }

  outcomeOf({ value }: Content, call: Call): Outcome {
    if (value.kind === "cancelled") {
      this.#attempt.lease.isCancelling = true;
      return { error: new Cancelled() };
    }
    if (value.kind === "message") call.branch.message = digestOfValue(value, "a message");
    try {
      return { value: this.#convert(withFiles(value, this.#attempt.files)) };
    } catch (error) {
      return { error };
    }
  }

  prepare(call: Call): void {
    const signal = this.#signal;
    this.#isRegistered = Boolean(call.entry);
    call.abandon = (reason, isStored): void => this.#abandon(call, reason, isStored);
    if (this.#conditions.topics) watchMessageWait(call);
    if (!signal) return;
    const abort = (): void => this.#abandon(call, signal.reason, true);
    const stopListening = (): void => signal.removeEventListener("abort", abort);
    signal.addEventListener("abort", abort, { signal: this.#attempt.lease.signal });
    call.promise.then(stopListening, stopListening);
    if (signal.aborted) abort();
  }

  async run(call: Call): Promise<void> {
    const attempt = this.#attempt;
    // The agent may have given up the wait in the microtasks since its admission.
    if (call.state === "finished") return;
    attempt.readiness.open(call);
    // Taking holds back the level's other writes, so parallel waits first register together.
    let isReady = attempt.calls.size === 1 || (await this.#write(call, "wait", { take: false })).ready;
    while (this.#isWanted(call)) {
      if (isReady) {
        call.state = "active";
        await attempt.host.slots.acquire(attempt);
        await attempt.readiness.awaitEarlier(call);
        if (attempt.directory) await attempt.directory.beforeTaking(call);
        await this.#inTurn(call.branch.level, () => this.#take(call));
        if (!this.#isWanted(call)) return;
        if (!this.#isRegistered) await this.#write(call, "wait", { take: false });
      }
      if (this.#isWanted(call) && call.state !== "parked") {
        call.state = "parked";
        attempt.watchForIdleness();
      }
      while (this.#isWanted(call) && this.#mayHaveLost(call)) {
        attempt.readiness.note(call, null);
        await sleep(SHORTEST_POLL_SECONDS * 1_000);
      }
      isReady = await this.#poll(call);
    }
  }

  /** A checkpoint around a wait for a message may be in a race too, so the outer levels also react first. */
  #inTurn({ order, call }: Level, take: () => Promise<Delivery>): Promise<unknown> {
    if (!call || !this.#conditions.topics) return order.commitAlone(take);
    return this.#inTurn(call.branch.level, () => order.commitAlone(take).then(() => undefined));
  }

  #isWanted(call: Call): boolean {
    return call.state !== "finished" && !this.#attempt.ending;
  }

  #mayHaveLost(call: Call): boolean {
    if (call.branch.hasLost) return true;
    if (!this.#conditions.topics || !call.enclosingAwaitables.some(({ mayHaveLost }) => mayHaveLost)) return false;
    this.#raceEnd ??= this.#attempt.lease.elapsed + RACE_SECONDS;
    return this.#attempt.lease.elapsed < this.#raceEnd;
  }

  async #write(call: Call, route: string, options: object = {}): Promise<Json> {
    this.#isRegistered = true;
    const fields = { ...calls.fieldsOf(call), ...this.#conditions, ...options };
    const { lease } = this.#attempt;
    const response = await lease.write(route, fields, `the wait "${call.name}"`);
    if (!response.value) this.#attempt.readiness.note(call, response.ready_epoch_seconds);
    const { topics, children, approval } = this.#conditions;
    if (!topics && !children && !approval) call.dueAt = lease.elapsed + (response.seconds_left ?? 0);
    return response;
  }

  async #take(call: Call): Promise<Delivery> {
    if (!this.#isWanted(call) || this.#mayHaveLost(call)) return undefined;
    this.#isTaking = true;
    calls.noteDuration(call);
    const isJoin = this.#conditions.children && !this.#conditions.any;
    const { ready, value } = await (isJoin ? this.#write(call, "join") : this.#write(call, "wait", { take: true }));
    if (!ready) {
      this.#isTaking = false;
      return this.#abandonLater;
    }
    const deliver = calls.stored(this.#attempt, call, this, { value, notes: call.notes });
    if (value.kind !== "message") return deliver;
    return () => {
      if (this.#abandonLater && !this.#signal?.aborted) throw lostMessage(call);
      noteMessage(call);
      deliver?.();
    };
  }

  /** Returns whether the wait is ready, and leaves its outcome in the cluster. */
  async #poll(call: Call): Promise<boolean> {
    const { lease } = this.#attempt;
    const pools = polls.get(this.#attempt) ?? { delays: new Slots(DELAY_POLLS), others: new Slots(OTHER_POLLS) };
    polls.set(this.#attempt, pools);
    const left = call.dueAt - lease.elapsed;
    const slots = left > 0 ? pools.delays : pools.others;
    const timer =
      left > 0 ? setTimeout(() => slots.remove(this), Math.min(left, LONGEST_TIMER_SECONDS) * 1_000) : undefined;
    timer?.unref();
    await slots.acquire(this);
    clearTimeout(timer);
    try {
      if (!this.#isWanted(call) || (timer && call.dueAt <= lease.elapsed)) return false;
      const start = lease.elapsed;
      const fields = { ...calls.fieldsOf(call), ...this.#conditions, take: false };
      const options = { headers: { prefer: `wait=${POLL_SECONDS}` }, timeoutSeconds: CALL_SECONDS + POLL_SECONDS };
      const { ready, ready_epoch_seconds } = await lease.read("wait", fields, options);
      this.#attempt.readiness.note(call, ready_epoch_seconds);
      if (!ready && lease.elapsed < start + SHORTEST_POLL_SECONDS) await sleep(SHORTEST_POLL_SECONDS * 1_000);
      return ready;
    } catch (error) {
      // The cluster refuses the poll of a wait that was given up meanwhile.
      if (this.#isWanted(call)) throw error;
      return false;
    } finally {
      slots.remove(this);
    }
  }

  /** Without a reason the wait never returns. Filling its name ends it in the journal, and withdraws an approval. */
  #abandon(call: Call, reason: unknown, isStored: boolean): void {
    const attempt = this.#attempt;
    if (!this.#isWanted(call)) return;
    if (this.#isTaking) {
      this.#abandonLater = (): void => this.#abandon(call, reason, isStored);
      return;
    }
    if (reason === undefined) {
      calls.drop(attempt, call);
    } else {
      calls.finish(attempt, call);
      call.settle({ error: reason });
    }
    if (!isStored || !this.#isRegistered || call.started === undefined || call.wasAbandoned) return;
    const error = { type: "AbortError", message: "the agent has given up the wait" };
    const content = { error, notes: { isAbandoned: true } };
    attempt.history.add({ name: call.name, ...content });
    calls.store(attempt, call.name, content, { started: call.started }).catch((failure) => attempt.fail(failure));
  }
}
