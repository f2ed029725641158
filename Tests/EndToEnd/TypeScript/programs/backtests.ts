/** Backtests of generated agents against random changes. The provider answers with the prompt's first letter. */

import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, durableTools, RetryLater, Worker } from "amas";

const SEEDS = process.env.TEST_ALL === "yes" ? 100 : 12;
const LEAVES = ["effect", "opaque", "error", "model", "model", "lookup", "hidden", "delay", "child"];
const NODES = ["sequence", "sequence", "all", "race", "nested"];
const client = new Client();
const effects = [];

function generator(seed) {
  let state = seed * 7_919;
  return (choices) => {
    state = (state * 48_271) % 2_147_483_647;
    return choices[(state >> 8) % choices.length];
  };
}

function generate(choose, id) {
  if (id.length > 2 || (id.length > 1 && choose([true, false]))) return { id, kind: choose(LEAVES) };
  return { id, kind: choose(NODES), children: [..."abc"].map((name) => generate(choose, id + name)) };
}

function mutate(choose, node) {
  if (!node.children) return choose([node, node, { ...node, kind: choose(LEAVES) }]);
  const children = node.children.map((child) => mutate(choose, child));
  return { ...node, children: choose([children, children, children.slice(1), children.toReversed()]) };
}

async function ask(ctx, question) {
  const messages = [ctx.prompt, question].map((content) => ({ role: "user", content }));
  const request = { method: "POST", headers: { "content-type": "application/json" } };
  const body = JSON.stringify({ model: ctx.model, messages });
  const response = await ctx.fetch(`${ctx.baseUrl}/chat/completions`, { ...request, body });
  return (await response.json()).choices[0].message.content;
}

async function effect(ctx) {
  if (ctx.place.attempt.lease.job.backtest) effects.push(ctx.taskId);
  await sleep(Math.random() * 20);
  return Math.random();
}

async function evaluate(ctx, { id, kind, children }, input) {
  const inBranches = () => children.map((child) => ctx.branch(child.id, (ctx) => evaluate(ctx, child, input)));
  const inSequence = async (ctx) => {
    const values = [input];
    for (const child of children) values.push(await evaluate(ctx, child, values.at(-1)));
    return values;
  };
  const fail = async (ctx) => Promise.reject(new Error(String(await effect(ctx))));
  const actions = {
    effect: () => ctx.step("effect", effect, { input }),
    opaque: () => ctx.step("opaque", effect),
    error: () => ctx.step("error", fail, { key: id }).catch((error) => error.message),
    model: () => ctx.step("model", (ctx) => ask(ctx, id), { readOnly: true }),
    lookup: () => ctx.step("lookup", () => Math.random(), { readOnly: true, input }),
    hidden: () => ctx.step("hidden", (ctx) => effect(ctx).then(() => ask(ctx, id)), { input }),
    delay: () => ctx.delay(0.1),
    child: async () => (await ctx.join([await ctx.spawn("child", { input })]))[0].id,
    sequence: () => inSequence(ctx),
    nested: () => ctx.step("nested", inSequence, { readOnly: true, input }),
    all: () => Promise.all(inBranches()),
    race: () => Promise.race(inBranches()),
  };
  await sleep(Math.random() * 4);
  return actions[kind]();
}

async function generated(ctx) {
  const { seed, program, isSilent } = ctx.parameters;
  const value = await evaluate(ctx, ctx.prompt === "mutate" ? mutate(generator(seed), program) : program, 0);
  if (seed % 2 && ctx.attempt === 1) throw new RetryLater("again", 0);
  return isSilent ? null : value;
}

async function chat(ctx) {
  const tools = durableTools(ctx, { pay: { execute: () => effect(ctx) } });
  const letter = await ask(ctx, `${ctx.message} ${ctx.history.length}`);
  await ctx.step("show", (ctx) => ctx.emit(letter), { readOnly: true });
  ctx.history.append(letter);
  return letter === "n" ? null : tools.pay.execute({ letter }, { toolCallId: ctx.prompt }).then(() => null);
}

let order = ["charge", "ship"];

