import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { Cancelled, current, durableTools, RetryLater } from "amas";
import { assertFails, failing, retry, start } from "./replay-support.ts";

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

test("tools need replayed model calls", () => assertFails((ctx) => durableTools(ctx, {}), /replayModelCalls: true/));

/** The model responds with one header of each request. */
async function headersOf(context, name, agent) {
  const server = createServer((request, response) => response.end(request.headers[name])).listen(0, "127.0.0.1");
  context.after(() => server.close());
  await once(server, "listening");
  const headers = [];
  const ask = async (ctx, body) => {
    const response = await ctx.fetch(`${ctx.baseUrl}/responses`, { method: "POST", body });
    headers.push(await response.text());
  };
  const modelsUrl = `http://127.0.0.1:${server.address().port}`;
  await (await start((ctx) => agent(ctx, ask), { modelsUrl }, definition)).run.result();
  return headers;
}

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
