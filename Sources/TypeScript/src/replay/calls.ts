/** What all checkpoints and waits have in common: a call gets a name, and is then replayed or run. */

import { Cancelled, Diverged, Interrupted, NonRetryableError, RetryLater } from "../errors.ts";
import type { Ahead } from "../transport/backlog.ts";
import { type Json, parse, stringify } from "../values/json.ts";
import { causesOf, fromStored, toStored } from "../values/stored-errors.ts";
import { digest } from "../values/text.ts";
import type { Attempt } from "./attempt.ts";
import type { Thrown } from "./caught-errors.ts";
import { areParallel } from "./continuations.ts";
import { type Entry, encodeNotes } from "./history.ts";
import { reportCall, reportRace } from "./inferences.ts";
import { restoreGivenUp } from "./message-waits.ts";
import { watchOutcome } from "./names.ts";
import type { Content, Operation } from "./operation.ts";
import type { Delivery } from "./order.ts";
import { PromisePath } from "./promise-paths.ts";
import { startAwaitable } from "./races.ts";
import { OUTCOME_MARGIN_MILLISECONDS, timingOf } from "./timing.ts";
import { type Branch, Call, type Outcome, tick } from "./tree.ts";
import { INTERNAL, type Origin, originOfCall, Trigger, withTrigger } from "./triggers.ts";

/** As many as fit into the `call` of a checkpoint. */
const MOST_TRIGGERS = 24;
const MOST_RACERS = 100;
const INNER_ERRORS_BYTES = 3 << 10;

/** Makes a call for the agent. An error of `describe` or of the name is a mistake in its code, and fails the step. */
export function perform<Value>(attempt: Attempt, branch: Branch, describe: () => Operation): Promise<Value> {
  return guarded(attempt, branch, () => {
    const operation = describe();
    const call = begin(attempt, branch, operation);
    withTrigger(INTERNAL, () => replayOrRun(attempt, call, operation).catch((error) => attempt.fail(error)));
    return call.promise as Promise<Value>;
  });
}

export function guarded<Value>(attempt: Attempt, branch: Branch, action: () => Promise<Value>): Promise<Value> {
  const task = attempt.lease.job.task_id;
  if (attempt.ending?.kind === "suspension" && !branch.hasLost) {
    attempt.host.warn(`${task} was suspended while it worked beside a wait; put that work into a checkpoint`);
  }
  let promise: Promise<Value> | undefined;
  try {
    if (!branch.level.isOpen) promise = refuseInFinished(attempt, branch);
    // In a running checkpoint the call is still recorded, which shows that the function will not finish.
    else if (!attempt.ending || branch.level.call) promise = action();
  } catch (error) {
    attempt.fail(error);
  }
  promise ??= new Promise((_, reject) => attempt.interrupt(branch.level, reject));
  // The agent may await it only after another call.
  const returned = promise;
  returned.catch((error) => attempt.caught.has(error) && branch.level.rejections.set(returned, error));
  return returned;
}

/** A replay does not call the function of a finished checkpoint, so it would not make this call. */
function refuseInFinished<Value>(attempt: Attempt, branch: Branch): Promise<Value> {
  const problem =
    `a call was made in the finished checkpoint "${branch.level.call?.name}", as from a callback that it has ` +
    "registered; it does not run. Await it inside that checkpoint, or make it from code outside.";
  if (!branch.hasLost) attempt.host.warn(`${attempt.lease.job.task_id}: ${problem}`);
  const error = branch.hasLost ? lostRace() : new NonRetryableError(problem);
  return new Promise((_, reject) => attempt.refuse(reject, error));
}

export function lostRace(): Interrupted {
  return new Interrupted("another contestant has won the race");
}

export function warnOfNextItem(attempt: Attempt, name: string): void {
  const cause = "it seems to be the next item of a loop; if it undoes something, give it { compensation: true }";
  attempt.host.warn(`"${name}" of ${attempt.lease.job.task_id} is cancelled too, because ${cause}`);
}

