/** Creates a worker's agents, and refuses to run one whose definition lacks an option that its code relies on. */

import { randomUUID } from "node:crypto";
import type { DirectoryOptions, DirectorySettings } from "../directory/options.ts";
import { APIError, NonRetryableError } from "../errors.ts";
import type { Job } from "../transport/protocol.ts";
import type { Transport } from "../transport/transport.ts";
import { type Json, stringify } from "../values/json.ts";
import type { Action } from "./context.ts";
import type { Logger } from "./log.ts";

/** A job has these. Without `child_task_types`, `ctx.spawn` fails by itself. */
const JOB_OPTIONS = ["replay_model_calls", "cancel_grace_seconds", "conversation"];
/** A worker with a version uses its own, unless they are among the agent's `overrides`. */
const INSTRUCTIONS = ["prompt", "model"] as const;
/** The options that `amas agents change` has under the same name. */
const COMMAND_OPTIONS = ["name", "description", "model", "idle_seconds", "record_days"];

/** The definition of an agent that does not exist yet. An existing one is never changed. */
export interface AgentOptions {
  /** The name that users see. The default is the ID. */
  name?: string;
  /** What the agent does. */
  description?: string;
  /** Its `ctx.prompt`. A worker with a version uses its own, unless an operator has overridden it. */
  prompt?: string;
  /** Its `ctx.model`, with the same rule. */
  model?: string;
  /** Each task is one turn of a conversation. */
  conversation?: boolean;
  /** Deletes a conversation this long after its last turn. By default it is kept. */
  idleSeconds?: number;
  /** Stores the responses from `ctx.baseUrl`, so that model calls need no checkpoint. */
  replayModelCalls?: boolean;
  /** How long its completed tasks can be backtested; 0 by default, and at most 365. */
  recordDays?: number;
  /** Every model call uses `ctx.baseUrl`. Without it, a checkpoint that a backtest does not run may hide a change. */
  gatewayOnly?: boolean;
  /** The types of its children, besides the agents of its queue. */
  childTaskTypes?: readonly string[];
  /** The agents whose conversations it may reach with `ctx.conversation`. */
  conversationAgents?: readonly string[];
  /** How long it may compensate after a cancellation; 0 by default, and at most 3,600. */
  cancelGraceSeconds?: number;
  /** Gives it `ctx.directory`. This is an option of the worker, and not of the stored definition. */
  directory?: boolean | DirectoryOptions;
}

export interface Agent {
  run: Action<unknown>;
  gatewayOnly?: boolean;
  directory?: DirectorySettings;
  /** The body of `POST /api/v1/agents`. */
  definition: Record<string, Json>;
  /** The options whose difference from the stored agent was logged. */
  reported?: Set<string>;
}

type Defined = Omit<Agent, "run">;

export async function createAgent(
  transport: Transport,
  agent: Agent,
  version: string | undefined,
  logger: Logger | null,
): Promise<void> {
  const { definition } = agent;
  const id = definition.agent_id;
  // A worker key may neither create nor read agents.
  if (await post(transport, definition).catch(ignoring(403, 409))) return;
  const existing = await transport.call("GET", `/agents/${id}?consistency=strong`).catch(ignoring(403, 404));
  if (!existing) return;
  if (existing.queue === definition.queue) {
    const needed = [...JOB_OPTIONS, "child_task_types", "conversation_agents"];
    check(definition, existing, needed);
    // The code does not rely on the others, and an operator may have changed them. The default name is the ID.
    const ignored = definition.name === id ? [...needed, "name"] : needed;
    for (const name of Object.keys(definition)) {
      if (name in existing && !ignored.includes(name)) reportDifference(name, agent, existing, version, logger);
    }
  } else {
    const remedy = `amas agents change ${id} --queue ${definition.queue}`;
    logger?.warn(`the agent ${id} is not in this worker's queue, so the worker gets none of its steps; run ${remedy}`);
  }
}

