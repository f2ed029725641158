/** Claims steps from a queue and runs them. */

import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { directorySettings } from "../directory/options.ts";
import { AccessDenied, APIError, Unavailable } from "../errors.ts";
import type { ConnectionOptions } from "../transport/credentials.ts";
import { CALL_SECONDS } from "../transport/flusher.ts";
import { HEARTBEAT_MILLISECONDS, startStandby } from "../transport/heartbeats.ts";
import { HttpTransport } from "../transport/http.ts";
import { type KnownErrors, namedClasses } from "../values/error-classes.ts";
import { type Json, snakeCased } from "../values/json.ts";
import { CLAIM_WAIT_SECONDS, Claims, MOST_LEASES } from "./claims.ts";
import type { Action } from "./context.ts";
import { type AgentOptions, createAgent } from "./definitions.ts";
import { type Logger, standardError } from "./log.ts";
import { checkOptions } from "./operations.ts";
import { listenToProcess } from "./process-events.ts";
import { Runner, type RunnerSettings } from "./runner.ts";

const VERSION = /^[A-Za-z0-9][\w.+:@/-]{0,127}$/;
const AGENT_ID = /^[a-z0-9_]{1,64}$/;
const CLAIM_AGENTS = 500;
const BACKOFF_MILLISECONDS = 250;
const SHUTDOWN_POLL_MILLISECONDS = 20;
/** How long running checkpoints may take once the grace period is over. */
const RELEASE_SECONDS = 5;
const DAY_SECONDS = 86_400;

/** The options of `new Worker`. */
export interface WorkerOptions extends ConnectionOptions {
  /** Names the code; the default is `AMAS_VERSION`. A step stays with the version that first claims it. */
  version?: string;
  /** Continues after a small `readOnly` checkpoint without waiting for its commit. Effects still wait for it. */
  runAhead?: boolean;
  /** With "only" it runs nothing else, and so needs no production credentials; "never" is the reverse. */
  backtests?: "only" | "never";
  /** Shown in `amas workers`. The default has the host and the process ID. */
  name?: string;
  /** The error classes that checkpoints restore, so that `instanceof` works. Prefer an object, as in `{ CardDeclined }`. */
  errors?: KnownErrors;
  /** The default writes to the standard error, and null nowhere. */
  logger?: Logger | null;
  /** How many steps run at once; 16 by default. */
  slots?: number;
  /** How long a dead worker keeps its steps; 3 by default, which is the least. */
  leaseSeconds?: number;
  /** How long running steps may take at shutdown; 20 by default. */
  graceSeconds?: number;
  /** How long a failure waits for the checkpoints that run beside it; 30 by default. */
  settleSeconds?: number;
  /** How long a waiting agent stays in memory; 5 by default. */
  idleSeconds?: number;
  /** How long a blocked event loop keeps its steps; 300 by default. */
  blockedSeconds?: number;
}

const NUMBERS = {
  slots: { preset: 16, least: 1, most: MOST_LEASES },
  leaseSeconds: { preset: 3, least: CLAIM_WAIT_SECONDS + 1, most: DAY_SECONDS },
  graceSeconds: { preset: 20, least: 0, most: Number.POSITIVE_INFINITY },
  settleSeconds: { preset: 30, least: 0, most: Number.POSITIVE_INFINITY },
  idleSeconds: { preset: 5, least: 0, most: Number.POSITIVE_INFINITY },
  blockedSeconds: { preset: 300, least: 0, most: Number.POSITIVE_INFINITY },
};
type Numbers = Record<keyof typeof NUMBERS, number>;

/** Runs the agents that `agent` registers. */
export class Worker {
  /** The queue whose steps it claims. */
  readonly queue: string;
  /** Its name in `amas workers`. */
  readonly name: string;
  /** The version of its code. */
  readonly version: string | undefined;
  /** @internal */
  readonly settings: RunnerSettings & Numbers;
  readonly #connection: ConnectionOptions;
  readonly #backtests: WorkerOptions["backtests"];
  #hasRun = false;
  #isClosed = false;
  #stopRequests = 0;
  #onStop?: () => void;

