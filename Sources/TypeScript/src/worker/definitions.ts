/** Creates a worker's agents, and refuses to run one whose definition lacks an option that its code relies on. */

import { randomUUID } from "node:crypto";
import { APIError, NonRetryableError } from "../errors.ts";
import type { Job } from "../transport/protocol.ts";
import type { Transport } from "../transport/transport.ts";
import { type Json, stringify } from "../values/json.ts";
import type { Action } from "./context.ts";
import type { Logger } from "./log.ts";

/** A job has these. Without `child_task_types`, `ctx.spawn` fails by itself. */
const JOB_OPTIONS = ["replay_model_calls", "cancel_grace_seconds", "conversation"];

/** The definition of an agent that does not exist yet. An existing one is never changed. */
export interface AgentOptions {
  name?: string;
  description?: string;
  prompt?: string;
  model?: string;
  /** Each task is one turn of a conversation. */
  conversation?: boolean;
  /** Deletes a conversation this long after its last turn. */
  idleSeconds?: number;
  replayModelCalls?: boolean;
  /** How long its completed tasks can be backtested. */
  recordDays?: number;
  /** Every model call uses `ctx.baseUrl`. Without it, a checkpoint that a backtest does not run may hide a change. */
  gatewayOnly?: boolean;
  /** The types of its children, besides the agents of its queue. */
  childTaskTypes?: readonly string[];
  /** How long it may compensate after a cancellation. */
  cancelGraceSeconds?: number;
}

export interface Agent {
  run: Action<unknown>;
  gatewayOnly?: boolean;
  /** The body of `POST /api/v1/agents`. */
  definition: Record<string, Json>;
}

export async function createAgent(transport: Transport, { definition }: Agent, logger: Logger | null): Promise<void> {
  const id = definition.agent_id;
  const request = { body: stringify(definition), headers: { "idempotency-key": randomUUID() } };
  // A worker key may neither create nor read agents.
  if (await transport.call("POST", "/agents", request).catch(ignoring(403, 409))) return;
  const existing = await transport.call("GET", `/agents/${id}?consistency=strong`).catch(ignoring(403, 404));
  if (!existing) return;
  if (existing.queue === definition.queue) {
    check(definition, existing, [...JOB_OPTIONS, "child_task_types"]);
    if (definition.record_days && !existing.record_days) {
      logger?.warn(
        `the agent ${id} is not recorded; run amas agents change ${id} --record-days ${definition.record_days}`,
      );
    }
  } else {
    const remedy = `amas agents change ${id} --queue ${definition.queue}`;
    logger?.warn(`the agent ${id} is not in this worker's queue, so the worker gets none of its steps; run ${remedy}`);
  }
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
