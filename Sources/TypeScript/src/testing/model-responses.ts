/** Stores and finds the responses of model calls. The digests are those of the server's `ModelCallIdentity`. */

import { createHash } from "node:crypto";
import type { ModelRequest } from "../transport/transport.ts";
import type { Json } from "../values/json.ts";

const STORED_PATHS = ["/v1/chat/completions", "/v1/responses", "/v1/messages", "/v1/embeddings"];
const IGNORED_FIELDS = ["metadata", "prompt_cache_key"];
/** A string, a bracket or a literal, as it is written. Commas and colons are skipped. */
const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^[\]{}\s,:"]+/g;

export interface CallIdentity {
  /** The digests of the checkpoint and of the request. */
  name: string;
  branch: string;
  idempotencyKey: string | null;
}

/** The part of a `MemoryTask` that keeps its model responses. */
interface ResponseStore {
  readonly modelResponses: Json[];
  readonly unusedResponses: Json[];
  readonly usedResponses: Map<string, Json>;
  readonly exported?: Json;
  lastSequence: number;
}

/** Undefined for a call whose response is never stored. */
export function identify(request: ModelRequest): CallIdentity | undefined {
  const [route = ""] = request.path.split("?");
  const tokens = (new TextDecoder().decode(request.body).match(JSON_TOKEN) ?? []).reverse();
  if (!STORED_PATHS.includes(route) || tokens.pop() !== "{") return undefined;
  const headers = new Headers(request.headers);
  const checkpoint = digest(decodeURIComponent(headers.get("x-amas-checkpoint") ?? ""));
  return {
    name: `${checkpoint} ${digest(route + canonicalMembers(tokens, IGNORED_FIELDS))}`,
    branch: digest(headers.get("x-amas-branch") ?? ""),
    idempotencyKey: headers.get("idempotency-key"),
  };
}

/** An attempt gets each response once, unless it repeats an idempotency key. A branch prefers its own. */
export function takeResponse(task: ResponseStore, call: CallIdentity): Response | undefined {
  const stored = task.usedResponses.get(`${call.name} ${call.idempotencyKey}`) ?? takeUnused(task, call);
  return stored && new Response(stored.body, { headers: { "content-type": stored.content_type } });
}

export function storeResponse(task: ResponseStore, call: CallIdentity, contentType: string, body: string): void {
  const { name, branch } = call;
  const response = { name, branch, content_type: contentType, body, sequence: ++task.lastSequence };
  task.modelResponses.push(response);
  noteUse(task, call, response);
}

/** Whether the function of one of these checkpoints has made the call. */
export function isInside(response: Json, checkpoints: Json[]): boolean {
  return checkpoints.some(({ name }) => response.name.includes(digest(name)));
}

function takeUnused(task: ResponseStore, call: CallIdentity): Json {
  const candidates = task.unusedResponses.filter((each) => each.name.includes(call.name));
  // The server first waits for the other branch to take its response. An export's may be those of other code.
  const stored = candidates.find((each) => each.branch === call.branch) ?? (task.exported && candidates[0]);
  if (!stored) return undefined;
  task.unusedResponses.splice(task.unusedResponses.indexOf(stored), 1);
  noteUse(task, call, stored);
  return stored;
}

function noteUse(task: ResponseStore, call: CallIdentity, response: Json): void {
  if (call.idempotencyKey) task.usedResponses.set(`${call.name} ${call.idempotencyKey}`, response);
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
