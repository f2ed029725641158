import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { Cancelled, current, durableTools, RetryLater, streamReply } from "amas";
import { assertFails, crash, failing, retry, start } from "./replay-support.ts";

const definition = { replayModelCalls: true, cancelGraceSeconds: 60 };

/** Calls a tool as the AI SDK does, which turns every error into a result. */
function use(tool, input) {
  return tool.execute(input, { toolCallId: "call_0" }).catch(String);
}

test("each call of a tool runs once, also with repeated IDs", async () => {
  const keys = [];
  const tool = {
    description: "counts",
    async *execute(input) {
      const ctx = current();
      yield "working";
      yield [input, keys.push(ctx.idempotencyKey)];
    },
  };
  const agent = async (ctx) => {
    const { count } = durableTools(ctx, { count: tool });
    return [count.description, await use(count, "a"), await use(count, "a"), await use(count, "b")];
  };
  const { run } = await start(agent, { interrupt: true }, definition);
  assert.deepEqual(await run.result(), ["counts", ["a", 1], ["a", 2], ["b", 3]]);
  assert.equal(new Set(keys).size, 3);
});

test("RetryLater in a tool does not reach the model", async () => {
  const execute = failing(1, () => new RetryLater("busy", 1));
  const reply = (ctx) => use(durableTools(ctx, { find: { execute } }).find);
  const { run } = await start((ctx) => ctx.step("reply", reply), {}, definition);
  assert.equal(await run.result(), 2);
});

test("no tool runs after a cancellation, and the next model call throws it", async () => {
  const pay = failing(0);
  const agent = async (ctx) => {
    const tools = durableTools(ctx, { ask: { execute: () => current().approval("ask") }, pay: { execute: pay } });
    await use(tools.ask);
    await use(tools.pay);
    return ctx.fetch(`${ctx.baseUrl}/models`).catch((error) => error instanceof Cancelled);
  };
  const { run } = await start(agent, {}, definition);
  await run.cancel();
  assert.deepEqual([await run.result(), pay.calls], [true, 0]);
});

test("the model does not get the unknown outcome of a tool with once", async () => {
  const calls = [];
  const mail = { execute: (input) => calls.push(input) && crash(current()) };
  const { run } = await start((ctx) => use(durableTools(ctx, { mail }, { once: ["mail"] }).mail, "a"), {}, definition);
  const { task } = await run.result().catch((error) => error);
  await run.settle(task.document.error_details.subject, { happened: true, value: "settled" });
  assert.deepEqual([await run.result(), calls], ["settled", ["a"]]);
});

const approvals = {
  needsApproval: [{ needsApproval: true }, {}],
  "a function as needsApproval": [{ needsApproval: async (input) => input === "a" }, {}],
  toolApproval: [{}, { toolApproval: { pay: "user-approval" } }],
};
for (const [name, [fields, options]] of Object.entries(approvals)) {
  test(`a tool with ${name} runs only after an approval`, async () => {
    const execute = failing(0);
    const agent = async (ctx) => {
      const { pay } = durableTools(ctx, { pay: { ...fields, execute } }, options);
      return [await use(pay, "a"), await use(pay, "a")];
    };
    const { run } = await start(agent, { interrupt: true }, definition);
    assert.deepEqual(run.approval.details, { tool: "pay", arguments: "a" });
    await run.reject({ reason: "too much" });
    assert.equal(execute.calls, 0);
    await run.approve();
    assert.match(String(await run.result()), /too much.*,1$/);
  });
}

test("a tool that the SDK has announced and not called fails the step", async () => {
  const agent = (ctx) => durableTools(ctx, { pay: { execute() {} } }).pay.onInputAvailable({ toolCallId: "call_0" });
  assert.match((await start(agent, {}, definition)).run.error, /Pass toolApproval to durableTools/);
});

for (const end of [
  { type: "error", error: new Error("reset") },
  { type: "finish", finishReason: "other" },
]) {
  test(`streamReply repeats a stream that ends with ${end.type} in its middle`, async () => {
    async function* parts({ attempt }) {
      yield { type: "text-delta", text: "half a " };
      if (attempt > 1) yield { type: "text-delta", text: "sentence" };
      yield attempt > 1 ? { type: "finish", finishReason: "stop" } : end;
    }
    const { run } = await start((ctx) => streamReply(ctx, "reply", (ctx) => ({ fullStream: parts(ctx) })));
    assert.deepEqual([await run.result(), run.emitted.join("")], ["half a sentence", "half a sentence"]);
  });
}

test("tools need replayed model calls", () => assertFails((ctx) => durableTools(ctx, {}), /replayModelCalls: true/));

/** Runs the agent against a model that responds with `respond(request)`, and returns those texts. */
async function responsesOf(context, respond, agent) {
  const server = createServer(async (request, response) => response.end(await respond(request))).listen(0, "127.0.0.1");
  context.after(() => server.close());
  await once(server, "listening");
  const responses = [];
  const ask = async (ctx, body) => {
    const response = await ctx.fetch(`${ctx.baseUrl}/responses`, { method: "POST", body });
    responses.push(await response.text());
  };
  const modelsUrl = `http://127.0.0.1:${server.address().port}`;
  await (await start((ctx) => agent(ctx, ask), { modelsUrl }, definition)).run.result();
  return responses;
}

function headersOf(context, name, agent) {
  return responsesOf(context, (request) => request.headers[name], agent);
}

test("a reference to an item of an earlier response is replaced by that item", async (context) => {
  const item = { type: "function_call", id: "fc_1", call_id: "call_0", name: "find", arguments: "{}" };
  const respond = async (request) => JSON.stringify({ output: [item], got: (await json(request)).input });
  const responses = await responsesOf(context, respond, async (ctx, ask) => {
    await ask(ctx, "{}");
    await ask(ctx, JSON.stringify({ input: [{ type: "item_reference", id: "fc_1" }] }));
  });
  assert.deepEqual(JSON.parse(responses[1]).got, [item]);
});

test("a callback that streams call after each round of tools is no parallel chain", async (context) => {
  const save = failing(0);
  await responsesOf(context, String, async (ctx, ask) => {
    const { find } = durableTools(ctx, { find: { execute: () => 0 } });
    // These chains have not awaited each other, as far as promises show.
    const rounds = [0, 1, 2].map((round) => ({ round, start: null }));
    const ends = rounds.map(async (each) => {
      await new Promise((resolve) => Object.assign(each, { start: () => setImmediate(resolve) }));
      await ask(ctx, '"call_0"');
      await use(find, each.round);
      await ctx.step("save", save);
      rounds[each.round + 1]?.start();
    });
    rounds[0].start();
    await Promise.all(ends);
  });
  assert.equal(save.calls, 3);
});

test("equal parallel model requests get different branch headers", async (context) => {
  const branches = await headersOf(context, "x-amas-branch", (ctx, ask) => Promise.all([ask(ctx, "1"), ask(ctx, "1")]));
  assert.equal(new Set(branches).size, 2);
});

test("a retry gets the responses that have led to a tool again, and a new last one", async (context) => {
  const validate = failing(1);
  const keys = await headersOf(context, "idempotency-key", (ctx, ask) => {
    const reply = async (ctx) => {
      await ask(ctx, "1");
      await ctx.step("tool", () => 1);
      await ask(ctx, "2");
      validate();
    };
    return ctx.step("reply", reply, { retry });
  });
  assert.deepEqual(
    keys.map((key) => keys.indexOf(key)),
    [0, 1, 0, 3],
  );
});
