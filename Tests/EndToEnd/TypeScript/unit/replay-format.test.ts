/** A task can wait for months and continue under a newer package. If this fails, change the code and not the values. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { start } from "./replay-support.ts";

test("values are stored in one format, and come back with their types", async () => {
  const values = [
    [new Date(0), { $type: "datetime", value: "1970-01-01T00:00:00.000Z" }],
    [2n ** 64n, { $type: "bigint", value: "18446744073709551616" }],
    [new Uint8Array([255]), { $type: "bytes", value: "/w==" }],
    [Buffer.from([255]), { $type: "buffer", value: "/w==" }],
    [new Map([[1, new Set([2])]]), { $type: "map", value: [[1, { $type: "set", value: [2] }]] }],
    [new URL("https://example.org"), { $type: "url", value: "https://example.org/" }],
    [Number.NaN, { $type: "number", value: "NaN" }],
    [undefined, { $type: "undefined", value: null }],
    [{ $type: "bigint" }, { $type: "pairs", value: [["$type", "bigint"]] }],
    [1e20, 1e20],
    [JSON.parse('{"__proto__": 1}'), JSON.parse('{"__proto__": 1}')],
  ];
  const given = values.map(([value]) => value);
  const agent = async (ctx) => assert.deepEqual(await ctx.step("values", () => given), given);
  const { run } = await start(agent, { interrupt: true });
  await run.result();
  assert.deepEqual(
    run.checkpoints.values,
    values.map(([, stored]) => stored),
  );
});

test("calls are stored under fixed names", async () => {
  const agent = async (ctx) => {
    await ctx.step("page", () => 1);
    await ctx.step("page", (ctx) => ctx.step("a:b", () => 1, { key: "c/d" }));
    await ctx.branch(7, (ctx) => ctx.patched("fix") && ctx.delay(1));
    await ctx.receive("user", { timeout: 1 });
    await ctx.select(["b", "a"], { timeout: 1 });
    await ctx.approval("pay", { details: { order: 7, cents: 5 } });
    await ctx.spawn("echo", { order: 7 });
  };
  const { run } = await start(agent, { approveAll: true });
  await run.result();
  assert.deepEqual(Object.keys(run.checkpoints), [
    "page",
    "page#2/a%3Ab[c%2Fd]",
    "page#2",
    "7:(patch) fix",
    "7:(delay)",
    "(receive) user",
    "(select) 8c7f21b6fc22155f",
    "(decision) pay a99a283cafd0e315",
    "(spawn) echo 6ddeb03a5a75ab4d",
  ]);
});
