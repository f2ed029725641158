/** Runs claimed jobs, from loading their history to reporting their end. */

import { TaskFailed } from "../client/connection.ts";
import { AttemptDirectory } from "../directory/attempt-directory.ts";
import { Cancelled, NonRetryableError } from "../errors.ts";
import { Attempt, type Ending, type Host } from "../replay/attempt.ts";
import { Backtest } from "../replay/backtest.ts";
import { awaitUnawaited, runBody } from "../replay/branches.ts";
import { digestOfProgram } from "../replay/program.ts";
import { Slots } from "../replay/slots.ts";
import { INTERNAL, trackTriggers, withTrigger } from "../replay/triggers.ts";
import { Flusher } from "../transport/flusher.ts";
import { renew } from "../transport/heartbeats.ts";
import { Lease } from "../transport/lease.ts";
import type { Job } from "../transport/protocol.ts";
import type { Transport } from "../transport/transport.ts";
import { type ErrorClass, ErrorClasses } from "../values/error-classes.ts";
import { withFiles } from "../values/file.ts";
import { digest } from "../values/text.ts";
import { completionOf, decisiveOf, tracebackOf } from "./completion.ts";
import { enter } from "./context.ts";
import { Turn } from "./conversation.ts";
import { type Agent, checkJob, withInstructions } from "./definitions.ts";
import { durableTools } from "./durable-tools.ts";
import { JournalLog, type Logger } from "./log.ts";
import { ModelCalls } from "./models.ts";
import { type Place, places } from "./place.ts";

const ANNOUNCEMENTS: Record<Ending["kind"], string> = {
  result: "has completed",
  failure: "has failed in this attempt",
  suspension: "waits",
  release: "is handed over to another worker",
  "end of dry replay": "has ended its dry replay",
};

export interface RunnerSettings {
  agents: Map<string, Agent>;
  version: string | undefined;
  runAhead: boolean;
  errors: readonly [string, ErrorClass][];
  logger: Logger | null;
  slots: number;
  idleSeconds: number;
  settleSeconds: number;
  /** For a test, which has no dashboard to link to, and takes leases away on purpose. */
  isQuiet?: boolean;
  onInference?: Host["onInference"];
  testDirectoryRoot?: string;
}

export class Runner {
  readonly attempts = new Set<Attempt>();
  readonly host: Host;
  readonly flusher: Flusher;
  readonly #transport: Transport;
  #program?: string;
  readonly #settings: RunnerSettings;
  readonly #progressLogger: Logger | null;
  #stopTracking?: () => void;

  constructor(transport: Transport, settings: RunnerSettings) {
    const warn = (message: string): void => settings.logger?.warn(message);
    this.host = {
      ...settings,
      warn,
      errors: new ErrorClasses([...settings.errors, ["amas.TaskFailed", TaskFailed]], warn),
      slots: new Slots(settings.slots),
    };
    this.flusher = new Flusher(transport);
    this.#transport = transport;
    this.#settings = settings;
    this.#progressLogger = settings.isQuiet ? null : settings.logger;
    this.#stopTracking = trackTriggers();
  }

  get leases(): Lease[] {
    return [...this.attempts].map(({ lease }) => lease).filter(({ signal }) => !signal.aborted);
  }