  /**
   * It connects only in `run`, so a test can import the agents without credentials.
   * @param queue The queue whose steps it claims.
   * @param options Its version, connection and limits.
   */
  constructor(queue: string, options: WorkerOptions = {}) {
    const others = ["version", "runAhead", "backtests", "name", "errors", "logger", "url", "token", "tls"];
    checkOptions("Worker", options, [...others, ...Object.keys(NUMBERS)]);
    const { version = process.env.AMAS_VERSION || undefined, errors = [], logger = standardError } = options;
    if (version !== undefined && !(typeof version === "string" && VERSION.test(version))) {
      throw new RangeError(
        `the version "${version}" must be a string of 1 to 128 letters, digits and . _ + - : @ /, ` +
          "and start with a letter or a digit",
      );
    }
    if (![undefined, "only", "never"].includes(options.backtests)) {
      throw new RangeError(`backtests is "${options.backtests}"; it must be "only" or "never"`);
    }
    const { runAhead = false } = options;
    if (typeof runAhead !== "boolean") throw new TypeError(`runAhead is "${runAhead}"; it must be true or false`);
    this.#backtests = options.backtests;
    this.queue = queue;
    this.name = options.name ?? `${hostname().slice(0, 64)}-${process.pid}-${randomUUID().slice(0, 4)}`;
    this.version = version;
    this.settings = {
      agents: new Map(),
      version,
      runAhead,
      errors: namedClasses(errors),
      logger,
      ...numbersOf(options),
    };
    this.#connection = options;
  }

