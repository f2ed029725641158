// Runs the agents of worker.ts on the clusters of amas/testing. ../README.md describes the commands.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { APIError } from "amas";
import { Environment, ReplayError } from "amas/testing";
import { createWorker } from "./worker.ts";

/** The package does not export these modules. Its sources would be a second copy beside that of the agents. */
function load(path) {
  return import(new URL(path, import.meta.resolve("amas")).href);
}

const { MemoryCluster } = await load("testing/cluster.js");
const { Conversation } = await load("testing/environment.js");
const { Run } = await load("testing/run.js");
const { MemoryTransport } = await load("testing/transport.js");
const { listenToProcess } = await load("worker/process-events.js");
const { Runner } = await load("worker/runner.js");

const TICK_MILLISECONDS = 50;
const HEARTBEAT_MILLISECONDS = 500;

/** Its methods are the commands. */
class Queue {
  #agents = new Map();
  #cluster = new MemoryCluster(this.#agents, true);
  /** Actions return at once, because a scenario holds agents in their reports. */
  #driver = { cluster: this.#cluster, settle: async () => {} };
  #clockOffset = this.#cluster.now - performance.now();
  #transport;
  #workers = [];
  #deployment;
  /** By task. */
  #pins = new Map();
  #attempts = new Map();

  constructor(modelsUrl) {
    this.#transport = new MemoryTransport(this.#cluster, false, modelsUrl);
    this.#transport.beforeCompleting = (task, request) => {
      this.#attempts.get(task).at(-1).completion = Object.keys(request);
    };
    this.#cluster.listeners.add(() => this.#cluster.queue.size > 0 && setImmediate(() => this.#claim()));
  }

  /** The simulated time follows the real one. */
  tick() {
    const now = this.#clockOffset + performance.now();
    if (this.#cluster.nextDeadline() <= now) this.#cluster.advanceTo(now);
    this.#cluster.now = now;
  }

  start(settings, version) {
    const worker = createWorker(settings, version ?? undefined);
    for (const [id, agent] of worker.settings.agents) this.#agents.set(id, agent);
    const runner = new Runner(this.#transport, { ...worker.settings, isQuiet: true });
    const heartbeats = setInterval(() => runner.renew(), HEARTBEAT_MILLISECONDS);
    this.#workers.push({ worker, runner, heartbeats, isClaiming: true });
    this.#cluster.notify();
  }

  async stop(number) {
    const { runner } = this.#workers[number];
    this.#workers[number].isClaiming = false;
    runner.host.idleSeconds = 0;
    while (runner.attempts.size > 0) await sleep(TICK_MILLISECONDS);
    this.crash(number);
  }

  crash(number) {
    const { runner, heartbeats } = this.#workers[number];
    this.#workers[number].isClaiming = false;
    clearInterval(heartbeats);
    for (const { job } of runner.leases) {
      const task = this.#cluster.leases.get(job.lease);
      if (task) this.#cluster.move(task, "queued");
    }
    runner.close();
  }

  deploy(version) {
    this.#deployment = version;
    this.#cluster.notify();
  }

  pin(id, version) {
    this.#pins.set(this.#task(id), version);
    this.#cluster.notify();
  }

  async replay(id, version) {
    const task = this.#task(id);
    const step = {
      job: { ...task.job(this.#agents.get(task.agent).definition), attempt: task.claims + 1 },
      checkpoints: [...task.checkpoints.values()],
      messages: task.mailbox.map(({ message }) => message),
      model_responses: task.modelResponses,
    };
    const other = new Environment(this.#workers.find(({ worker }) => worker.version === version).worker);
    try {
      await other.replay({ format: "amas-task-export 1", steps: [step] });
      return null;
    } catch (error) {
      if (!(error instanceof ReplayError)) throw error;
      return error.message;
    } finally {
      await other.close();
    }
  }

  submit(agent, parameters, fields) {
    return this.#cluster.submit(agent, { ...fields, parameters }).id;
  }

  upload(content) {
    return this.#cluster.upload(Buffer.from(content, "base64"));
  }

  async say(agent, key, value, { if_busy, ...fields }, customer) {
    return (await this.#conversation(agent, key, customer ?? undefined).send(value, { ...fields, ifBusy: if_busy })).id;
  }

  async retry(agent, key, id) {
    return (await this.#conversation(agent, key).retry(id ?? undefined)).id;
  }

  describe(agent, key) {
    return this.#conversation(agent, key).get();
  }

  set(agent, key, revision, change) {
    return this.#conversation(agent, key).set(revision, change);
  }

  turns(agent, key) {
    return this.#conversation(agent, key).turns();
  }

  erase(customer) {
    return this.#cluster.eraseCustomer(customer);
  }

  async conversation(agent, key) {
    const conversation = this.#conversation(agent, key);
    return { state: await conversation.state(), history: await conversation.history() };
  }

  send(id, topic, value) {
    return this.#run(id).send(topic, value);
  }

  cancel(id) {
    return this.#run(id).cancel();
  }

  decide(id, isApproved, request, reason) {
    return this.#run(id)[isApproved ? "approve" : "reject"]({ request, reason });
  }

  resume(id, fromCheckpoint, dropMessages) {
    return this.#run(id).resume({ fromCheckpoint: fromCheckpoint ?? undefined, dropMessages });
  }

  settle(id, checkpoint, happened, value) {
    return this.#run(id).settle(checkpoint, { happened, value });
  }

  async document(id, seconds) {
    const task = this.#task(id);
    if (!task.finishedSequence) await this.#cluster.change(seconds * 1_000, () => task.finishedSequence > 0);
    const { created_by } = task.job(this.#agents.get(task.agent).definition);
    return { ...task.document(), created_by, output: task.completion.output };
  }

  inspect(id) {
    const task = this.#task(id);
    const run = this.#run(id);
    const leased = this.#cluster.leases.has(task.lease) ? task.claims : undefined;
    return {
      attempts: (this.#attempts.get(task) ?? []).map((each) => ({ ...each, has_lease: each.number === leased })),
      names: [...task.checkpoints.keys()],
      messages: run.messages.map(({ value }) => value),
      unread: task.mailbox.length,
      approvals: run.approvals,
      children: run.children.map((child) => child.id),
      items: task.stream.items(),
      lines: task.lines,
      progress: task.progress,
    };
  }

  /** Gives each task to a worker of its version, and records the attempt. */
  #claim() {
    for (const task of this.#cluster.queue) {
      const version = this.#pins.get(task) ?? this.#deployment;
      const chosen = this.#workers.find((each) => each.isClaiming && (!version || each.worker.version === version));
      if (!chosen) continue;
      const job = this.#cluster.claim(task, chosen.worker.version);
      const attempt = { number: task.claims, started_at: this.#cluster.now / 1_000, completion: [] };
      this.#attempts.set(task, [...(this.#attempts.get(task) ?? []), attempt]);
      this.#pins.set(task, chosen.worker.version);
      void chosen.runner.run(job);
    }
  }

  #task(id) {
    const task = this.#cluster.tasks.find((each) => each.id === id);
    if (!task) throw new APIError(404, { type: "not_found", detail: "task not found" });
    return task;
  }

  #run(id) {
    return new Run(this.#driver, this.#task(id));
  }

  #conversation(agent, key, customer) {
    return new Conversation(this.#driver, this.#cluster.conversation(agent, key), customer);
  }
}

const queues = new Map();

function execute(name, command, parameters) {
  if (command === "open") return void queues.set(name, new Queue(...parameters));
  if (command === "close") return void queues.delete(name);
  queues.get(name).tick();
  return queues.get(name)[command](...parameters);
}

async function respond(line) {
  const [number, ...request] = JSON.parse(line);
  try {
    console.log(JSON.stringify([number, await execute(...request), null]));
  } catch (error) {
    console.log(JSON.stringify([number, error instanceof APIError ? error.status : null, error.stack]));
  }
}

listenToProcess(new Set(), () => process.exit(0));
setInterval(() => {
  for (const queue of queues.values()) queue.tick();
}, TICK_MILLISECONDS);
createInterface({ input: process.stdin })
  .on("line", respond)
  .on("close", () => process.exit(0));
