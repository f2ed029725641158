/** Checkpoints with a function. */

import { setTimeout as sleep } from "node:timers/promises";
import { Cancelled, Interrupted, NonRetryableError, OutcomeUnknown, RetryLater } from "../errors.ts";
import type { Ahead } from "../transport/backlog.ts";
import { withFiles } from "../values/file.ts";
import { type Json, parse, RawJson, stringify } from "../values/json.ts";
import { causesOf } from "../values/stored-errors.ts";
import { clean, digest, digestOfValue, uuidOf } from "../values/text.ts";
import { fromTyped, toTyped } from "../values/typed.ts";
import type { Attempt, DirectoryAccess } from "./attempt.ts";
import { awaitUnawaited, type Body, type BranchOptions, runBody } from "./branches.ts";
import * as calls from "./calls.ts";
import type { Notes } from "./history.ts";
import { givenUpDepth } from "./message-waits.ts";
import type { Key } from "./names.ts";
import type { Content, Operation } from "./operation.ts";
import type { Delivery } from "./order.ts";
import { digestOfEffect } from "./program.ts";
import { transcriptOf } from "./transcript.ts";
import type { Branch, Call, Level, Outcome } from "./tree.ts";
import { withTrigger } from "./triggers.ts";

const TOOL_BYTES = 256;
/** The arguments are stored inside an error, which has at most 16 KiB. */
const ARGUMENTS_BYTES = 8_000;
const POLL_MILLISECONDS = 10;
/** No model responds faster. */
const SLOW_MILLISECONDS = 1;
const NEVER_RETRIED = [NonRetryableError, RetryLater, Cancelled, Interrupted];

/** Calls a checkpoint's function again after an error, with the same idempotency key. */
export interface RetryPolicy {
  /** How often the function is called within one attempt of the step; 3 by default. */
  attempts?: number;
  /** The first delay, which doubles; 1 by default. */
  backoffSeconds?: number;
  /** The longest delay; 60 by default. */
  maxBackoffSeconds?: number;
  /**
   * Whether to retry after this error; by default after any. `NonRetryableError` and `RetryLater` are never retried.
   */
  on?: (error: Json) => boolean;
}

/** The options of `ctx.step`. */
export interface StepOptions extends BranchOptions {
  /** With the name, the whole identity of the call. It must be the same in every attempt. */
  key?: Key;
  /** Without it, the function's error is thrown at once. */
  retry?: RetryPolicy;
  /** Marks the checkpoint as a call of this tool in the task's trace. */
  tool?: string;
  /** The function has no effect, so a backtest may call it, and a worker with `runAhead` need not wait for its commit. */
  readOnly?: boolean;
  /** The function never starts twice. A replay that finds it started and unfinished throws `OutcomeUnknown`. */
  once?: boolean;
  /** It runs after a cancellation, whichever code calls it. */
  compensation?: boolean;
  /** The data that the function uses. Without a key, a replay or a backtest gives the call no value of other input. */
  input?: unknown;
}

/** The key of the options that only the package gives to a checkpoint. */
export const TOOL_CALL = Symbol("tool call");

/** The same, for what a backtest needs. */
export const RECORDED_AS = Symbol("recorded as");

/** The same, for the checkpoint of `ctx.race`. */
export const IS_RACE = Symbol("is race");

export interface ToolStepOptions extends StepOptions {
  [IS_RACE]?: boolean;
  [TOOL_CALL]?: { id: string | undefined };
  [RECORDED_AS]?: {
    /** The user's function, if the checkpoint's own only wraps it. */
    action?: unknown;
    /** The part of the input that identifies the call. */
    identity?: unknown;
    /** The function reads the clock or another conversation, so a backtest uses its record whatever has changed. */
    isObservation?: boolean;
  };
}

/** The key of the checkpoint whose function has this branch, or else that of the step. */
export function idempotencyKey(attempt: Attempt, branch: Branch): string {
  for (const { level } of branch.lineage) if (level.call) level.call.hasReadKey = true;
  return uuidOf(`amas:${attempt.lease.job.idempotency_key}/${branch.level.call?.name ?? ""}`);
}

export class Step implements Operation {
  readonly label: string;
  readonly key: Key | undefined;
  readonly source: string | undefined;
  readonly input: string | undefined;
  /** In a recorded step without a version: the digest of the source text of the agent and of the function. */
  readonly code: string | undefined;
  /** Only in a recorded step; see `Notes`. */
  readonly recordedNotes: Pick<Notes, "isReadOnly" | "source" | "identity"> = {};
  /** In a backtest: the transcript of the function's last run. */
  transcript: Json[] | undefined;
  readonly #attempt: Attempt;
  readonly #body: Body;
  readonly options: ToolStepOptions;
  readonly functionText: string;
  #directory: DirectoryAccess | undefined;
  /** Whether the name must be reserved before the first call inside the function. */
  #owesReservation = false;
  #isSlow = false;