  /**
   * Registers an agent, and a task type of the same name.
   * @param id 1 to 64 characters of a-z, 0-9 and `_`.
   * @param run The agent's function. Its value is the task's `data`.
   * @param options The agent's definition.
   */
  agent<Parameters = Json>(id: string, run: Action<unknown, Parameters>, options: AgentOptions = {}): this {
    if (typeof run !== "function") throw new TypeError("register an agent as worker.agent(id, function, options)");
    if (!AGENT_ID.test(id)) throw new RangeError(`the agent ID "${id}" must be 1 to 64 characters of a-z, 0-9 and _`);
    if (this.settings.agents.has(id)) throw new RangeError(`the agent ${id} is registered twice`);
    if (this.#hasRun) throw new Error(`the agent ${id} must be registered before worker.run()`);
    const { gatewayOnly, directory, ...fields } = options;
    const definition = { name: id, ...snakeCased(fields), agent_id: id, queue: this.queue };
    this.settings.agents.set(id, { run, definition, gatewayOnly, directory: directorySettings(directory) });
    return this;
  }

  /** Works until `stop`, SIGTERM or SIGINT. Throws `AccessDenied` if the cluster rejects the key. */
  async run(): Promise<void> {
    if (this.settings.agents.size === 0) throw new Error("the worker has no agents; register one with worker.agent");
    if (this.#hasRun) throw new Error("a worker runs only once; create another");
    this.#hasRun = true;
    const transport = new HttpTransport(this.#connection);
    const runner = new Runner(transport, this.settings);
    const standby = startStandby({ ...transport.credentials(), blockedSeconds: this.settings.blockedSeconds });
    const updateStandby = (isRenewed: boolean): void =>
      standby.postMessage({ leases: runner.leases.map(({ job }) => job.lease), isRenewed });
    const claims = new Claims(transport, runner, this.#claimFields(), () => updateStandby(false));
    const stopListening = listenToProcess(runner.attempts, () => this.stop());
    try {
      await new Promise<void>((resolve, reject) => {
        this.#onStop = resolve;
        standby.on("error", reject);
        this.#claimSteps(transport, claims).then(resolve, reject);
        this.#sendHeartbeats(runner, () => updateStandby(true)).catch(reject);
      });
      await this.#drain(runner, claims);
    } finally {
      this.#isClosed = true;
      claims.stop();
      runner.close();
      transport.close();
      await standby.terminate();
      stopListening();
    }
  }

  /** Starts a graceful shutdown. A second call ends the grace period. */
  stop(): void {
    this.#stopRequests++;
    this.#onStop?.();
  }

  #claimFields(): object {
    const { agents, leaseSeconds } = this.settings;
    return {
      queues: [this.queue],
      worker: this.name,
      lease_seconds: leaseSeconds,
      // With more agents than a claim can name, the worker takes any step, and releases those that it cannot run.
      agents: agents.size <= CLAIM_AGENTS ? [...agents.keys()] : undefined,
      conversations: [...agents.values()].some(({ definition }) => definition.conversation),
      version: this.version || undefined,
      features: this.#backtests === "never" ? ["dry_replay"] : ["dry_replay", "backtest"],
      only_backtests: this.#backtests === "only" || undefined,
    };
  }

  async #claimSteps(transport: HttpTransport, claims: Claims): Promise<void> {
    const { agents, logger } = this.settings;
    let hasAgents = false;
    let lastProblem = "";
    while (this.#stopRequests === 0 && !this.#isClosed) {
      const start = performance.now();
      try {
        if (!hasAgents) {
          for (const agent of agents.values()) await createAgent(transport, agent, this.version, logger);
          hasAgents = true;
          const source = `the queue ${this.queue}${this.version ? ` as version ${this.version}` : ""}`;
          logger?.info(`worker ${this.name} runs ${[...agents.keys()].join(", ")} from ${source}`);
        }
        const hasSteps = await claims.poll();
        lastProblem = "";
        if (hasSteps) continue;
      } catch (error) {
        const problem = claimProblem(error);
        if (problem !== lastProblem && !this.#isClosed) logger?.warn(`${problem}, and will keep trying: ${error}`);
        lastProblem = problem;
      }
      await sleep(Math.max(start + BACKOFF_MILLISECONDS - performance.now(), 0));
    }
  }

  async #sendHeartbeats(runner: Runner, onRenewed: () => void): Promise<void> {
    while (!this.#isClosed) {
      const interval = sleep(HEARTBEAT_MILLISECONDS);
      try {
        await runner.renew();
        onRenewed();
      } catch (error) {
        // The steps continue: leases do not expire while the cluster has no leader.
        if (error instanceof AccessDenied) throw error;
        this.settings.logger?.debug(`a heartbeat has failed: ${error}`);
      }
      await interval;
    }
  }

  async #drain(runner: Runner, claims: Claims): Promise<void> {
    const { attempts, host } = runner;
    const mayWait = (): boolean => this.#stopRequests < 2 && attempts.size > 0;
    claims.stop();
    host.idleSeconds = 0;
    this.settings.logger?.info(`worker ${this.name} is stopping with ${attempts.size} running steps`);
    await waitWhile(mayWait, this.settings.graceSeconds);
    // The last claim would take the steps that are released here.
    await waitWhile(() => claims.isOpen, CLAIM_WAIT_SECONDS + 1);
    for (const attempt of attempts) attempt.end({ kind: "release" });
    await waitWhile(mayWait, RELEASE_SECONDS);
    host.settleSeconds = 0;
    // A lease that cannot be released expires.
    await waitWhile(() => attempts.size > 0, CALL_SECONDS);
  }
}

function numbersOf(options: WorkerOptions): Numbers {
  const entries = Object.entries(NUMBERS).map(([name, { preset, least, most }]) => {
    const value = options[name as keyof Numbers] ?? preset;
    if (typeof value === "number" && value >= least && value <= most) return [name, value];
    throw new RangeError(`${name} is ${value}; it must be a number from ${least} to ${most}`);
  });
  return Object.fromEntries(entries);
}

async function waitWhile(isBusy: () => boolean, seconds: number): Promise<void> {
  const end = performance.now() + seconds * 1_000;
  while (isBusy() && performance.now() < end) await sleep(SHUTDOWN_POLL_MILLISECONDS);
}

/** Throws the error if repeating the claim cannot help. */
function claimProblem(error: unknown): string {
  if (error instanceof Unavailable || (error instanceof APIError && error.status >= 500)) return "cannot claim steps";
  if (!(error instanceof APIError)) throw error;
  if (JSON.stringify(error.problem).includes("only_backtests")) {
    return "cannot claim only backtests until the cluster is upgraded to state machine version 14";
  }
  const isOlderNode = error.problem.errors?.some(({ field }) => field === "protocol" || field === "conversations");
  if (!isOlderNode && error.code !== "wrong_state") throw error;
  return "cannot claim steps until the cluster is upgraded to state machine version 13";
}
