/** Turns the output of `amas task export` into a task in memory. */

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import type { ModelRequest } from "../transport/transport.ts";
import { type Json, parse } from "../values/json.ts";
import { copy, type MemoryCluster } from "./cluster.ts";
import type { MemoryTask } from "./task.ts";

const FORMAT = "amas-task-export 1";
const IGNORED_FIELDS = ["metadata", "prompt_cache_key"];
/** A string, a bracket or a literal, as it is written. Commas and colons are skipped. */
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^[\]{}\s,:"]+/g;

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
  const task = cluster.submit(job.agent, { parameters: job.parameters });
  task.id = job.task_id;
  task.exported = step;
  task.claims = job.attempt - 1;
  task.mailbox = step.messages.map((message: Json) => ({ message: { kind: "message", ...message }, sentAt: 0 }));
  if (job.cancelling) task.graceDeadline = cluster.now + job.cancel_grace_seconds * 1_000;
  for (const entry of step.checkpoints) {
    task.checkpoints.set(entry.name, entry);
    task.lastSequence = Math.max(task.lastSequence, entry.sequence);
  }
  return task;
}

/** Removes a model call's response from `unused`. The digests are those of the server's `ModelCallIdentity`. */
export function takeResponse(unused: Json[], request: ModelRequest): Response | undefined {
  const tokens = (new TextDecoder().decode(request.body).match(JSON_TOKEN) ?? []).reverse();
  if (tokens.pop() !== "{") return undefined;
  const headers = new Headers(request.headers);
  const checkpoint = digest(decodeURIComponent(headers.get("x-amas-checkpoint") ?? ""));
  const content = digest(request.path.split("?")[0] + canonicalMembers(tokens, IGNORED_FIELDS));
  const candidates = unused.filter((each) => each.name.includes(`${checkpoint} ${content}`));
  const stored = candidates.find((each) => each.branch === digest(headers.get("x-amas-branch") ?? "")) ?? candidates[0];
  if (!stored) return undefined;
  unused.splice(unused.indexOf(stored), 1);
  return new Response(stored.body, { headers: { "content-type": stored.content_type } });
}

function canonicalMembers(tokens: string[], ignored: string[] = []): string {
  const members: { name: Buffer; value: string }[] = [];
  for (let token = tokens.pop(); token && token !== "}"; token = tokens.pop()) {
    members.push({ name: Buffer.from(JSON.parse(token)), value: canonicalValue(tokens.pop(), tokens) });
  }
  const kept = members.filter(({ name }) => !ignored.includes(String(name))).sort((a, b) => a.name.compare(b.name));
  return `{${kept.map(({ name, value }) => `${name.length}:${name}${value}`).join("")}}`;
}

function canonicalValue(first: string | undefined, tokens: string[]): string {
  if (first !== "[") return `${first === "{" ? canonicalMembers(tokens) : first},`;
  let elements = "";
  for (let token = tokens.pop(); token && token !== "]"; token = tokens.pop())
    elements += canonicalValue(token, tokens);
  return `[${elements}],`;
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 32);
}
