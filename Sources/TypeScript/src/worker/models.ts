/** `ctx.fetch`: model calls with the lease. */

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Interrupted, NonRetryableError } from "../errors.ts";
import type { Attempt } from "../replay/attempt.ts";
import { signalOf } from "../replay/contests.ts";
import { type Branch, type Level, tick } from "../replay/tree.ts";
import { noteCancellation } from "../replay/triggers.ts";
import { digest } from "../values/text.ts";
import { withToolFiles } from "./file-parts.ts";
import { ResponseItems } from "./response-items.ts";

const HOLD_MILLISECONDS = 5;

/** With the same idempotency key, a request gets the same response. */
interface Sent {
  key: string;
  level: Level;
  /** How many calls the level had made before it. */
  callCount: number;
  hasFailed: boolean;
}

export class ModelCalls {
  /** It stays the same during the attempt, whichever node serves a call. */
  readonly baseUrl: string;
  /** Whether the agent has read `ctx.baseUrl`. */
  isInUse = false;
  readonly #attempt: Attempt;
  /** Equal requests of one branch, in order. */
  readonly #sent = new Map<string, Sent[]>();
  /** How often each branch has made each request. */
  readonly #counts = new Map<string, number>();
  readonly #items = new ResponseItems();

  constructor(attempt: Attempt) {
    this.baseUrl = `${attempt.lease.transport.url}/v1`;
    this.#attempt = attempt;
  }

  async fetch(branch: Branch, request: Request): Promise<Response> {
    const attempt = this.#attempt;
    const swallowed = branch.lineage.find((outer) => outer.swallowedCancellation)?.swallowedCancellation;
    if (swallowed) {
      // `streamText` would swallow this error too.
      if (!/"stream":\s*true/.test(await request.text())) branch.takeSwallowedCancellation();
      noteCancellation();
      throw swallowed;
    }
    if (attempt.ending && !branch.level.call) throw new Interrupted("the attempt has ended");
    attempt.caught.markHandled(attempt.caught.before(branch, tick(), undefined));
    const response = await this.#send(branch, request);
    attempt.backtest?.noteModelCall(branch.level, response.headers.has("x-amas-replayed"));
    if (response.status !== 409 || attempt.backtest || !attempt.lease.job.dry_replay) return response;
    await branch.level.order.afterReplay("a model call that has no stored response", true);
    attempt.end({ kind: "end of dry replay" });
    throw new Interrupted("the dry replay has ended");
  }

  async #send(branch: Branch, request: Request): Promise<Response> {
    const attempt = this.#attempt;
    const base = new URL(`${this.baseUrl}/`).href;
    if (!request.url.startsWith(base)) throw new NonRetryableError("ctx.fetch serves only URLs under ctx.baseUrl");
    let onFailure = (): void => {};
    let received: Promise<unknown> | undefined;
    let identity = "";
    attempt.requests++;
    branch.openRequests++;
    try {
      const path = `/v1/${request.url.slice(base.length)}`;
      const body = withToolFiles(path, this.#items.inlined(path, new Uint8Array(await request.arrayBuffer())));
      noteReportedTools(branch, Buffer.from(body.buffer, body.byteOffset, body.length));
      const headers = Object.fromEntries(request.headers);
      headers.authorization ??= `Bearer ${attempt.lease.job.lease}`;
      const { job } = attempt.lease;
      if (job.replay_model_calls || job.recorded) onFailure = this.#label(branch, headers, body);
      if (job.replay_model_calls) identity = await this.#awaitTurn(branch, body);
      const signal = anyOf(request.signal, signalOf(attempt, branch));
      const { backlog, transport } = attempt.lease;
      backlog.throwIfFailed();
      const response = await transport.callModel({ method: request.method, path, headers, body, signal });
      // The request overlaps the commit. Its response waits, so that a lost value wastes no chain of paid calls.
      await backlog.committed();
      if (!response.ok) onFailure();
      warnOfDroppedTools(attempt, response);
      if (!response.body) return response;
      // The body is read ahead, so that the request ends even if the agent never reads it.
      const { readable, writable } = new TransformStream(
        this.#items.reader(path),
        {},
        { highWaterMark: Number.MAX_SAFE_INTEGER },
      );
      received = response.body.pipeTo(writable).catch((error) => error && !request.signal.aborted && onFailure());
      return new Response(readable, response);
    } catch (error) {
      onFailure();
      throw error;
    } finally {
      branch.level.requests.delete(identity);
      void Promise.resolve(received).then(() => {
        attempt.requests--;
        branch.openRequests--;
      });
    }
  }

