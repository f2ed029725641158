import assert from "node:assert/strict";
import { test } from "node:test";
import { Cancelled, current, durableTools, RetryLater } from "amas";
import { assertFails, failing, start } from "./replay-support.ts";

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
      yield "working";
      yield [input, keys.push(current().idempotencyKey)];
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
