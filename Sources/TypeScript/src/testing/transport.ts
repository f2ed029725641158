/** Serves the worker protocol from a cluster in memory. */

import { createHash } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { CONVERSATION_KEY_BYTES } from "../client/requests.ts";
import { APIError } from "../errors.ts";
import type { CallOptions, ModelRequest, Transport } from "../transport/transport.ts";
import { type Json, parse, stringify } from "../values/json.ts";
import { copy, type MemoryCluster } from "./cluster.ts";
import { invalid, type MemoryConversation, OTHER_CUSTOMER } from "./conversation.ts";
import { identify, storeResponse, takeResponse } from "./model-responses.ts";
import type { MemoryTask, TurnConversation, Wait } from "./task.ts";

const POLL_MILLISECONDS = 1_000;
const LONGEST_WAIT_MILLISECONDS = 366 * 86_400_000;
const MOST_ANCESTORS = 16;
/** `fetch` refuses the discard port, so a model call fails at once. */
const NO_MODELS_URL = "http://127.0.0.1:9";

export class MemoryTransport implements Transport {
  readonly url: string;
  /** These may end the task's lease. */
  beforeStoring?: (task: MemoryTask, name: string) => void;
  afterStoring?: (task: MemoryTask, name: string) => void;
  beforeCompleting?: (task: MemoryTask, request: Json) => void;
  readonly #cluster: MemoryCluster;
  readonly #approvesAll: boolean;
  readonly #routes: Record<string, (task: MemoryTask, request: Json) => unknown> = {
    checkpoint: (task, request) => this.#checkpoint(task, request),
    checkpoints: (task) => ({ checkpoints: task.checkpoints.values(), next_cursor: null }),
    value: (task, { name }) => task.checkpoints.get(name)?.value,
    wait: (task, request) => this.#wait(task, request),
    join: (task, request) => this.#join(task, request),
    spawn: (task, request) => this.#spawn(task, request),
    send: (task, request) => this.#send(task, request),
    conversation_state: (task, request) => ({ state: this.#reach(task, request).state }),
    new_messages: (task, request) => this.#newMessages(task, request),
    emit: (task, { writes }) => ({ accepted: writes.map((write: Json) => task.stream.write(write)) }),
    history: (task, request) => task.conversation?.page(request),
    log: (task, { lines }) => task.log(lines),
    complete: (task, request) => {
      this.beforeCompleting?.(task, request);
      this.#cluster.complete(this.#leased(request.lease), request);
    },
  };

  constructor(cluster: MemoryCluster, approvesAll = false, modelsUrl = NO_MODELS_URL) {
    this.url = modelsUrl.replace(/\/$/, "");
    this.#cluster = cluster;
    this.#approvesAll = approvesAll;
  }

  now(): number {
    return this.#cluster.now;
  }

  async call(_method: string, path: string, options: CallOptions = {}): Promise<Json> {
    const route = path.slice("/work/".length);
    if (route.startsWith("create_file?")) return this.#createFile(route, options);
    const request = parse(String(options.body));
    const isOver = (): boolean =>
      this.#cluster.leases.get(request.lease)?.isReady(request.name, this.#cluster.now) ?? true;
    if (options.headers?.prefer && !isOver()) await this.#cluster.change(POLL_MILLISECONDS, isOver);
    // As over a network, the response to a completion comes before the errors of the lease's other calls.
    if (route === "wait") await new Promise(setImmediate);
    options.signal?.throwIfAborted();
    if (route === "heartbeat") return this.#heartbeat(request.leases);
    return route === "flush" ? this.#flush(request.operations) : this.#serve(route, request);
  }

  async stream(_method: string, path: string, options: CallOptions = {}): Promise<Response> {
    if (options.source) {
      return Response.json(this.#createFile(path, { ...options, body: await buffer(options.source.open()) }));
    }
    const request = parse(String(options.body));
    if (path === "/work/file") return this.#cluster.files.open(this.#leased(request.lease).owner, request.file_id);
    if (path !== "/work/upload") throw invalid(`amas/testing does not serve ${path}`);
    const upload = `upload:${request.upload_id}`;
    const { target, parameters } = this.#leased(request.lease).fields;
    const content = this.#cluster.uploads.get(upload)?.content;
    if (!content || !stringify({ target, parameters }).includes(upload)) {
      const detail = `the task's target or parameters must name ${upload}, from env.upload`;
      throw new APIError(404, { type: "not_found", detail });
    }
    const digest = createHash("sha256").update(content).digest("hex");
    return new Response(content as BodyInit, { headers: { "x-amas-sha256": digest } });
  }

  async callModel(request: ModelRequest): Promise<Response> {
    const { method, headers, signal } = request;
    const lease = headers.authorization?.split(" ")[1] ?? "";
    const task = this.#cluster.leases.get(lease);
    if (!task) return modelError(401, "unauthenticated", "the key is not the ctx.apiKey of a running step");
    const replays =
      task.exported?.job.replay_model_calls ?? this.#cluster.agents.get(task.agent)?.definition.replay_model_calls;
    const call = replays || task.modelResponses.length > 0 ? identify(request) : undefined;
    const stored = call && takeResponse(task, call);
    if (stored) return stored;
    if (task.isDry) return modelError(409, "dry_replay", "a dry replay makes no new model call");
    if (this.url === NO_MODELS_URL) return modelError(404, "not_found", "the test has no model; pass modelsUrl");
    let body: Uint8Array;
    try {
      body = this.#cluster.files.expand(task.owner, request.body);
    } catch (error) {
      if (!(error instanceof APIError)) throw error;
      return modelError(error.status, error.code, error.message);
    }
    const response = await fetch(this.url + request.path, {
      method,
      headers: Object.entries(headers).filter(([name]) => name !== "content-length"),
      body: body.length > 0 ? (body as BodyInit) : null,
      signal,
    });
    if (!call || !replays || response.status !== 200) return response;
    // It must be stored before its end reaches the agent.
    const text = await response.text();
    const contentType = response.headers.get("content-type") ?? "application/json";
    if (this.#cluster.leases.has(lease)) storeResponse(task, call, contentType, text);
    return new Response(text, response);
  }

  redact(text: string): string {
    return text;
  }

  #createFile(route: string, { headers, body }: CallOptions): Json {
    const { owner } = this.#leased(headers?.["x-amas-lease"] ?? "");
    const { name = "", media_type } = Object.fromEntries(new URLSearchParams(route.slice(route.indexOf("?"))));
    return this.#cluster.files.create(owner, name, media_type, body as Uint8Array);
  }

  #serve(route: string, request: Json): Json {
    const serve = this.#routes[route];
    if (!serve) throw invalid(`amas/testing does not serve ${route}`);
    const task = this.#leased(request.lease ?? request.writes[0].lease);
    if (task.isDry && !["checkpoints", "value", "complete"].includes(route)) {
      throw new APIError(409, { type: "dry_replay", detail: "a dry replay can only read" });
    }
    return copy(serve(task, request));
  }

  #flush(operations: Record<string, Json>[]): Json {
    const failed = new Set<string>();
    const results = operations.flatMap(Object.entries).map(([route, request]) => {
      const lease = request.lease ?? request.writes[0].lease;
      try {
        return failed.has(lease) ? { status: 424, body: {} } : { status: 200, body: this.#serve(route, request) };
      } catch (error) {
        if (!(error instanceof APIError)) throw error;
        failed.add(lease);
        return { status: error.status, body: error.problem };
      }
    });
    return { results };
  }

  #heartbeat(leases: Json[]): Json {
    const tasks = leases.map(({ lease, ...progress }) => {
      const task = this.#cluster.leases.get(lease);
      if (task && Object.keys(progress).length > 0) task.progress = progress;
      return task;
    });
    const errors = tasks.flatMap((task, index) => (task ? [] : { field: `leases[${index}]`, message: "it has ended" }));
    if (errors.length > 0) throw new APIError(409, { type: "stale_lease", errors });
    return { cancelling: tasks.flatMap((task, index) => (task?.isCancelling ? index : [])) };
  }

