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
import { Step } from "./steps.ts";
import { StoredPath } from "./stored-path.ts";
import type { Call, Level } from "./tree.ts";

const MOST_REPORTED = 200;
const VALUE_BYTES = 16 << 10;
const REMEDY = "Give it the option input or key, so that a backtest can compare it with its record.";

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
    if (step?.options.readOnly && (!entry || this.#hadCalledModel(entry))) {
      return this.#run(call, step, entry ?? namesake);
    }
    if (!entry) throw this.#divergence(call, operation, namesake);
    if (this.#hadCalledModel(entry)) this.#hidden.push(entry.name);
    if (step) this.#reused.push(entry.name);
    this.#swaps.add(call, entry, Boolean(step?.options.readOnly));
    this.#deliver(call, operation, await this.#contentOf(entry), entry);
  }

  drain(level: Level): Promise<void> {
    return this.#order.drain(level);
  }

  report(hasReturned: boolean): object {
    this.#hasNewCode ||= this.#hasLoadedMore();
    const doubtful = this.#uncompared
      .filter(({ notes }) => !this.#isFromThisCode(notes) || !this.#seesModelCalls)
      .map(({ name }) => name);
    const unneeded = this.#order.unneeded.map(({ name }) => name);
    const causes = [
      ...doubtful.map((name) => `"${name}" may have got other arguments. ${REMEDY}`),
      ...unneeded.map((name) => `"${name}" has no record, and the run has ended without it`),
    ];
    return {
      message: this.#hidden.length === 0 ? causes[0] : undefined,
      calls: this.#differences.slice(0, MOST_REPORTED),
      hidden: [...this.#hidden, ...doubtful, ...unneeded].slice(0, MOST_REPORTED),
      untested: this.#isGatewayOnly ? [] : this.#reused.slice(0, MOST_REPORTED),
      skipped: hasReturned ? this.#skipped("").slice(0, MOST_REPORTED) : [],
      swapped: this.#swaps.first,
      code_changed: this.#hasNewCode,
    };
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
    if (input !== undefined && input === namesake?.notes.input) return namesake;
    if (input !== undefined && (!namesake || namesake.notes.input !== undefined)) {
      const others = this.#attempt.history.callsOf(this.#recordedPrefix(call.branch.level));
      return others.find((entry) => entry.notes.input === input && !entry.pending && !this.#used.has(entry));
    }
    // A closure cannot be compared. It is the same only if the same code has got the same values so far.
    if (!namesake || call.branch.lineage.some(({ level }) => this.#changed.has(level))) return undefined;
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
    if (counterpart) this.#counterparts.set(call, counterpart);
    call.state = "active";
    const content = await step.callWithRetries(call).finally(() => {
      call.state = "held";
    });
    if (!content) return;
    const recorded = counterpart?.pending === true ? undefined : counterpart && (await this.#contentOf(counterpart));
    if (!recorded || digestOfOutcome(recorded) !== digestOfOutcome(content)) {
      const outcome = content.error ? { error: String(content.error.message) } : { value: bounded(content.value) };
      this.#differences.push({ name: call.name, recorded: counterpart?.name ?? null, ...outcome });
      this.#changed.add(call.branch.level);
    }
    this.#deliver(call, step, content, counterpart);
  }

  #deliver(call: Call, operation: Operation, content: Content, entry: Entry | undefined): void {
    this.#order.add(call.branch.level, entry, deliveryOf(this.#attempt, call, operation, content, call.name));
  }

  #divergence(call: Call, operation: Operation, namesake: Entry | undefined): Diverged {
    const isUnknown = operation instanceof Step && namesake && !(operation.input && namesake.notes.input);
    const text = operation.arguments === undefined ? "unknown arguments" : inspect(operation.arguments, { depth: 8 });
    this.#differences.push({ name: call.name, recorded: namesake?.name ?? null, arguments: clean(text, VALUE_BYTES) });
    const cause = isUnknown ? `follows a changed value. ${REMEDY}` : "has no record with these arguments.";
    return new Diverged(`"${call.name}" is not read-only, and ${cause}`);
  }

  #skipped(prefix: string): string[] {
    const rerun = new Set(this.#counterparts.values());
    return this.#required(prefix).flatMap((entry) => {
      if (this.#used.has(entry) && !rerun.has(entry)) return [];
      return rerun.has(entry) || entry.notes.isReadOnly ? this.#skipped(`${entry.name}/`) : [entry.name];
    });
  }
}

function digestOfOutcome({ value, error }: Content): string {
  return digestOfValue(error ? [error.type, error.message] : [value], "a checkpoint");
}

function bounded(value: Json): Json {
  const text = stringify(value);
  return Buffer.byteLength(text) <= VALUE_BYTES ? value : clean(text, VALUE_BYTES);
}