async function ordered(ctx) {
  const tools = durableTools(ctx, { charge: { execute: () => effect(ctx) }, ship: { execute: () => effect(ctx) } });
  const act = (ctx, name) => ctx.step(name, effect, { input: 0 });
  const look = (name, action) => ctx.step("look", action, { readOnly: true, input: name });
  const inSequence = async (action) => {
    for (const name of order) await action(name);
  };
  let mutex = Promise.resolve();
  const withMutex = async (name) => {
    await sleep(50 * order.indexOf(name));
    mutex = mutex.then(() => act(ctx, name));
    await mutex;
  };
  const styles = {
    sequence: () => inSequence((name) => act(ctx, name).then(() => look(name, () => null))),
    tools: () => inSequence((name) => tools[name].execute({}, { toolCallId: order.indexOf(name) })),
    nested: () => inSequence((name) => look(name, (ctx) => act(ctx, name).then(() => ask(ctx, name)))),
    parallel: () => (order[0] === "charge" ? Promise.all(order.map((name) => act(ctx, name))) : styles.tail()),
    tail: () => inSequence((name) => act(ctx, name)),
    group: async () => {
      const slow = ctx.step("slow", (ctx) => sleep(300).then(() => effect(ctx)), { input: 0 });
      await Promise.all([slow, order[0] === "charge" && act(ctx, "charge")]);
      for (const name of order[0] === "charge" ? ["ship"] : order) await act(ctx, name);
    },
    branches: () => inSequence((name) => ctx.branch(name, (ctx) => act(ctx, name))),
    opaque: async () => {
      const actions = { charge: (ctx) => effect(ctx, "charge"), ship: (ctx) => effect(ctx, "ship") };
      await inSequence((name) => ctx.step("act", actions[name]));
    },
    mutex: () => Promise.all(order.map(withMutex)),
  };
  await styles[ctx.parameters.style]();
}

/** With another prompt, a branch that the agent has left behind makes a new call. */
async function behind(ctx) {
  const { readOnly, isAwaited } = ctx.parameters;
  const branch = ctx.branch("behind", async (ctx) => {
    await sleep(50);
    if (ctx.prompt !== "a") await ctx.step("new", readOnly ? () => null : effect, { readOnly });
  });
  await Promise.race([branch, ctx.delay(0)]);
  await ctx.step("model", (ctx) => sleep(100).then(() => ask(ctx, "last")), { readOnly: true });
  if (isAwaited) await branch;
}

/** The second checkpoint stands for a call of a provider that the cluster does not see. */
async function direct(ctx) {
  await ctx.step("gateway", (ctx) => ask(ctx, "first"), { readOnly: true });
  await ctx.step("direct", effect, { input: 0 });
}

async function letter(ctx) {
  const write = async (ctx) => {
    const text = await ask(ctx, Buffer.from(await ctx.files[0].read()).toString());
    return ctx.createFile(Buffer.from(text), { name: "letter.txt" });
  };
  const file = await ctx.step("write", write, { readOnly: true });
  await ctx.step("mail", effect, { input: file });
  return file;
}

function memory(ctx) {
  ctx.state.count = (ctx.state.count ?? 0) + 1;
  return ctx.state.count;
}

async function recall(ctx) {
  const other = ctx.conversation("memory", ctx.prompt === "mutate" ? "another" : ctx.customer);
  const seen = [ctx.messageContext, ctx.prompt === "no" ? { count: undefined } : await other.state()];
  await other.send("one");
  seen.push(await other.ask("two"));
  for (let looks = { again: 2, no: 0 }[ctx.prompt] ?? 1; looks > 0; looks--) seen.push(...(await ctx.newMessages()));
  const pieces = ctx.prompt === "again" ? ["h", "m"] : ["hm"];
  await ctx.step("think", (ctx) => pieces.forEach((piece) => void ctx.emitReasoning(piece)), {
    readOnly: true,
    input: pieces,
  });
  return seen;
}

const worker = new Worker("backtests", { logger: null, slots: 64, graceSeconds: 0, leaseSeconds: 60 });
worker.agent("child", () => null);
worker.agent("generated", generated, { prompt: "a", recordDays: 1, gatewayOnly: true });
const turnOptions = { conversation: true, replayModelCalls: true };
worker.agent("chat", chat, { prompt: "a", recordDays: 1, gatewayOnly: true, ...turnOptions });
worker.agent("ordered", ordered, { prompt: "a", recordDays: 1, replayModelCalls: true });
worker.agent("direct", direct, { prompt: "a", recordDays: 1 });
worker.agent("behind", behind, { prompt: "a", recordDays: 1, gatewayOnly: true });
worker.agent("letter", letter, { prompt: "a", recordDays: 1, gatewayOnly: true });
worker.agent("memory", memory, { conversation: true });
worker.agent("recall", recall, {
  prompt: "a",
  recordDays: 1,
  gatewayOnly: true,
  conversation: true,
  conversationAgents: ["memory"],
});
worker.agent("last", () => null);
const running = worker.run();
after(() => Promise.all([worker.stop(), running]));
while (!(await client.submit("last").catch(() => sleep(100))));

