/** A backtest answers each call from the record, or runs it if it is read-only. It stores nothing. */

import { inspect } from "node:util";
import { Diverged } from "../errors.ts";
import { type Json, stringify } from "../values/json.ts";
import { clean, digestOfValue } from "../values/text.ts";
import type { Attempt, BacktestHooks } from "./attempt.ts";
import { BacktestOrder } from "./backtest-order.ts";
import { Swaps } from "./backtest-swaps.ts";
import { deliveryOf } from "./calls.ts";
import type { Entry, Notes } from "./history.ts";
import type { Content, Operation } from "./operation.ts";
import { RECORDED_AS, Step } from "./steps.ts";
import { StoredPath } from "./stored-path.ts";
import { compareTranscripts } from "./transcript.ts";
import type { Call, Level } from "./tree.ts";

const MOST_REPORTED = 200;
const VALUE_BYTES = 16 << 10;
/** The comparison has the rest. */
const SHOWN_ARGUMENTS_BYTES = 200;
const REMEDY = "Give it the option input, so that a backtest can compare it with its record.";

export class Backtest implements BacktestHooks {
  readonly #order: BacktestOrder;
  readonly #attempt: Attempt;
  /** The agent declares that no checkpoint calls a provider directly. */
  readonly #isGatewayOnly: boolean;
  readonly #swaps: Swaps;
  readonly #used = new Set<Entry>();
  /** The recorded checkpoint that a read-only call stands for. */
  readonly #counterparts = new Map<Call, Entry>();
  /** The levels whose code has got something else than in the record. */
  readonly #changed = new Set<Level>();
  readonly #differences: object[] = [];
  readonly #hidden: string[] = [];
  /** The checkpoints whose functions have not run. */
  readonly #reused: string[] = [];
  /** The records that were used without a comparison of their arguments. */
  readonly #uncompared: Entry[] = [];
  /** The effects with a key and without `input` that follow a changed value. */
  readonly #keyedAfterChange: string[] = [];
  /** The effects with a key that would get other arguments. */
  readonly #withOtherInput: string[] = [];
  /** The effects whose functions have other code than in the record, each with what a reader calls it. */
  readonly #rewritten = new Map<string, string>();
  /** The read-only checkpoints that have returned another value without a model, and without other input. */
  readonly #varied: string[] = [];
  /** The recorded checkpoints whose functions have run again. */
  readonly #ran: string[] = [];
  /** The outermost calls in the order of their outcomes: the record that was used, or the checkpoint that has run. */
  readonly #outermost: (Entry | Step)[] = [];
  #isParallel = false;
  #stream: object | undefined;
  /** The cluster knows only whether the recorded task has emitted. */
  #hasUncomparedItems = false;
  /** False for a client that bypasses `ctx.fetch`, whose responses may change unnoticed. */
  #seesModelCalls = false;
  /** Without a version, only the source text shows a change. */
  #hasNewCode = false;

  /** Whether the program has loaded modules that its digest does not cover. */
  readonly #hasLoadedMore: () => boolean;

  constructor(attempt: Attempt, hasLoadedMore: () => boolean, isGatewayOnly = false) {
    this.#hasLoadedMore = hasLoadedMore;
    this.#attempt = attempt;
    this.#isGatewayOnly = isGatewayOnly;
    this.#swaps = new Swaps(attempt.history);
    this.#order = new BacktestOrder(attempt, (level) => this.#required(this.#recordedPrefix(level)));
  }

  noteModelCall(level: Level, isReplayed: boolean): void {
    this.#seesModelCalls = true;
    if (!isReplayed) this.#changed.add(level);
  }