  /** A replayed response must not win a race that it has lost; see `timing.ts`. Returns what identifies the request. */
  async #awaitTurn({ level, prefix }: Branch, body: Uint8Array): Promise<string> {
    const attempt = this.#attempt;
    const request = prefix + digest(body);
    this.#counts.set(request, (this.#counts.get(request) ?? 0) + 1);
    const identity = digest(`${this.#counts.get(request)} ${request}`);
    level.requests.add(identity);
    attempt.requests--;
    while (level.order.timedCalls.holds(identity) && !attempt.ending) await sleep(HOLD_MILLISECONDS);
    attempt.requests++;
    return identity;
  }

  /** Names the place of the call. Returns a function that keeps its idempotency key for a retry. */
  #label(branch: Branch, headers: Record<string, string>, body: Uint8Array): () => void {
    const { level } = branch;
    const identity = branch.prefix + digest(body);
    const equal = this.#sent.get(identity) ?? [];
    // The cluster may have stored the response to a failed request, which a replay will get. And the next try of a
    // checkpoint needs the responses that have led to its stored calls.
    const repeated = equal.findIndex(
      (sent) => sent.hasFailed || (sent.level !== level && sent.level.callCount > sent.callCount),
    );
    const index = repeated < 0 ? equal.length : repeated;
    const key = equal[index]?.key ?? headers["idempotency-key"] ?? randomUUID();
    const sent = { key, level, callCount: level.callCount, hasFailed: false };
    equal[index] = sent;
    this.#sent.set(identity, equal);
    headers["idempotency-key"] = key;
    headers["x-amas-checkpoint"] = encodeURIComponent(level.call?.name ?? "");
    headers["x-amas-branch"] = digest(`${index} ${branch.prefix}`);
    return () => {
      sent.hasFailed = true;
    };
  }
}

/** The node writes the journal's warning. */
function warnOfDroppedTools({ host, lease }: Attempt, { headers }: Response): void {
  const names = headers.get("x-amas-dropped-parameters")?.split(", ") ?? [];
  const tools = names.filter((name) => /^(tools|mcp_servers)(\.|$)/.test(name));
  if (tools.length > 0) host.warn(`${lease.job.task_id}: a model call was sent without ${tools.join(", ")}`);
}

/** A request with the outcome of a tool begins the next round. That outcome may be a denial, for which no tool has run. */
function noteReportedTools(branch: Branch, body: Buffer): void {
  const { uncalledTools, lastToolCall } = branch;
  for (const id of uncalledTools.keys()) if (body.includes(JSON.stringify(id))) uncalledTools.delete(id);
  if (lastToolCall === undefined || !body.includes(JSON.stringify(lastToolCall))) return;
  branch.lastToolCall = undefined;
  if (branch.openRequests === 1 && branch.calls.size === 0) branch.callNames.beginRound();
}

/** On Node 20, the garbage collector can disconnect the signal of `AbortSignal.any`. */
function anyOf(...signals: AbortSignal[]): AbortSignal {
  const controller = new AbortController();
  for (const signal of signals) {
    signal.throwIfAborted();
    signal.addEventListener("abort", () => controller.abort(signal.reason), { once: true });
  }
  return controller.signal;
}