async function backtest(agent, tasks, change = {}) {
  const report = await client.backtest(agent, { taskIds: tasks.map(({ id }) => id), budgetUsd: 100, ...change });
  assert.deepEqual(effects, []);
  return report;
}

function outcomesOf({ runs }) {
  return runs.map(({ outcome }) => outcome);
}

test("no effect runs, and an unchanged agent is the same and free", async () => {
  const tasks = [];
  for (let seed = 1; seed <= SEEDS; seed++) {
    tasks.push(await client.run("generated", { seed, program: generate(generator(seed), "r") }));
  }
  const [unchanged, ...changed] = await Promise.all(
    ["a", "b", "mutate"].map((prompt) => backtest("generated", tasks, { prompt })),
  );
  assert.deepEqual([unchanged.runs.filter(({ outcome }) => outcome !== "same"), unchanged.spent_usd], [[], 0]);
  for (const { runs, outcomes } of changed) {
    assert.deepEqual(
      runs.filter(({ outcome }) => outcome === "failed"),
      [],
    );
    assert.ok(outcomes.diverged + outcomes.different > 0);
  }
});

test("a changed answer decides the outcome by what follows it", async () => {
  const cases = [
    [["model"], false, "different"],
    [["model", "lookup"], true, "same"],
    [["model", "effect"], true, "diverged"],
    [["model", "opaque"], true, "diverged"],
    [["model", "child"], true, "diverged"],
    [["hidden", "effect"], false, "hidden"],
  ];
  const run = ([kinds, isSilent]) => {
    const children = kinds.map((kind) => ({ id: kind, kind }));
    return client.run("generated", { isSilent, program: { kind: "sequence", children } });
  };
  const report = await backtest("generated", await Promise.all(cases.map(run)), { prompt: "b" });
  assert.deepEqual(
    outcomesOf(report),
    cases.map((row) => row[2]),
  );
});

test("a file with the recorded content is the same value", async () => {
  const tasks = [await client.run("letter", {}, { files: [new Blob(["question"])] })];
  const reports = await Promise.all(["again", "b"].map((prompt) => backtest("letter", tasks, { prompt })));
  assert.deepEqual(reports.flatMap(outcomesOf), ["same", "diverged"]);
});

test("swapped effects are a difference, unless they are parallel", async () => {
  const cases = {
    sequence: "different",
    tools: "different",
    nested: "different",
    parallel: "same",
    mutex: "same",
    group: "different",
    branches: "different",
    opaque: "hidden",
  };
  const tasks = await Promise.all(Object.keys(cases).map((style) => client.run("ordered", { style })));
  assert.equal((await backtest("ordered", tasks)).outcomes.same, tasks.length);
  order = order.toReversed();
  const report = await backtest("ordered", tasks);
  assert.deepEqual(outcomesOf(report), Object.values(cases));
  assert.match(report.runs[0].first_difference.message, /"ship" before "charge"/);
});

test("a new call in a branch that was left behind is not overlooked", async () => {
  const cases = [{}, { isAwaited: true }, { isAwaited: true, readOnly: true }];
  const tasks = await Promise.all(cases.map((parameters) => client.run("behind", parameters)));
  const report = await backtest("behind", tasks, { prompt: "again" });
  assert.deepEqual(outcomesOf(report), ["hidden", "diverged", "same"]);
  assert.match(report.runs[0].first_difference.message, /"behind:new" has no record/);
});

test("without gatewayOnly, a checkpoint that does not run hides every change", async (t) => {
  const tasks = [await client.run("direct")];
  const unchanged = await backtest("direct", tasks);
  assert.deepEqual([outcomesOf(unchanged), unchanged.spent_usd], [["same"], 0]);
  const next = new Worker("backtests", { logger: null, graceSeconds: 0, version: "v2" }).agent("direct", direct);
  const ended = next.run();
  t.after(() => Promise.all([next.stop(), ended]));
  const noWorker = (error) => (/no worker/.test(error.message) ? sleep(50) : Promise.reject(error));
  let report = null;
  while (!report) report = await backtest("direct", tasks, { version: "v2" }).catch(noWorker);
  await Promise.all([next.stop(), ended]);
  for (const { runs } of [report, await backtest("direct", tasks, { prompt: "b" })]) {
    assert.deepEqual(
      [runs[0].outcome, /"direct" has not run/.test(runs[0].first_difference.message)],
      ["hidden", true],
    );
  }
});