function begin(attempt: Attempt, branch: Branch, operation: Operation): Call {
  const { history } = attempt;
  const { level } = branch;
  if (operation.isOnce || operation.isWait) checkOutsideOnce(branch, operation);
  const origin = originOfCall(level.latest);
  if (attempt.host.onInference) reportRace(attempt, branch, origin, operation.source);
  if (!operation.isWait) noteReaction(attempt, branch, origin, operation);
  const awaitable = startAwaitable(branch, origin, operation.isBackground);
  // The name, and so the idempotency key, stays with the call that follows the same message.
  const use = branch.callNames.next(operation, origin, (name) => {
    const entry = history.get(name);
    return Boolean(entry?.follows_dropped_message) && entry?.notes.message !== branch.message;
  });
  const seconds = Math.round((performance.now() - origin.syncRun.time) / 1_000) || undefined;
  const timing = timingOf(level, origin.syncRun);
  const call = new Call(awaitable, use, { version: attempt.version, seconds, timing, message: branch.message });
  call.isOnce = operation.isOnce ?? false;
  if (operation.isCompensation) {
    call.isCompensating = true;
  } else if (isNextItem(branch, operation, call.isCompensating)) {
    call.isCompensating = false;
    warnOfNextItem(attempt, call.name);
  }
  if (operation.mayOverlap) use.freeAt = call.position + 1;
  else awaitable.promise = call.promise;
  // If this attempt does not give the wait up again, it needs a free name.
  call.wasAbandoned = history.get(call.name)?.notes.isAbandoned ?? false;
  if (call.wasAbandoned) call.name += "~";
  call.entry = history.get(call.name);
  branch.calls.add(call);
  attempt.calls.add(call);
  attempt.callCount++;
  level.callCount++;
  level.unfinishedCount++;
  if (attempt.host.onInference) reportCall(attempt, call, operation);
  return call;
}

/** A loop that has swallowed `Cancelled` makes the very call again that has thrown it. */
function isNextItem(branch: Branch, operation: Operation, isCompensating: boolean): boolean {
  if (operation.source) return branch.isNextItem(operation.source, isCompensating);
  return isCompensating && operation.functionText !== undefined && branch.cancelledCall === textOf(operation);
}

function textOf({ label, functionText }: Operation): string {
  return label + functionText;
}

/** A wait or an unknown outcome ends the attempt, and the next one could not continue the outer function. */
function checkOutsideOnce(branch: Branch, { label }: Operation): void {
  const outer = branch.lineage.find(({ level }) => level.call?.isOnce)?.level.call;
  if (!outer) return;
  throw new NonRetryableError(`"${label}" cannot be inside "${outer.name}", which has once; call it before or after`);
}

function noteReaction(attempt: Attempt, branch: Branch, origin: Origin, { source, functionText }: Operation): void {
  attempt.caught.noteRejections(origin, branch.hasItemSource(source));
  if (functionText === undefined || !branch.functionTexts.has(functionText))
    attempt.caught.noteNextCall(branch, origin);
  if (functionText !== undefined) branch.functionTexts.add(functionText);
}

async function replayOrRun(attempt: Attempt, call: Call, operation: Operation): Promise<void> {
  const { branch, entry, origin } = call;
  const { level } = branch;
  if (!level.admitsCalls) return drop(attempt, call);
  if (attempt.backtest) return attempt.backtest.perform(call, operation);
  if (entry && operation.key === undefined) checkInput(call, entry, operation.input);
  if (entry && !level.isReacting) checkAwaited(call, entry);
  const errors = attempt.caught.before(branch, call.beganAt, origin.syncRun.name);
  attempt.stream.release([level.part]);
  if (entry && !entry.pending) {
    attempt.caught.markHandled(errors);
    level.order.reach(entry, () => replay(attempt, call, operation, entry));
    return;
  }
  if (entry) level.order.reach(entry);
  const triggers = new Set([origin.syncRun.name, ...errors.map(({ delivery }) => delivery?.trigger ?? "")]);
  call.notes.after = [...triggers].slice(0, MOST_TRIGGERS).map((name) => name && digest(name));
  operation.prepare?.(call);
  if (call.state === "finished") return;
  // An error may be about to end the attempt, while a semaphore has already let this call begin.
  if (errors.length > 0) await new Promise(setImmediate);
  if (call.isCompensating && !operation.isCompensation && (await origin.syncRun.promisePath?.leadsToNextItem())) {
    call.isCompensating = false;
    warnOfNextItem(attempt, call.name);
  }
  if (await admit(attempt, call)) {
    attempt.caught.markHandled(errors);
    await operation.run(call).finally(() => {
      if (call.state === "active") call.state = "held";
    });
  }
}