  renew(): Promise<void> {
    return renew(this.#transport, this.leases);
  }

  /** Returns when the attempt has ended. With `mayHaveExpired`, it first checks that no other worker has the step. */
  run(job: Job, mayHaveExpired = false): Promise<void> {
    const attempt = new Attempt(new Lease(job, this.#transport, this.flusher), this.host);
    this.attempts.add(attempt);
    return withTrigger(INTERNAL, () => this.#run(attempt, mayHaveExpired));
  }

  close(): void {
    for (const lease of this.leases) lease.end("the worker has stopped");
    this.#stopTracking?.();
    this.#stopTracking = undefined;
  }

  async #run(attempt: Attempt, mayHaveExpired: boolean): Promise<void> {
    const { lease } = attempt;
    let place: Place | undefined;
    const start = async (): Promise<void> => {
      await this.host.slots.acquire(attempt);
      if (mayHaveExpired) await lease.read("job", {});
      if (attempt.ending) return;
      const prepared = await this.#prepare(attempt);
      place = prepared;
      if (attempt.directory) await attempt.directory.checkUnchanged();
      lease.aroundAbort = (abort): void => places.run(prepared, abort);
      await withTrigger(prepared.branch.level.latest, () => this.#runAgent(prepared));
    };
    start().catch((error) => attempt.fail(error));
    try {
      const ending = await attempt.ended;
      if (ending.kind !== "result") {
        await attempt.settle(() => attempt.requests > 0 || attempt.hasCall((call) => call.isRunning));
      }
      await this.#report(attempt, ending, place);
    } catch (error) {
      this.#progressLogger?.warn(`gave up the step of ${lease.job.task_id}: ${lease.redact(String(error))}`);
    }
    lease.end("the attempt has ended");
    for (const call of attempt.calls) {
      if (!call.abandon) attempt.interrupt(call.branch.level, (error) => call.settle({ error }));
    }
    attempt.caught.close();
    if (attempt.directory) {
      await attempt.directory.close().catch((error) => this.host.warn(`cannot remove ctx.directory: ${error}`));
    }
    this.attempts.delete(attempt);
    this.host.slots.remove(attempt);
  }

  async #prepare(attempt: Attempt): Promise<Place> {
    const { lease } = attempt;
    this.#announce(lease, lease.job.backtest ? "starts a run of a backtest" : `starts attempt ${lease.job.attempt}`);
    if (lease.job.deferred) {
      const { parameters, inputs } = await lease.read("job", {});
      lease.job = { ...lease.job, parameters, inputs };
    }
    const { parameters, inputs, files } = lease.job;
    lease.job = { ...lease.job, ...withFiles({ parameters, inputs, files }, attempt.files) };
    if (lease.job.has_checkpoints) await attempt.history.load();
    const { conversation } = lease.job;
    const start = conversation && (conversation.start ?? (await lease.read("conversation", {})));
    const isInCheckpoint = (): boolean => {
      const running = places.getStore();
      return running?.attempt === attempt && running.branch.level !== attempt.top;
    };
    const agent = this.#settings.agents.get(lease.job.agent);
    if (agent) lease.job = withInstructions(lease.job, agent, this.#settings.version, this.#settings.logger);
    if (lease.job.recorded && !attempt.version) {
      this.#program ??= digestOfProgram();
      attempt.agentCode = digest(this.#program + String(agent?.run));
    }
    if (lease.job.backtest) {
      const hasLoadedMore = (): boolean => !attempt.version && digestOfProgram() !== this.#program;
      attempt.backtest = new Backtest(attempt, hasLoadedMore, agent?.gatewayOnly);
    }
    if (agent?.directory) attempt.directory = new AttemptDirectory(attempt, agent.directory, start ?? undefined);
    attempt.top = attempt.openLevel();
    const journal = new JournalLog(lease);
    attempt.warn = (message): void => {
      this.host.warn(`${lease.job.task_id}: ${message}`);
      if (!lease.job.dry_replay) journal.add("warn", undefined, message);
    };
    return {
      branch: attempt.top.root,
      attempt,
      turn: start ? new Turn(attempt, start, isInCheckpoint) : undefined,
      models: new ModelCalls(attempt),
      journal,
      logger: this.#settings.logger,
      durableTools,
    };
  }

  async #runAgent(place: Place): Promise<void> {
    const { attempt, branch } = place;
    const { job } = attempt.lease;
    const { level } = branch;
    const agent = this.#settings.agents.get(job.agent);
    if (!agent || attempt.ending) return attempt.end({ kind: "release" });
    checkJob(agent, job);
    level.beginReaction();
    const outcome = await awaitUnawaited(attempt, level, await runBody(attempt, branch, () => enter(place, agent.run)));
    if (!outcome) return;
    if ("error" in outcome) throw outcome.error;
    await level.order.afterReplay("the end of the agent", true);
    if (attempt.backtest) await attempt.backtest.drain(level);
    if (attempt.directory) await withTrigger(INTERNAL, () => attempt.directory?.checkUnchanged());
    attempt.end(
      job.dry_replay && !job.backtest ? { kind: "end of dry replay" } : { kind: "result", value: outcome.value },
    );
  }

  async #report(attempt: Attempt, ending: Ending, place: Place | undefined): Promise<void> {
    const { lease } = attempt;
    lease.signal.throwIfAborted();
    attempt.stream.release();
    const lines = await place?.journal.finish();
    const mustReportBacklog = (): boolean =>
      Boolean(lease.backlog.failure) && !(ending.kind === "failure" && ending.error === lease.backlog.failure);
    try {
      const usesGateway = Boolean(lease.job.replay_model_calls || place?.models.isInUse);
      const change = ending.kind === "result" && place?.turn ? await place.turn.change(usesGateway) : undefined;
      if (mustReportBacklog()) throw lease.backlog.failure;
      await lease.write("complete", { ...completionOf(attempt, ending, change), lines }, `the ${ending.kind}`);
    } catch (error) {
      // Any other ending may depend on the value that was not stored.
      if (mustReportBacklog()) return this.#report(attempt, { kind: "failure", error: lease.backlog.failure }, place);
      if (ending.kind === "failure" || !(error instanceof NonRetryableError)) throw error;
      return this.#report(attempt, { kind: "failure", error }, place);
    }
    if (attempt.backtest) return this.#announce(lease, "has ended a run of a backtest");
    if (ending.kind !== "failure") return this.#announce(lease, ANNOUNCEMENTS[ending.kind]);
    if (decisiveOf(ending.error) instanceof Cancelled) return this.#announce(lease, "was cancelled");
    this.#announce(lease, ANNOUNCEMENTS.failure);
    this.#settings.logger?.warn(`${lease.job.agent} ${lease.job.task_id}: ${tracebackOf(attempt, ending.error)}`);
  }

  #announce({ job }: Lease, event: string): void {
    this.#progressLogger?.info(`${job.agent} ${event}: ${this.#transport.url}/ui/tasks/${job.task_id}`);
  }
}