test("without a version, other code anywhere in the program hides an effect without input", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "amas-"));
  t.after(() => rm(directory, { recursive: true }));
  const pay = (ctx) => ctx.step("pay", effect);
  async function withWorker(action) {
    const own = new Worker("edited", { logger: null, graceSeconds: 0 }).agent("edited", pay, { recordDays: 1 });
    const ended = own.run();
    return action().finally(() => Promise.all([own.stop(), ended]));
  }
  const record = () => client.run("edited").catch(() => sleep(100).then(record));
  const tasks = [await withWorker(record)];
  const outcomes = async () => outcomesOf(await backtest("edited", tasks));
  await withWorker(async () => {
    assert.deepEqual(await outcomes(), ["same"]);
    await writeFile(join(directory, "prices.mjs"), "export const cents = 900;");
    await import(join(directory, "prices.mjs"));
    assert.deepEqual(await outcomes(), ["hidden"]);
  });
  assert.deepEqual(await withWorker(outcomes), ["hidden"]);
});

test("a task takes a named score", async () => {
  const { id } = await client.run("child");
  await client.score(id, 1, { name: "tone" });
  await assert.rejects(client.score(id, 2), /score/);
});

test("a turn's tool gets its record under a new ID, but not with other input", async () => {
  const conversation = client.conversation("chat", "one");
  const turns = [await conversation.send("first"), await conversation.send("second")];
  await client.wait(turns[1].id);
  for (const [prompt, outcome] of Object.entries({ a: "same", again: "same", b: "diverged", no: "different" })) {
    assert.deepEqual(outcomesOf(await backtest("chat", turns, { prompt })), [outcome, outcome], prompt);
  }
});

test("another version is the same only if nothing visible differs", async (t) => {
  const old = { lookup: "One bag is free.", reply: "Gladly", mail: "Dear customer", pay: () => null, prompt: "Old." };
  const changes = [
    [{}, "same", /^$/],
    [{ lookup: "No bags." }, "different", /outside world/],
    [{ reply: "Go away" }, "different", /stream differs/],
    [{ mail: "Hello" }, "different", /other arguments/],
    [{ pay: () => void 0 }, "hidden", /"pay" has other code/],
    [{ prompt: "New." }, "different", /result differs/],
  ];
  async function serve(version, code, backtests) {
    async function airline(ctx) {
      const tools = durableTools(ctx, { mail: { execute: () => effect(ctx) } }, { keys: { mail: ["to"] } });
      const rule = await ctx.step("lookup", () => code.lookup, { readOnly: true, input: "bags" });
      await ctx.step("reply", (ctx) => [...code.reply].forEach((letter) => void ctx.emit(letter)), { readOnly: true });
      await ctx.step("pay", code.pay, { input: await ctx.now() });
      await tools.mail.execute({ to: "customer", text: code.mail }, { toolCallId: "call" });
      return [rule, ctx.prompt];
    }
    const options = { prompt: code.prompt, recordDays: 1, gatewayOnly: true, replayModelCalls: true };
    const own = new Worker("airline", { logger: null, graceSeconds: 0, version, backtests });
    const ended = own.agent("airline", airline, options).run();
    t.after(() => Promise.all([own.stop(), ended]));
  }
  await serve("old", old, "never");
  const record = () => client.run("airline").catch(() => sleep(100).then(record));
  const tasks = [await record()];
  for (const [index, [change, outcome, message]] of changes.entries()) {
    await serve(`new${index}`, { ...old, ...change }, "only");
    const noWorker = (error) => (/no worker/.test(error.message) ? sleep(50) : Promise.reject(error));
    let report = null;
    while (!report) report = await backtest("airline", tasks, { version: `new${index}` }).catch(noWorker);
    const [run] = report.runs;
    assert.equal(run.outcome, outcome, JSON.stringify(run));
    assert.match(run.first_difference?.message ?? "", message);
  }
});

test("another conversation and new messages come from the record, and only sending is an effect", async () => {
  const turn = await client.conversation("recall", "a", { customer: "42" }).send("hi", { context: "page" });
  assert.deepEqual((await client.wait(turn.id)).data, ["page", {}, 2]);
  for (const [prompt, outcome] of Object.entries({ a: "same", again: "same", no: "same", mutate: "diverged" })) {
    const { runs } = await backtest("recall", [turn], { prompt });
    assert.equal(runs[0].outcome, outcome, JSON.stringify(runs));
  }
  assert.deepEqual(await client.conversation("memory", "42").state(), { count: 2 });
});