/** A name and a count would give the call the value or the idempotency key of another one. */
function checkInput({ name }: Call, { discarded, notes }: Entry, input: string | undefined): void {
  if (discarded || input === undefined || notes.input === undefined || input === notes.input) return;
  throw new Diverged(
    `the replay has diverged: "${name}" has another input than the stored checkpoint. The code may have changed. ` +
      "If the order of its calls can change, give each a key.",
  );
}

/** A replay that returns an outcome late lets a timer win a race that it had lost. The next attempt tries again. */
function checkAwaited({ name, branch, origin, notes }: Call, entry: Entry): void {
  const awaited = branch.level.order.path.awaitedBy(entry);
  if (!awaited || awaited.pending || entry.discarded || entry.notes.version !== notes.version) return;
  if (awaited.sequence > entry.sequence || branch.calls.size > MOST_RACERS) return;
  const overtaken = [...branch.calls].find((other) => other.entry === awaited);
  if (!overtaken || areParallel(origin.continuation, overtaken.origin.continuation)) return;
  throw new Error(
    `the replay got to "${name}" without the outcome of "${awaited.name}", which an earlier attempt had awaited. ` +
      "A race may have another winner; use ctx.race.",
  );
}

/** Waits until the call may act. Returns false if it never may. */
async function admit(attempt: Attempt, call: Call): Promise<boolean> {
  const { level } = call.branch;
  if (!(await level.order.afterReplay(`"${call.name}"`, !call.entry && !call.wasAbandoned))) return false;
  if (attempt.lease.job.dry_replay) attempt.end({ kind: "end of dry replay" });
  if (attempt.ending) return false;
  await attempt.host.slots.acquire(attempt);
  if (level.deferred.length > 0) {
    level.deferredStored = Promise.all([level.deferredStored, ...level.deferred.splice(0).map((write) => write())]);
  }
  await level.deferredStored;
  if (attempt.ending || call.state === "finished" || call.branch.hasLost) return false;
  call.state = "active";
  call.started = attempt.lease.elapsed;
  return true;
}

async function replay(attempt: Attempt, call: Call, operation: Operation, entry: Entry): Promise<Delivery> {
  const { level } = call.branch;
  const value = entry.error ? undefined : await attempt.history.read(entry.name);
  const items: unknown[] = entry.notes.items ? await attempt.history.read(entry.notes.items) : [];
  for (const item of items) attempt.stream.add(level.part, stringify(item));
  // Later calls must not depend on an entry that a replay need not reach.
  const trigger = level.order.path.required.has(entry) ? call.name : call.origin.syncRun.name;
  return deliveryOf(attempt, call, operation, { ...entry, value }, trigger);
}

/** The fields that identify a call in the protocol. */
export function fieldsOf(call: Call): object {
  return { name: call.name, call: encodeNotes(call.notes), started: call.started };
}

/** Call it before the outcome is stored. */
export function noteDuration(call: Call): void {
  const milliseconds = Math.round(performance.now() - call.beganTime);
  if (milliseconds >= OUTCOME_MARGIN_MILLISECONDS) call.notes.milliseconds = milliseconds;
}

/** Stores a value or an error. */
export function store(
  attempt: Attempt,
  name: string,
  content: Content,
  fields: object = {},
  ahead?: Ahead,
): Promise<void> {
  const { notes, ...outcome } = content;
  const request = { ...fields, ...outcome, name, call: encodeNotes(notes), ended: attempt.lease.elapsed };
  return attempt.lease.store(name, request, ahead);
}

