/** What a running worker does about uncaught errors and signals. Both belong to the whole process. */

import { Interrupted } from "../errors.ts";
import type { Attempt } from "../replay/attempt.ts";
import { causesOf, isError } from "../values/stored-errors.ts";
import { tracebackOf } from "./completion.ts";
import { contextOfAnyCopy, hasOwnListener, shared } from "./copies.ts";
import { places } from "./place.ts";

const SIGNALS = ["SIGTERM", "SIGINT"] as const;
/** How long work may go on unchanged after an uncaught error of a finished task, before it counts as waiting for that. */
const STALL_SECONDS = 10;
/** How long the code after `worker.run()` may take before the signal terminates the process. */
const CLEAN_UP_SECONDS = 5;

/** Returns a function that stops listening. Call it when the worker has stopped. */
export function listenToProcess(attempts: ReadonlySet<Attempt>, stop: () => void): () => void {
  let unhandled: NodeJS.Signals | undefined;
  const onSignal = (signal: NodeJS.Signals): void => {
    if (!hasOwnListener(signal)) unhandled = signal;
    stop();
  };
  const onError = (error: Error): void => onUncaughtException(error, attempts);
  shared.listeners.add(onSignal).add(onError);
  // It runs first, so that it also sees a listener that is removed after one call.
  for (const signal of SIGNALS) process.prependListener(signal, onSignal);
  process.on("uncaughtException", onError);
  return () => {
    for (const signal of SIGNALS) process.off(signal, onSignal);
    process.off("uncaughtException", onError);
    if (unhandled) terminateLater(unhandled);
  };
}

/** Without the worker's listener the signal would have ended the process, which a web server now keeps alive. */
function terminateLater(signal: NodeJS.Signals): void {
  const terminate = (): unknown => process.listenerCount(signal) === 0 && process.kill(process.pid, signal);
  setTimeout(terminate, CLEAN_UP_SECONDS * 1_000).unref();
}

/** Fails the attempt whose code has thrown. For an error outside of agents, Node does what it would without a listener. */
function onUncaughtException(error: Error, attempts: ReadonlySet<Attempt>): void {
  if (causesOf(error).some((cause) => cause instanceof Interrupted)) return;
  const place = places.getStore();
  if (place && !place.attempt.ending) {
    place.attempt.fail(error);
  } else if (place) {
    const { attempt, logger } = place;
    const text = `uncaught after ${attempt.lease.job.task_id}: ${tracebackOf(attempt, error)}`;
    // The error of one of its checkpoints, or of an abort, concerns no other task.
    if (attempt.caught.has(error) || (isError(error) && error.name === "AbortError")) {
      logger?.warn(text);
      return;
    }
    (logger ?? console).error(text);
    for (const other of attempts) failIfStalled(other);
  } else if (!contextOfAnyCopy() && !hasOwnListener("uncaughtException")) {
    console.error(error);
    process.exit(1);
  }
}

/** The finished task may have opened a connection that all tasks share, whose listener has now failed to serve this one. */
function failIfStalled(attempt: Attempt): void {
  const running = [...attempt.calls].filter((call) => call.isRunning);
  const { callCount } = attempt;
  const isWorking = (): boolean => attempt.top?.root.isBlocked === false && attempt.requests === 0;
  const wasWorking = isWorking();
  const check = (): void => {
    const isStuck = wasWorking && isWorking() && attempt.callCount === callCount;
    if (attempt.ending || !(isStuck || running.some((call) => call.isRunning))) return;
    attempt.isStalled = true;
    // The error itself may have another user's data.
    attempt.fail(new Error("the attempt has not moved since an uncaught error in its worker; see the worker's log"));
  };
  if (wasWorking || running.length > 0) setTimeout(check, STALL_SECONDS * 1_000).unref();
}