  constructor(attempt: Attempt, label: string, body: Body, options: ToolStepOptions, source: string) {
    if (options.once !== undefined) checkOnce(attempt, label, options);
    this.functionText = source;
    this.label = label;
    this.key = options.key;
    this.source = options.key === undefined ? undefined : label + source;
    this.#attempt = attempt;
    this.#body = body;
    this.options = options;
    if (attempt.lease.job.recorded && !attempt.version) this.code = digest(attempt.agentCode + source);
    if (attempt.lease.job.recorded) this.recordedNotes = recordedNotesOf(options, source);
    if (!("input" in options)) return;
    const subject = `the input of "${label}"`;
    this.input = digestOfValue([options.tool ?? label, toTyped(options.input ?? null, subject)], subject);
  }

  get arguments(): unknown {
    return this.options.input;
  }

  get isCompensation(): boolean | undefined {
    return this.options.compensation && this.#attempt.lease.isCancelling;
  }

  get isBackground(): boolean | undefined {
    return this.options.background;
  }

  get isOnce(): boolean | undefined {
    return this.options.once;
  }

  /** The name of a tool's checkpoint has the digest of the call's ID and input. */
  get isInterchangeable(): boolean {
    return TOOL_CALL in this.options;
  }

  outcomeOf({ value, notes, once }: Content): Outcome {
    const { files } = this.#attempt;
    // A user has written this JSON.
    if (once === "settled") return { value: withFiles(value, files) };
    return { value: notes.isVoid ? undefined : fromTyped(value, files) };
  }

  async run(call: Call): Promise<void> {
    const attempt = this.#attempt;
    const { order } = call.branch.level;
    Object.assign(call.notes, { input: this.input, code: this.code }, this.recordedNotes);
    const content = call.isOnce && call.entry?.once ? this.#unknownOutcome(call) : await this.#start(call);
    if (!content) return;
    // The end of the race may have caused the error, and a replay must not let it win.
    if (content.error && call.branch.hasLost && !call.isOnce) return calls.drop(attempt, call);
    await order.commit(() => this.#store(call, content));
  }

  async #start(call: Call): Promise<Content | undefined> {
    const attempt = this.#attempt;
    // The wait for the turn comes first, because a function with `once` counts as started when its name is reserved.
    if (attempt.directory) await this.beginAccess(call);
    if (this.options.readOnly) return this.#reserveAndCall(call);
    attempt.effects++;
    try {
      return await this.#reserveAndCall(call);
    } finally {
      attempt.effects--;
    }
  }

