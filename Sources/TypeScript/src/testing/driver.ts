/** Runs the real worker code on a cluster in memory, until all tasks have finished or wait. */

import { setTimeout as sleep } from "node:timers/promises";
import { inspect, isDeepStrictEqual } from "node:util";
import type { Attempt } from "../replay/attempt.ts";
import { stemOf } from "../replay/names.ts";
import type { Json } from "../values/json.ts";
import { Runner, type RunnerSettings } from "../worker/runner.ts";
import { MemoryCluster } from "./cluster.ts";
import type { MemoryTask } from "./task.ts";
import { MemoryTransport } from "./transport.ts";

/** The options of `new Environment`. */
export interface EnvironmentOptions {
  /** Ends an agent's lease after every checkpoint and before its result; with "end", only before its result. */
  interrupt?: boolean | "end";
  /** An action throws `ReplayError` if a replay of the agent would rely on an inferred rule. */
  explicit?: boolean;
  /** The checkpoints whose first outcome is lost, as if the worker had died inside them. */
  loseOutcomes?: readonly string[];
  /** Grants every approval request. */
  approveAll?: boolean;
  /** A task waits for the delay of a `RetryLater`, as on a cluster. */
  delayRetries?: boolean;
  /** The real seconds after which an action throws a `TimeoutError`. The default is 60. */
  timeout?: number;
  /** The version that the agents run as. The default is that of the workers. */
  version?: string;
  /** A server of your own, which gets the calls to `ctx.baseUrl` under `/v1`. */
  modelsUrl?: string;
}

/** A replay of an agent did not do what its earlier run did. */
export class ReplayError extends Error {
  override name = "ReplayError";
}

const CLOCK_STEP_MILLISECONDS = 1_000;

export class Driver {
  readonly cluster: MemoryCluster;
  readonly #runner: Runner;
  readonly #timeout: number;
  readonly #firstOutcomes = new Map<MemoryTask, Json>();
  #problem: Error | undefined;

  constructor(settings: RunnerSettings, options: EnvironmentOptions) {
    const { interrupt, approveAll, delayRetries, modelsUrl, timeout = 60 } = options;
    this.cluster = new MemoryCluster(settings.agents, delayRetries);
    const transport = new MemoryTransport(this.cluster, approveAll, modelsUrl);
    if (interrupt) transport.beforeCompleting = (task, request) => this.#checkReplay(task, request);
    if (interrupt === true) transport.afterStoring = (task, name) => this.#interruptAfter(task, name);
    if (options.loseOutcomes) transport.beforeStoring = this.#losing(options.loseOutcomes);
    const onInference = ({ lease }: Attempt, finding: string, remedy: string): void =>
      queueMicrotask(() => this.close(new ReplayError(`${lease.job.agent} is not explicit: ${finding}. ${remedy}`)));
    this.#runner = new Runner(transport, options.explicit ? { ...settings, onInference } : settings);
    this.#timeout = timeout;
  }

  /** Running and later actions throw the problem. */
  close(problem: Error): void {
    this.#problem ??= problem;
    this.#runner.close();
  }

  /** Skips time until `end`, or until the task has finished. The agents run at each deadline on the way. */
  async skip(end: number, task?: MemoryTask): Promise<void> {
    const start = performance.now();
    while (!task?.finishedSequence && this.cluster.now < end) {
      await this.settle(start);
      const moment = Math.min(end, this.cluster.nextDeadline());
      if (moment === Infinity || task?.finishedSequence) return;
      this.cluster.advanceTo(moment);
      await this.settle(start);
    }
  }

  async settle(start = performance.now()): Promise<void> {
    const { cluster } = this;
    let clockStart = performance.now();
    while (!this.#problem) {
      await this.#runner.renew();
      for (const task of cluster.queue) void this.#runner.run(cluster.claim(task, this.#runner.host.version));
      const busy = [...this.#runner.attempts].filter((attempt) => !this.#staysParked(attempt));
      if (!busy[0]) return;
      if (performance.now() > start + this.#timeout * 1_000) {
        this.close(new DOMException(`${busy[0].lease.job.agent} still runs after ${this.#timeout} s`, "TimeoutError"));
      }
      // Time passes while an agent works beside a wait, so that a delay can end a race with a hung checkpoint.
      if (!busy.some((attempt) => isWorking(attempt) && parkedNames(attempt).length > 0)) {
        clockStart = performance.now();
      } else if (performance.now() > clockStart + CLOCK_STEP_MILLISECONDS) {
        clockStart = performance.now();
        cluster.advanceTo(cluster.now + CLOCK_STEP_MILLISECONDS);
      }
      await sleep(1);
    }
    throw this.#problem;
  }

  /** Whether an agent waits in memory, instead of being suspended. */
  #staysParked(attempt: Attempt): boolean {
    const task = this.cluster.leases.get(attempt.lease.job.lease);
    if (!task || attempt.host.idleSeconds === 0 || attempt.ending || isWorking(attempt)) return false;
    const names = parkedNames(attempt);
    return names.length > 0 && !names.some((name) => task.isReady(name, this.cluster.now));
  }

  #losing(names: readonly string[]): (task: MemoryTask, name: string) => void {
    const lost = new Set<string>();
    return (task, name) => {
      if (!(names.includes(name) || names.includes(stemOf(name))) || lost.has(`${task.id} ${name}`)) return;
      lost.add(`${task.id} ${name}`);
      this.cluster.move(task, "queued");
    };
  }

  #attemptOf(task: MemoryTask): Attempt | undefined {
    return [...this.#runner.attempts].find(({ lease }) => lease.job.lease === task.lease);
  }

  /** A record belongs to the checkpoint that follows it, whose function must not run again. */
  #interruptAfter(task: MemoryTask, name: string): void {
    if (!task.checkpoints.get(name).call?.includes('"isRecord":true')) this.cluster.move(task, "queued");
  }

  /** Withholds a task's first result, and compares the next one with it. */
  #checkReplay(task: MemoryTask, request: Json): void {
    if (request.error?.diverged) this.#report(task, request.error.message);
    if (!("result" in request)) return;
    const outcome = { result: request.result, state: request.conversation?.state };
    const first = this.#firstOutcomes.get(task);
    const [skipped] = this.#attemptOf(task)?.top?.order.path.passedOver ?? [];
    this.#firstOutcomes.set(task, outcome);
    // After a failure an agent may rightly take another path.
    if (skipped && !task.hasFailed) this.#report(task, `it returned without the stored "${skipped.name}".`);
    if (!first) return void this.cluster.move(task, "queued");
    for (const [name, value] of Object.entries(outcome)) {
      if (isDeepStrictEqual(value, first[name])) continue;
      this.#report(task, `its ${name} is ${inspect(value)}, but that of its earlier run ${inspect(first[name])}.`);
    }
  }

  #report(task: MemoryTask, problem: string): void {
    const advice = "Put what varies into a checkpoint, and let a checkpoint return what it changes.";
    this.close(new ReplayError(`the replay of ${task.agent} differs: ${problem} ${advice}`));
  }
}

function isWorking(attempt: Attempt): boolean {
  const hasActiveCall = attempt.hasCall((call) => call.isBusy);
  return hasActiveCall || attempt.requests > 0 || !attempt.top?.root.isBlocked;
}

function parkedNames(attempt: Attempt): string[] {
  return [...attempt.calls].filter((call) => call.state === "parked").map(({ name }) => name);
}