  #leased(lease: string): MemoryTask {
    const task = this.#cluster.leases.get(lease);
    if (!task) throw new APIError(409, { type: "stale_lease", detail: "the lease has ended" });
    return task;
  }

  #store(task: MemoryTask, request: Json, content: Json): void {
    task.store(request, content);
    this.#cluster.notify();
    if (!content.pending) this.afterStoring?.(task, request.name);
    this.#leased(request.lease);
  }

  #checkpoint(task: MemoryTask, request: Json): Json {
    const { name, value, error, pending, cancel_child } = request;
    if (!pending) this.beforeStoring?.(task, name);
    this.#leased(request.lease);
    const known = task.checkpoints.get(name);
    const content = { ...(pending ? { pending } : error ? { error } : { value }), once: request.once ?? known?.once };
    const isFree = !task.isStored(name) && (!pending || !known || Boolean(request.once && !known.once));
    if (isFree && cancel_child) {
      // A turn may also cancel the work that earlier turns have started.
      const other = this.#cluster.tasks.find((each) => each.id === cancel_child && !each.conversation);
      this.#cluster.cancel(
        task.conversation && other?.root.conversation === task.conversation ? other : childOf(task, cancel_child),
      );
    }
    const snapshot = request.directory && { directory: { packs: request.directory.packs } };
    if (isFree) this.#store(task, request, { ...content, ...snapshot });
    return { name, value: null, stored: isFree, cancelling: task.isCancelling };
  }

  #wait(task: MemoryTask, request: Json): Json {
    const known = task.checkpoints.get(request.name);
    if (known?.error) throw invalid("name: is taken by a checkpoint that is not a wait");
    if (known && !known.pending) return { ready: true, value: known.value };
    const wait = task.waits.get(request.name) ?? this.#register(task, request);
    wait.approval ??= request.approval;
    if (wait.approval && this.#approvesAll) {
      wait.decision = { kind: "approval", approved: true, decided_by: "test", reason: wait.approval.subject };
      wait.decidedAt ??= this.#cluster.now;
    }
    const value = task.outcomeOf(wait, this.#cluster.now);
    const secondsLeft = wait.deadline < Infinity ? Math.max(wait.deadline - this.#cluster.now, 0) / 1_000 : null;
    if (!value || request.take === false) {
      const readyAt = task.readyAt(wait, this.#cluster.now);
      const readySeconds = readyAt < Infinity ? readyAt / 1_000 : null;
      return { ready: Boolean(value), value: null, seconds_left: secondsLeft, ready_epoch_seconds: readySeconds };
    }
    task.mailbox = task.mailbox.filter(({ message }) => message !== value);
    if (value.kind === "message") task.failures = 0;
    this.#store(task, request, { value });
    return { ready: true, value };
  }

  #register(task: MemoryTask, request: Json): Wait {
    const { topics = [], children = [], any, seconds = Infinity, until, approval } = request;
    const { now } = this.#cluster;
    const deadline = until ? Date.parse(until) : now + Math.ceil(seconds * 1_000);
    if (deadline < Infinity && deadline > now + LONGEST_WAIT_MILLISECONDS) throw invalid("a wait can last 366 days");
    if (deadline === Infinity && !approval && topics.length + children.length === 0)
      throw invalid("it has no condition");
    const wait = { topics, children: children.map((id: string) => childOf(task, id)), needsAll: !any, deadline };
    task.store(request, { pending: true });
    task.waits.set(request.name, wait);
    return wait;
  }

  #join(task: MemoryTask, request: Json): Json {
    const response = this.#wait(task, { ...request, take: false });
    if (!response.ready || response.value) return response;
    const tasks = request.children.map((id: string) => childOf(task, id).document());
    const value = task.isCancelling ? { kind: "cancelled" } : { kind: "children", tasks };
    this.#store(task, request, { value });
    return { ready: true, value };
  }

  #spawn(task: MemoryTask, request: Json): Json {
    const type = request.task.task_type;
    const agent = this.#cluster.agents.get(type);
    if ("customer" in request.task) throw invalid("customer: a child inherits it");
    if (!agent) throw invalid(`the test has no agent ${type}; register one with env.add`);
    if (agent.definition.conversation) throw invalid(`the agent ${type} takes only the messages of conversations`);
    if (task.isCancelling && !request.detached) throw invalid("a cancelled task can start only detached children");
    return this.#startChild(task, request);
  }

  #send(task: MemoryTask, request: Json): Json {
    const conversation = request.to ? this.#labelled(task, request.to) : conversationAbove(task);
    const turn = { ...request.message, task_type: conversation.agent, sender: `task:${task.id}` };
    return this.#startChild(task, { ...request, task: turn, detached: true }, conversation);
  }

  /** The conversation that a request names, if the task may reach it. */
  #reach(task: MemoryTask, { agent, key, shared }: Json): MemoryConversation {
    const { agents } = this.#cluster;
    if (!agents.get(task.agent)?.definition.conversation_agents?.includes(agent)) {
      throw invalid(`the agent ${agent} is not among the conversation_agents of ${task.agent}`);
    }
    if (!agents.get(agent)?.definition.conversation) {
      throw invalid(`the test has no agent ${agent} with conversation: true; register one with env.add`);
    }
    if (Buffer.byteLength(key) > CONVERSATION_KEY_BYTES)
      throw invalid(`key: has more than ${CONVERSATION_KEY_BYTES} bytes`);
    const conversation = this.#cluster.conversation(agent, key);
    if (conversation.turns.length > 0 && conversation.customer !== (shared ? null : task.customer)) {
      throw invalid(OTHER_CUSTOMER);
    }
    return conversation;
  }

  /** The target of a message. A new one inherits the sender's customer. */
  #labelled(task: MemoryTask, to: Json): MemoryConversation {
    const conversation = this.#reach(task, to);
    if (to.waits && conversation === task.root.conversation) throw invalid("a task cannot ask its own conversation");
    if (!to.shared) conversation.label(task.customer ?? undefined);
    return conversation;
  }

  #newMessages(task: MemoryTask, request: Json): Json {
    if (!task.conversation) throw invalid("only a turn has new messages");
    if (!task.isStored(request.name)) {
      const offered = task.steeringTurns.filter(({ taker }) => !taker);
      for (const each of offered) each.taker = task;
      const value = offered.map(({ id, fields: { sender, value = null, context } }) => ({
        task_id: id,
        sender,
        message: value,
        context,
      }));
      this.#store(task, request, { value });
    }
    return task.checkpoints.get(request.name);
  }

  #startChild(task: MemoryTask, request: Json, conversation?: TurnConversation): Json {
    if (task.depth >= MOST_ANCESTORS) throw invalid(`a task can have ${MOST_ANCESTORS} ancestors`);
    if (!task.isStored(request.name)) {
      const files = this.#cluster.files.resolve(task.owner, request.task.files);
      const child = this.#cluster.submit(request.task.task_type, { ...request.task, files }, conversation);
      child.parent = task;
      child.isDetached = request.detached;
      task.children.set(child.id, child);
      this.#cluster.files.share(child.fields, child.owner, task.owner);
      this.#store(task, request, { value: { task_id: child.id } });
    }
    return task.checkpoints.get(request.name);
  }
}

function conversationAbove(task: MemoryTask): TurnConversation {
  const { conversation } = task.root;
  if (task.conversation || !conversation) throw invalid("only a descendant of a turn can send to the conversation");
  if (!conversation.turns.includes(task.root)) throw invalid("the conversation was deleted");
  return conversation;
}

function childOf(task: MemoryTask, id: string): MemoryTask {
  const child = task.children.get(id);
  if (!child) throw invalid(`${id} is not a child of this task`);
  return child;
}

function modelError(status: number, code: string, message: string): Response {
  return Response.json({ error: { code, type: code, message } }, { status });
}
