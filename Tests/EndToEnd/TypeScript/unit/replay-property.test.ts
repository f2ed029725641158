/** Generated agents with random timing must see, in every replay, what their earlier attempts saw. */

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { OutcomeUnknown } from "amas";
import { crash, Declined, generator, intercept, start } from "./replay-support.ts";

const SEEDS = Number(process.env.TEST_SEEDS ?? (process.env.TEST_ALL === "yes" ? 500 : 40));
const LEAVES = ["value", "value", "error", "delay", "child", "approval", "timeout"];
const NODES = ["sequence", "sequence", "all", "race", "nested"];

const EXPLICIT_LEAVES = ["value", "retriedError", "delay", "approval", "caughtOnce", "settledOnce", "settledOnce"];
const EXPLICIT_NODES = ["sequence", "sequence", "all", "nested", "contest", "contest"];

const AHEAD_LEAVES = [...LEAVES, "read", "read", "read", "read", "read", "reads", "emit", "file"];
const AHEAD_NODES = [...NODES, "sequence", "readNested"];
/** More than a backlog has room for. */
const READS = 70;
const KILLS = 5;

function generate(choose, id, leaves = LEAVES, nodes = NODES) {
  if (id.length > 3 || (id.length > 1 && choose([true, false, false]))) return { id, kind: choose(leaves) };
  const kind = choose(nodes);
  return { id, kind, children: [...choose(["ab", "abc"])].map((name) => generate(choose, id + name, leaves, nodes)) };
}

async function jitter() {
  if (Math.random() < 0.5) await sleep(Math.random() * 4);
}

/** The receiver of one task's effects. The agent loses its lease at the point with the number `crashAt`. */
class World {
  points = 0;
  /** The attempts that have failed. After each, a function may run again if no call has followed its error. */
  failures = 0;
  /** The functions with `once` that must not start again. */
  started = new Set();
  #problems = [];
  #seen = new Map();
  #crashAt;

  constructor(crashAt) {
    this.#crashAt = crashAt;
  }