  async perform(call: Call, operation: Operation): Promise<void> {
    const step = operation instanceof Step ? operation : undefined;
    const namesake = this.#namesake(call);
    if (step?.code && namesake?.notes.code && step.code !== namesake.notes.code) this.#hasNewCode = true;
    const entry = step && step.key === undefined ? this.#matchByInput(call, step, namesake) : namesake;
    if (entry) this.#used.add(entry);
    // It had lost a race, and so it never returns.
    if (entry?.pending || (!entry && call.wasAbandoned)) {
      operation.prepare?.(call);
      return this.#order.hold(call);
    }
    if (!entry && !namesake && call.branch.lineage.some(({ awaitable }) => awaitable)) {
      operation.prepare?.(call);
      if (call.state === "finished" || !(await this.#order.isNeeded(call))) return;
    }
    if (step?.options.readOnly && (!entry || this.#runsAgain(step, entry))) {
      return this.#run(call, step, entry ?? namesake);
    }
    if (!entry && operation.valueWithoutRecord !== undefined) {
      const assumed = { name: call.name, sequence: 0, value: operation.valueWithoutRecord, notes: {} };
      return this.#deliver(call, operation, assumed, undefined, assumed);
    }
    if (!entry) throw this.#divergence(call, operation, namesake);
    if (this.#hadCalledModel(entry)) this.#hidden.push(entry.name);
    if (step && !isObservation(step)) this.#compareReused(call, step, entry);
    this.#swaps.add(call, entry, Boolean(step?.options.readOnly));
    const items: unknown[] = entry.notes.items ? await this.#attempt.history.read(entry.notes.items) : [];
    for (const item of items) this.#attempt.stream.add(call.branch.level.part, stringify(item));
    this.#deliver(call, operation, await this.#contentOf(entry), entry, entry);
  }

  async drain(level: Level): Promise<void> {
    await this.#order.drain(level);
    if (!level.call) this.#stream = await this.#compareStreams();
  }

  report(hasReturned: boolean): object {
    this.#hasNewCode ||= this.#hasLoadedMore();
    const doubtful = this.#uncompared
      .filter(({ notes }) => !this.#isFromThisCode(notes) || !this.#seesModelCalls)
      .map(({ name }) => name);
    doubtful.push(...this.#keyedAfterChange);
    const unneeded = this.#order.unneeded.map(({ name }) => name);
    const uncompared = this.#hasUncomparedItems ? ["stream"] : [];
    const causes = [
      ...doubtful.map((name) => `"${name}" may have got other arguments. ${REMEDY}`),
      ...unneeded.map((name) => `"${name}" has no record, and the run has ended without it`),
      ...[...this.#rewritten.values()].map(
        (name) => `"${name}" has other code or setup, and has not run because it is not read-only`,
      ),
      ...uncompared.map(() => "the emitted items were not compared, because the record or the run lacks some of them"),
    ];
    return {
      message: this.#hidden.length === 0 ? causes[0] : undefined,
      calls: this.#differences.slice(0, MOST_REPORTED),
      hidden: [...this.#hidden, ...doubtful, ...unneeded, ...this.#rewritten.keys(), ...uncompared].slice(
        0,
        MOST_REPORTED,
      ),
      untested: this.#isGatewayOnly ? [] : this.#reused.slice(0, MOST_REPORTED),
      skipped: hasReturned ? this.#skipped("").slice(0, MOST_REPORTED) : [],
      swapped: this.#swaps.first,
      code_changed: this.#hasNewCode,
      ...(this.#attempt.lease.job.features?.includes("verdicts") && {
        changed: this.#withOtherInput.slice(0, MOST_REPORTED),
        varied: this.#varied.slice(0, MOST_REPORTED),
        ran: this.#ran.slice(0, MOST_REPORTED),
        stream: this.#stream,
      }),
    };
  }

  #runsAgain(step: Step, entry: Entry): boolean {
    if (isObservation(step)) return false;
    return this.#hadCalledModel(entry) || !this.#isFromThisCode(entry.notes) || step.input !== entry.notes.input;
  }

  #compareReused(call: Call, step: Step, entry: Entry): void {
    const { name, notes } = entry;
    this.#reused.push(name);
    if (step.input !== undefined && notes.input !== undefined && step.input !== notes.input) {
      this.#withOtherInput.push(name);
      this.#differences.push({ name: call.name, recorded: name, arguments: clean(textOf(step), VALUE_BYTES) });
    } else if (step.key !== undefined && (step.input === undefined || notes.input === undefined)) {
      if (this.#followsChange(call)) this.#keyedAfterChange.push(name);
      else if (!this.#isFromThisCode(notes)) this.#uncompared.push(entry);
    }
    if (notes.source && notes.source !== step.recordedNotes.source && !this.#isFromThisCode(notes)) {
      this.#rewritten.set(name, step.options.tool ?? name);
    }
  }

  #followsChange({ branch }: Call): boolean {
    return branch.lineage.some(({ level }) => this.#changed.has(level));
  }

  /** Returns nothing if the record or the run lacks some items. Those of a used record cannot differ. */
  async #compareStreams(): Promise<object | undefined> {
    const reused = new Set(this.#outermost);
    const read = async (entry: Entry): Promise<Json[] | undefined> => {
      const { transcript, isReadOnly } = entry.notes;
      if (transcript) return this.#attempt.history.read(transcript);
      return transcript === "" || reused.has(entry) || !isReadOnly ? [] : undefined;
    };
    const recorded = this.#attempt.history.callsOf("");
    const required = new Set([...this.#required(""), ...this.#used]);
    const before = await Promise.all(recorded.filter((entry) => required.has(entry) && !entry.pending).map(read));
    const after = await Promise.all(
      this.#outermost.map((each) => (each instanceof Step ? each.transcript : read(each))),
    );
    if (before.includes(undefined) || after.includes(undefined)) {
      this.#hasUncomparedItems = after.some((items) => items?.length !== 0);
      return undefined;
    }
    return compareTranscripts(before as Json[][], after as Json[][], this.#isParallel);
  }

  #isFromThisCode({ version }: Notes): boolean {
    return version === this.#attempt.version && !this.#hasNewCode;
  }

  #recordedPrefix({ call, root }: Level): string {
    const counterpart = call && this.#counterparts.get(call);
    return counterpart ? `${counterpart.name}/` : root.prefix;
  }

  #required(prefix: string): Entry[] {
    return [...new StoredPath(this.#attempt.history.callsOf(prefix)).required].filter(({ pending }) => !pending);
  }

  /** The unused record with the call's name. Another try of an enclosing checkpoint uses it again. */
  #namesake({ name, branch: { level } }: Call): Entry | undefined {
    const entry = this.#attempt.history.get(this.#recordedPrefix(level) + name.slice(level.root.prefix.length));
    return entry && !entry.discarded && (level.isRetried || !this.#used.has(entry)) ? entry : undefined;
  }

  #matchByInput(call: Call, step: Step, namesake: Entry | undefined): Entry | undefined {
    const { input } = step;
    if (isObservation(step)) return namesake;
    if (input !== undefined && input === namesake?.notes.input) return namesake;
    if (input !== undefined && (!namesake || namesake.notes.input !== undefined)) {
      const { identity } = step.recordedNotes;
      const others = this.#attempt.history
        .callsOf(this.#recordedPrefix(call.branch.level))
        .filter((entry) => !entry.pending && !this.#used.has(entry));
      const equal = others.find(({ notes }) => notes.input === input);
      return equal ?? others.find(({ notes }) => identity && notes.identity === identity);
    }
    // A closure cannot be compared. It is the same only if the same code has got the same values so far.
    if (!namesake || this.#followsChange(call)) return undefined;
    if (namesake.pending) return namesake;
    if (step.options.readOnly) return this.#isFromThisCode(namesake.notes) ? namesake : undefined;
    this.#uncompared.push(namesake);
    return namesake;
  }

  #hadCalledModel({ name }: Entry): boolean {
    const callers = this.#attempt.lease.job.backtest?.model_checkpoints ?? [];
    return callers.some((caller) => caller === name || caller.startsWith(`${name}/`));
  }

  async #contentOf(entry: Entry): Promise<Content> {
    return { ...entry, value: entry.error ? undefined : await this.#attempt.history.read(entry.name) };
  }

  async #run(call: Call, step: Step, counterpart: Entry | undefined): Promise<void> {
    if (this.#attempt.ending) return;
    if (counterpart) {
      this.#counterparts.set(call, counterpart);
      this.#ran.push(counterpart.name);
    }
    call.state = "active";
    if (this.#attempt.directory) await step.beginAccess(call);
    const content = await step.callWithRetries(call).finally(() => {
      call.state = "held";
    });
    if (!content) return;
    const recorded = counterpart?.pending === true ? undefined : counterpart && (await this.#contentOf(counterpart));
    if (!recorded || digestOfOutcome(recorded) !== digestOfOutcome(content)) {
      const hasSameInput = counterpart && counterpart.notes.input === step.input && !this.#followsChange(call);
      if (hasSameInput && !this.#hadCalledModel(counterpart)) this.#varied.push(call.name);
      const outcome = content.error ? { error: String(content.error.message) } : { value: bounded(content.value) };
      this.#differences.push({ name: call.name, recorded: counterpart?.name ?? null, ...outcome });
      this.#changed.add(call.branch.level);
    }
    this.#deliver(call, step, content, counterpart, step);
  }

  /** `origin` has the items that the call has emitted. */
  #deliver(call: Call, operation: Operation, content: Content, entry: Entry | undefined, origin: Entry | Step): void {
    const { level } = call.branch;
    const delivery = deliveryOf(this.#attempt, call, operation, content, call.name);
    this.#order.add(level, entry, () => {
      if (entry) this.#attempt.directory?.noteRecord(entry);
      delivery?.();
      if (level.call) return;
      this.#outermost.push(origin);
      this.#isParallel ||= !call.isAlone;
    });
  }

  #divergence(call: Call, operation: Operation, namesake: Entry | undefined): Diverged {
    const isUnknown = operation instanceof Step && namesake && !(operation.input && namesake.notes.input);
    const text = this.#attempt.lease.redact(textOf(operation));
    this.#differences.push({ name: call.name, recorded: namesake?.name ?? null, arguments: clean(text, VALUE_BYTES) });
    const shown = operation.arguments === undefined ? "these arguments" : clean(text, SHOWN_ARGUMENTS_BYTES);
    const cause = isUnknown ? `follows a changed value. ${REMEDY}` : `has no record with ${shown}.`;
    const tool = operation instanceof Step && operation.options.tool;
    return new Diverged(`${tool ? `the tool "${tool}"` : `"${call.name}"`} is not read-only, and ${cause}`);
  }

  #skipped(prefix: string): string[] {
    const rerun = new Set(this.#counterparts.values());
    return this.#required(prefix).flatMap((entry) => {
      if (this.#used.has(entry) && !rerun.has(entry)) return [];
      return rerun.has(entry) || entry.notes.isReadOnly ? this.#skipped(`${entry.name}/`) : [entry.name];
    });
  }
}

function isObservation({ options }: Step): boolean {
  return options[RECORDED_AS]?.isObservation ?? false;
}

function textOf(operation: Operation): string {
  return operation.arguments === undefined ? "unknown arguments" : inspect(operation.arguments, { depth: 8 });
}

function digestOfOutcome({ value, error }: Content): string {
  return digestOfValue(error ? [error.type, error.message] : [value], "a checkpoint");
}

function bounded(value: Json): Json {
  const text = stringify(value);
  return Buffer.byteLength(text) <= VALUE_BYTES ? value : clean(text, VALUE_BYTES);
}
