/** Turns the output of `amas task export` into a task in memory. */

import { readFileSync } from "node:fs";
import { type Json, parse } from "../values/json.ts";
import { withInstructions } from "../worker/definitions.ts";
import { copy, type MemoryCluster } from "./cluster.ts";
import { MemoryConversation } from "./conversation.ts";
import type { MemoryTask } from "./task.ts";

const FORMAT = "amas-task-export 1";

export function readStep(source: string | URL | object, stepId: string | undefined): Json {
  const isFile = typeof source === "string" || source instanceof URL;
  const document = isFile ? parse(readFileSync(source, "utf8").trimStart()) : copy(source);
  if (document?.format !== FORMAT)
    throw new TypeError(`the format is not "${FORMAT}"; create it with amas task export`);
  const ids = document.steps.map((step: Json) => step.job.step);
  const step = document.steps[stepId === undefined && ids.length === 1 ? 0 : ids.indexOf(stepId)];
  if (!step) throw new TypeError(`the export has the steps ${ids.join(", ")}; pass one of them as step`);
  return step;
}

/** Queues a dry replay of the step. */
export function restore(cluster: MemoryCluster, step: Json): MemoryTask {
  const { job } = step;
  const start = step.conversation?.start;
  const conversation = start && new MemoryConversation(job.agent, start.key);
  conversation?.commit({ state: start.state, append: step.conversation.history, directory: start.directory?.packs });
  conversation?.label(job.customer ?? undefined);
  const turn = start && {
    sender: start.sender,
    value: start.message,
    files: start.files,
    context: start.context,
    public: step.conversation.public,
  };
  const task = cluster.submit(job.agent, { parameters: job.parameters, ...turn }, conversation);
  task.id = job.task_id;
  cluster.files.restore(step, task.owner);
  const agent = cluster.agents.get(job.agent);
  // The task's worker may have used the prompt and the model of its own code.
  task.exported = agent ? { ...step, job: withInstructions(job, agent, job.version, null) } : step;
  task.modelResponses = [...step.model_responses];
  task.claims = job.attempt - 1;
  task.mailbox = step.messages.map((message: Json) => ({ message: { kind: "message", ...message }, sentAt: 0 }));
  if (job.cancelling) task.graceDeadline = cluster.now + job.cancel_grace_seconds * 1_000;
  for (const entry of step.checkpoints) task.checkpoints.set(entry.name, entry);
  for (const { sequence = 0 } of [...step.checkpoints, ...step.model_responses]) {
    task.lastSequence = Math.max(task.lastSequence, sequence);
  }
  return task;
}