  get problems() {
    return [...this.#problems, ...[...this.#seen].filter(([, values]) => values.size > 1)];
  }

  /** Takes what each node returns, and the idempotency key of each effect. */
  observe(name, value) {
    this.#seen.set(name, (this.#seen.get(name) ?? new Set()).add(value));
  }

  /** Takes what a node has returned to the agent. */
  receive(_ctx, id, value) {
    this.observe(id, value);
  }

  /** Called whenever an effect could use what the agent has received. */
  act(_ctx) {}

  report(problem) {
    this.#problems.push(problem);
  }

  start(id) {
    if (this.started.has(id)) this.report(`${id} has started twice`);
    this.started.add(id);
  }

  async point(ctx) {
    if (++this.points === this.#crashAt) await crash(ctx);
  }
}

/** Also the network of a worker with `runAhead`. It delays and loses flushes, and kills the worker in the middle of some. */
class SlowWorld extends World {
  #kills = 0;
  /** The values of read-only checkpoints that the cluster has stored. */
  #committed = new Set();
  /** For each lease, what its agent has received since it last acted. That may still be lost. */
  #received = new Map();
  /** The same at the return of the agent, after which the loser of a race may receive more. */
  #behindResult = new Map();

  receive(ctx, id, value) {
    this.#received.set(ctx.apiKey, [...(this.#received.get(ctx.apiKey) ?? []), [id, value]]);
  }

  act(ctx) {
    this.#use("an effect", this.#received.get(ctx.apiKey));
    this.#received.delete(ctx.apiKey);
  }

  noteReturn(ctx) {
    this.#behindResult.set(ctx.apiKey, this.#received.get(ctx.apiKey));
  }

  #use(subject, received = []) {
    for (const [id, value] of received) {
      this.#checkCommitted(subject, value);
      this.observe(id, value);
    }
  }

  async serve(route, request, send) {
    if (route !== "flush") {
      if (route === "checkpoint") await sleep(2);
      const response = await send();
      this.#noteApplied(route, request);
      return response;
    }
    const { operations } = request;
    await sleep(Math.random() * 8);
    if (this.#kills > 0 && Math.random() < 0.1) throw new Error("the flush is lost");
    const isKilled = this.#kills < KILLS && (this.#kills === 0 || Math.random() < 0.2);
    // The loser of a race can write after the completion, where a kill would lose nothing.
    const places = operations.findIndex((operation) => "complete" in operation) + 1 || operations.length;
    const count = isKilled ? Math.floor(Math.random() * places) : operations.length;
    const kept = await this.#flush(operations.slice(0, count), send);
    if (!isKilled) return { results: kept };
    this.#kills++;
    const [{ lease, writes }] = Object.values(operations[count]);
    await send({ lease: lease ?? writes[0].lease, release: true }, "complete").catch(() => {});
    return { results: [...kept, ...(await this.#flush(operations.slice(count), send))] };
  }

  async #flush(operations, send) {
    const { results } = await send({ operations });
    for (const [index, [route, request]] of operations.flatMap(Object.entries).entries()) {
      if (results[index].status === 200) this.#noteApplied(route, request);
    }
    return results;
  }

  #noteApplied(route, request) {
    if (route === "checkpoint" && /(^|[:/])read\b[^:/]*$/.test(request.name)) this.#committed.add(request.value);
    this.#checkCommitted(route, JSON.stringify(request));
    if ("result" in request) this.#use("the result", this.#behindResult.get(request.lease));
  }

  #checkCommitted(subject, text) {
    for (const value of text?.match(/read-\d+/g) ?? []) {
      if (!this.#committed.has(value)) this.report(`${subject} depends on the uncommitted ${value}`);
    }
  }
}

let readCount = 0;

/** `inputs` are the values of the nodes that precede this one in a sequence. */
async function evaluate(ctx, { id, kind, children }, world, inputs = []) {
  const observe = (name, value) => world.observe(name, value);
  const effect = async (ctx) => {
    if (kind.endsWith("Once")) world.start(id);
    world.act(ctx);
    await world.point(ctx);
    observe(`key of ${id}`, ctx.idempotencyKey);
    observe(ctx.idempotencyKey, id);
    await jitter();
    world.act(ctx);
    if (kind === "error" || kind === "retriedError") throw new Declined(`${id} ${Math.random()}`);
    return `${id} ${Math.random()}`;
  };
  const inBranches = () => children.map((child) => ctx.branch(child.id, (ctx) => evaluate(ctx, child, world, inputs)));
  const inSequence = async (ctx) => {
    const values = [];
    for (const child of children) values.push(await evaluate(ctx, child, world, [...inputs, ...values]));
    return values;
  };
  const once = () => ctx.step("mail", effect, { key: id, once: true });
  const read = (action) =>
    ctx.step("read", (ctx) => Promise.resolve(action?.(ctx)).then(() => `read-${++readCount}`), { readOnly: true });
  const actions = {
    read: () => read(jitter),
    reads: async () => {
      for (let count = 1; count < READS; count++) await read();
      return read();
    },
    emit: () => read((ctx) => ctx.emit(inputs)),
    file: () => read((ctx) => ctx.createFile(Buffer.from(JSON.stringify(inputs)), { name: "inputs.json" })),
    readNested: () => ctx.step("outer", inSequence, { readOnly: true }),
    value: () => ctx.step("call", effect),
    error: () => ctx.step("call", effect).catch((error) => error.message),
    retriedError: async () => {
      const { failures } = world;
      const message = await actions.error();
      if (!ctx.cancelled) observe(`${id} after ${failures} failures`, message);
    },
    caughtOnce: () => once().catch((error) => (error instanceof OutcomeUnknown ? "unknown" : Promise.reject(error))),
    settledOnce: once,
    contest: () =>
      ctx.race("first", Object.fromEntries(children.map((child) => [child.id, (ctx) => evaluate(ctx, child, world)]))),
    delay: () => ctx.delay(0),
    timeout: () => ctx.receive("never", { timeout: 0.01 }),
    approval: () => ctx.approval("ask"),
    child: async () => (await ctx.join([await ctx.spawn("echo", { inputs })]))[0].id,
    sequence: () => inSequence(ctx),
    nested: () => ctx.step("call", inSequence),
    all: () => Promise.all(inBranches()),
    race: () => Promise.race(inBranches()),
  };
  await jitter();
  const value = await actions[kind]();
  if (!ctx.cancelled) world.receive(ctx, id, JSON.stringify(value));
  await world.point(ctx);
  return value;
}

describe("generated agents", { concurrency: 8 }, () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    test(`seed ${seed}`, async () => {
      const program = generate(generator(seed), "r");
      const world = new World();
      const options = { interrupt: seed % 2 ? true : "end", version: seed % 3 ? "1" : undefined, approveAll: true };
      const { env, run } = await start((ctx) => evaluate(ctx, program, world), options);
      await run.result();
      await env.close();
      assert.ok(run.attempts > 1);
      assert.deepEqual(world.problems, []);
    });
  }
});

describe("generated agents that run ahead, and lose uncommitted writes", { concurrency: 8 }, () => {
  for (let seed = 1; seed <= Math.ceil(SEEDS * 0.75); seed++) {
    test(`seed ${seed}`, async () => {
      const program = generate(generator(seed), "r", AHEAD_LEAVES, AHEAD_NODES);
      const world = new SlowWorld();
      const agent = (ctx) => {
        intercept(ctx, (...call) => world.serve(...call));
        return evaluate(ctx, program, world).finally(() => world.noteReturn(ctx));
      };
      const { env, run } = await start(agent, {
        runAhead: true,
        version: seed % 2 ? "1" : undefined,
        approveAll: true,
      });
      await run.result();
      await env.close();
      assert.ok(run.attempts > 1);
      assert.deepEqual(world.problems, []);
    });
  }
});

/** Settles each unknown outcome as a user would, and returns how many there were. */
async function finish(run, world) {
  for (let count = 0; ; count++) {
    const failure = await run.result().then(
      () => undefined,
      (error) => error,
    );
    if (!failure) return count;
    world.failures++;
    const { reason, subject } = failure.task.document.error_details;
    assert.equal(reason, "outcome_unknown", failure.message);
    const happened = world.points % 2 === 0;
    if (!happened) world.started.delete(subject.match(/mail\[(\w+)]$/)[1]);
    await run.settle(subject, { happened, value: "settled" });
  }
}

describe("generated agents with once and ctx.race, with a crash at every point", { concurrency: 8 }, () => {
  for (let seed = 1; seed <= Math.ceil(SEEDS / 5); seed++) {
    test(`seed ${seed}`, async () => {
      const program = generate(generator(seed), "r", EXPLICIT_LEAVES, EXPLICIT_NODES);
      const options = { version: seed % 2 ? "1" : undefined, approveAll: true };
      const runWith = async (world) => {
        const { env, run } = await start((ctx) => evaluate(ctx, program, world), options);
        const settled = await finish(run, world);
        await env.close();
        assert.deepEqual(world.problems, []);
        return settled;
      };
      const undisturbed = new World();
      assert.equal(await runWith(undisturbed), 0);
      for (let point = 1; point <= undisturbed.points; point++) await runWith(new World(point));
    });
  }
});