  async #reserveAndCall(call: Call): Promise<Content | undefined> {
    const attempt = this.#attempt;
    const { lease } = attempt;
    // A function that may have had its effect runs again, so that the agent learns what it must undo.
    const isInDoubt = call.entry && !call.entry.notes.hadNoEffect && !call.isOnce;
    const isCancelled = (): boolean => lease.isCancelling && !call.isCompensating && !isInDoubt;
    const mustBeKnown = attempt.version || lease.job.cancel_grace_seconds || lease.job.recorded || call.notes.timing;
    if (!isCancelled() && (call.isOnce || (!call.entry && mustBeKnown))) {
      if (this.options.readOnly && attempt.mayRunAhead) this.#owesReservation = true;
      else await this.#reserve(call);
    }
    if (attempt.host.runAhead && !this.options.readOnly) await lease.backlog.committed();
    // A failed or released attempt waits for this function. If it did not start, its outcome would be unknown.
    if (attempt.ending && (!call.isOnce || attempt.ending.kind === "result")) return undefined;
    if (call.branch.hasLost) return void calls.drop(attempt, call);
    if (isCancelled()) return { error: calls.describeError(attempt, new Cancelled()), notes: call.notes };
    const start = performance.now();
    const content = await this.callWithRetries(call);
    this.#isSlow = performance.now() - start > SLOW_MILLISECONDS;
    return content;
  }

  /** Waits until the function may use `ctx.directory`. */
  async beginAccess(call: Call): Promise<void> {
    const { readOnly, [IS_RACE]: isRace, [RECORDED_AS]: recordedAs } = this.options;
    if (recordedAs?.isObservation) return;
    const use = readOnly ? "read" : "write";
    this.#directory = this.#attempt.directory?.accessFor(call, isRace ? "race" : use);
    await this.#directory?.begin();
  }

  async #reserve(call: Call): Promise<void> {
    const attempt = this.#attempt;
    const { name, notes, isOnce } = call;
    this.#owesReservation = false;
    const reservation = { pending: true, once: isOnce ? ("started" as const) : undefined };
    const fields = { ...calls.fieldsOf(call), ...reservation };
    const { stored } = await attempt.lease.write("checkpoint", fields, `the checkpoint "${name}"`);
    if (!isOnce) return;
    if (!stored) throw new Error(`the checkpoint "${name}" has already started; the step must replay it`);
    if (call.branch.level.isRetried) attempt.history.add({ name, notes, ...reservation });
  }

  /** No user can settle a cancelled task, so its compensation must run instead. */
  #unknownOutcome(call: Call): Content {
    const attempt = this.#attempt;
    const unknown = new OutcomeUnknown(call.name);
    // A library may swallow the error.
    attempt.warn(unknown.message);
    if (attempt.lease.isCancelling && !call.isCompensating) {
      return { error: calls.describeError(attempt, new Cancelled()), notes: call.notes };
    }
    const shown = parse(attempt.lease.redact(stringify(shownArguments(this.options.input))));
    return {
      error: { ...calls.describeError(attempt, unknown), arguments: shown },
      notes: call.notes,
      once: "unknown",
    };
  }

  /** Returns nothing if the attempt ends before the outcome is known. */
  async callWithRetries(call: Call): Promise<Content | undefined> {
    const attempt = this.#attempt;
    const { attempts = 3, backoffSeconds = 1, maxBackoffSeconds = 60, on } = this.options.retry ?? { attempts: 1 };
    call.hasRetryPolicy = attempts > 1;
    for (let tries = 1; ; tries++) {
      const level = attempt.openLevel(call);
      if (this.#owesReservation) level.deferred.push(() => this.#reserve(call));
      const outcome = await withTrigger(level.latest, () => this.#callOnce(call, level));
      if (!outcome) return undefined;
      if (!("error" in outcome && tries < attempts && isTransient(outcome.error) && (on?.(outcome.error) ?? true))) {
        return this.#contentOf(call, level, outcome);
      }
      if (this.#directory) await this.#directory.discard();
      attempt.caught.take(level.root);
      const retryAt = attempt.lease.elapsed + Math.min(backoffSeconds * 2 ** (tries - 1), maxBackoffSeconds);
      // The next try would repeat the inner checkpoints that still run.
      const isInner = (other: Call): boolean => other.isRunning && other.branch.lineage.includes(level.root);
      while (!attempt.ending && (attempt.lease.elapsed < retryAt || attempt.hasCall(isInner))) {
        await sleep(POLL_MILLISECONDS);
      }
      if (attempt.ending) return undefined;
      attempt.stream.discard(level.part);
      if (this.#directory) await this.#directory.begin();
    }
  }

  async #callOnce(call: Call, level: Level): Promise<Outcome | undefined> {
    const attempt = this.#attempt;
    call.inner = level;
    level.beginReaction();
    const outcome = await awaitUnawaited(attempt, level, await runBody(attempt, level.root, this.#body));
    if (!outcome) return undefined;
    if (attempt.backtest && "value" in outcome) await attempt.backtest.drain(level);
    call.inner = undefined;
    level.isOpen = false;
    if (level.callCount === 0) return outcome;
    for (const other of attempt.calls) {
      if (!other.branch.lineage.includes(level.root)) continue;
      other.abandon?.(undefined, "value" in outcome);
      if (other.state === "held") calls.drop(attempt, other);
    }
    return outcome;
  }

  async #contentOf(call: Call, level: Level, outcome: Outcome): Promise<Content> {
    const attempt = this.#attempt;
    calls.noteDuration(call);
    const notes = { ...call.notes };
    const content: Content = { notes };
    const innerErrors = attempt.caught.take(level.root, "error" in outcome ? outcome.error : undefined);
    if ("error" in outcome) {
      content.error = calls.describeError(attempt, outcome.error, innerErrors);
      if (!call.hasReadKey && level.callCount === 0) notes.hadNoEffect = true;
    } else {
      content.value = toTyped(outcome.value ?? null, `the value of the checkpoint "${call.name}"`);
      if (outcome.value === undefined) notes.isVoid = true;
    }
    if (this.#directory) await this.#directory.end(content);
    if (call.awaitable.givenUpError) notes.givenUpDepth = givenUpDepth(call);
    if (level.root.message !== notes.message) notes.lastMessage = level.root.message;
    if (attempt.backtest) {
      this.transcript = transcriptOf(level.part.items);
    } else if (call.branch.level.call) {
      notes.items = await this.#recordItems(level);
    } else {
      if (attempt.lease.job.recorded) notes.transcript = await this.#recordTranscript(level);
      attempt.stream.end(level.part, call.name);
    }
    return content;
  }

  async #recordTranscript({ part }: Level): Promise<string | undefined> {
    const value = transcriptOf(part.items);
    if (!value?.length) return value && "";
    this.#attempt.stream.release([part]);
    const name = `(attachment) transcript ${part.name}`;
    await calls.store(this.#attempt, name, { value, notes: { isRecord: true } });
    return name;
  }

  /** Stores the items of a nested checkpoint, and returns the name of that record. */
  async #recordItems({ part }: Level): Promise<string | undefined> {
    this.#attempt.stream.release([part]);
    const { items } = part;
    if (items.length === 0) return undefined;
    const name = `(attachment) output ${part.name}`;
    await calls.store(this.#attempt, name, { value: new RawJson(`[${items.join(",")}]`), notes: { isRecord: true } });
    return name;
  }

  #aheadFor({ error, directory }: Content): Ahead | undefined {
    const { mayRunAhead, stream } = this.#attempt;
    const mayGoAhead = mayRunAhead && this.options.readOnly && !error && !directory && stream.isAccepted;
    return mayGoAhead ? { isSlow: this.#isSlow } : undefined;
  }

  async #store(call: Call, content: Content): Promise<Delivery> {
    const attempt = this.#attempt;
    const { level } = call.branch;
    const callId = attempt.lease.job.features?.includes("tool_call_ids") ? this.options[TOOL_CALL]?.id : undefined;
    const fields = {
      started: call.started,
      tool: this.options.tool && clean(this.options.tool, TOOL_BYTES),
      tool_call_id: callId ? clean(callId, TOOL_BYTES) : undefined,
    };
    if (!content.error || !level.isRetried || call.isOnce) {
      await calls.store(attempt, call.name, content, fields, this.#aheadFor(content));
      if (this.#directory) await this.#directory.release(content);
      return calls.stored(attempt, call, this, content);
    }
    if (this.#directory) await this.#directory.release();
    // The next try of the enclosing checkpoint calls this function again, unless the level goes on from the error.
    level.deferred.push(async () => {
      await calls.store(attempt, call.name, content, fields);
      attempt.history.add({ name: call.name, ...content });
    });
    return calls.deliveryOf(attempt, call, this, content, call.name);
  }
}

function recordedNotesOf(options: ToolStepOptions, source: string): Step["recordedNotes"] {
  const { action = source, identity } = options[RECORDED_AS] ?? {};
  return {
    isReadOnly: options.readOnly,
    source: options.readOnly ? undefined : digestOfEffect(String(action)),
    identity: identity === undefined ? undefined : digestOfValue([options.tool, identity], "the key of a tool"),
  };
}

function isTransient(error: unknown): boolean {
  return !causesOf(error).some((cause) => NEVER_RETRIED.some((kind) => cause instanceof kind));
}

function checkOnce(attempt: Attempt, label: string, { once, readOnly }: StepOptions): void {
  if (typeof once !== "boolean") throw new NonRetryableError(`the option once of "${label}" must be true or false`);
  if (once && readOnly) throw new NonRetryableError(`"${label}" cannot be both readOnly and once`);
  if (!once || attempt.lease.job.features?.includes("once")) return;
  throw new NonRetryableError(
    `"${label}" has once, which needs state machine version 14; finish the cluster's upgrade, and resume the task`,
  );
}

/** Cuts each long member by itself, so that a mail's text does not hide its recipient. */
function shownArguments(input: unknown): unknown {
  if (input?.constructor !== Object) return shortened(input, ARGUMENTS_BYTES);
  const members = Object.entries(input);
  const share = ARGUMENTS_BYTES / members.length / 2;
  return shortened(
    Object.fromEntries(members.map(([name, value]) => [name, shortened(value, share)])),
    ARGUMENTS_BYTES,
  );
}

/** Escaping the text once more can double its size. */
function shortened(value: unknown, bytes: number): unknown {
  const text = stringify(value);
  return Buffer.byteLength(text) <= bytes ? value : `${clean(text, Math.floor(bytes / 2))} (truncated)`;
}