/** Keeps what a call has stored for the next try of an enclosing checkpoint, and returns its delivery. */
export function stored(attempt: Attempt, call: Call, operation: Operation, content: Content): Delivery {
  if (call.branch.level.isRetried) attempt.history.add({ name: call.name, ...content });
  return deliveryOf(attempt, call, operation, content, call.name);
}

/** `inner` are the checkpoints whose errors are forgotten together with this one. */
export function describeError(attempt: Attempt, error: unknown, inner: string[] = []): Json {
  const names = [...inner];
  while (Buffer.byteLength(stringify(names)) > INNER_ERRORS_BYTES) names.length = Math.floor(names.length / 2);
  return { ...parse(attempt.lease.redact(stringify(toStored(error, attempt.host.errors)))), inner: names };
}

export function isCancellation(outcome: Outcome): boolean {
  return "error" in outcome && causesOf(outcome.error).some((cause) => cause instanceof Cancelled);
}

export function deliveryOf(
  attempt: Attempt,
  call: Call,
  operation: Operation,
  content: Content,
  trigger: string,
): Delivery {
  const { branch } = call;
  const { level } = branch;
  const error = content.error && fromStored(content.error, attempt.host.errors, attempt.files);
  let thrown: Thrown | undefined;
  if (content.error && !isCancellation({ error })) {
    const isFinal = call.isOnce && !(error instanceof RetryLater);
    thrown = { call, error, names: isFinal ? [] : [call.name, ...content.error.inner] };
    attempt.caught.add(thrown);
  }
  return () => {
    // A running checkpoint may still finish after the end of the attempt.
    if (level.call ? attempt.lease.signal.aborted : attempt.ending) return;
    finish(attempt, call);
    call.isAlone &&= level.unfinishedCount === 0 && level.latest.position === call.position;
    if (!level.isOpen) return;
    level.beginReaction();
    const outcome = content.error ? { error } : operation.outcomeOf(content, call);
    const isCancelled = isCancellation(outcome);
    level.latest = new Trigger(level.id, level.latest.position + 1, trigger, call.isCompensating || isCancelled);
    if (level.latest.followsCancellation) level.latest.promisePath = new PromisePath();
    call.use.freeAt ??= level.latest.position;
    if (content.notes.givenUpDepth !== undefined) restoreGivenUp(call, content.notes.givenUpDepth);
    call.awaitable.annotate(level.latest);
    watchOutcome(call.use, level.latest, (error) => attempt.fail(error));
    branch.message = content.notes.lastMessage ?? branch.message;
    branch.isCompensating ||= isCancelled;
    if (isCancelled) {
      branch.takeSwallowedCancellation();
      branch.cancelledCall = textOf(operation);
    }
    // A loop may go on from a checkpoint that has lost a race against this wait.
    for (const other of operation.mayOverlap && branch.calls.size <= MOST_RACERS ? branch.calls : []) {
      if (other.origin.syncRun === call.origin.syncRun) other.use.freeAt ??= level.latest.position;
    }
    if (!branch.isWorking) branch.lastOutcome = level.latest;
    if (thrown) thrown.delivery = { at: tick(), trigger };
    withTrigger(level.latest, () => call.settle(outcome));
  };
}

/** The call never returns, so its branch stays blocked. */
export function drop(attempt: Attempt, call: Call): void {
  finish(attempt, call);
  call.branch.calls.add(call);
}

export function finish(attempt: Attempt, call: Call): void {
  call.state = "finished";
  call.branch.calls.delete(call);
  call.awaitable.end(call.branch.level.latest.position + 1);
  attempt.readiness.close(call);
  if (call.abandon) for (const { messageWaits } of call.enclosingAwaitables) messageWaits.delete(call);
  if (attempt.calls.delete(call)) call.branch.level.unfinishedCount--;
  attempt.watchForIdleness();
}