/** Returns the job with the prompt and the model that apply to this worker. */
export function withInstructions(job: Job, agent: Defined, version: string | undefined, logger: Logger | null): Job {
  const chosen = { ...job };
  for (const name of INSTRUCTIONS) {
    const own = agent.definition[name];
    if (own === undefined) continue;
    if (usesOwn(name, job, version)) chosen[name] = own || (name === "model" ? "auto" : "");
    else if (job.overrides && !job.dry_replay) reportDifference(name, agent, job, version, logger);
  }
  return chosen;
}

async function post(transport: Transport, definition: Record<string, Json>): Promise<Json> {
  const send = (fields: object): Promise<Json> =>
    transport.call("POST", "/agents", { body: stringify(fields), headers: { "idempotency-key": randomUUID() } });
  if (INSTRUCTIONS.every((name) => definition[name] === undefined)) return send(definition);
  return send({ overrides: [], ...definition }).catch((error) => {
    // A node of an older release.
    const isUnknown =
      error instanceof APIError && error.problem.errors?.some(({ field }: Json) => field === "overrides");
    return isUnknown ? send(definition) : Promise.reject(error);
  });
}

/** An older cluster has no `overrides`, and its values always apply. */
function usesOwn(name: string, { overrides }: Json, version: string | undefined): boolean {
  return isInstruction(name) && Boolean(version && overrides) && !overrides.includes(name);
}

function isInstruction(name: string): boolean {
  return INSTRUCTIONS.some((each) => each === name);
}

function reportDifference(
  name: string,
  agent: Defined,
  actual: Json,
  version: string | undefined,
  logger: Logger | null,
): void {
  const { agent_id: id, [name]: own } = agent.definition;
  const preset = name === "model" ? "auto" : null;
  if (own === undefined || stringify(own || preset) === stringify(actual[name] || preset)) return;
  agent.reported ??= new Set();
  if (usesOwn(name, actual, version) || agent.reported.has(name)) return;
  agent.reported.add(name);
  const remedy = remedyFor(id, name, own, version);
  logger?.warn(
    `the stored agent ${id} has another ${name} than this code, and it applies; to change it, use ${remedy}`,
  );
}

function remedyFor(id: string, name: string, own: Json, version: string | undefined): string {
  const command = `amas agents change ${id}`;
  if (isInstruction(name) && version) return `${command} --no-overrides`;
  if (name === "prompt") return `${command} --prompt-file FILE`;
  if (!COMMAND_OPTIONS.includes(name)) return `PATCH /api/v1/agents/${id} with ${stringify({ [name]: own })}`;
  const argument = /^[\w./:-]+$/.test(own) ? own : `'${String(own).replaceAll("'", "'\\''")}'`;
  return `${command} --${name.replaceAll("_", "-")} ${argument}`;
}

/** A user can change a definition at any time. */
export function checkJob({ definition }: Agent, job: Job): void {
  check(definition, job, JOB_OPTIONS);
}

function ignoring(...statuses: number[]): (error: unknown) => void {
  return (error) => {
    if (!(error instanceof APIError && statuses.includes(error.status))) throw error;
  };
}

function check(definition: Record<string, Json>, actual: Json, options: string[]): void {
  const name = options.find(
    (option) => definition[option] !== undefined && !covers(actual[option], definition[option]),
  );
  if (!name) return;
  const id = definition.agent_id;
  throw new NonRetryableError(
    `the worker registers the agent ${id} with ${name} ${stringify(definition[name])}, which its existing definition ` +
      `lacks. Change it with PATCH /api/v1/agents/${id}`,
  );
}

/** A definition may allow more, so that old workers keep running during a deployment. */
function covers(actual: Json, wanted: Json): boolean {
  if (Array.isArray(wanted)) return wanted.every((item) => actual?.includes(item));
  return typeof wanted === "number" ? (actual ?? 0) >= wanted : Boolean(actual) === wanted;
}
