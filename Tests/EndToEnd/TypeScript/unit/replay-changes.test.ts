import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { resultOf, start } from "./replay-support.ts";

/** A plan is a list of names. An inner list runs in parallel, and `?` is a wait. */
function agentOf(plan, effects) {
  return async (ctx) => {
    const call = (name) => (name === "?" ? ctx.receive("go") : ctx.step(name, () => effects.push(name)));
    for (const names of plan) await Promise.all([names].flat().map(call));
  };
}

const changes = [
  { before: ["a", "b", "c", "?"], after: ["c", "?", "d", "?"], effects: "abcd" },
  { before: ["a", "b", "?"], after: ["b", "a", "?", "d", "?"], effects: "abd" },
  { before: [["a", "b"], "?"], after: ["b", "?", "d", "?"], effects: "abd" },
  { before: ["a", "?"], after: ["x", "?"], effects: "a", missing: "a" },
  { before: ["a", "?"], after: ["a", "x", "?"], effects: "a", missing: "(receive) go" },
  { before: [["a", "b", "?"]], after: [["x", "b", "?"]], effects: "ab", missing: "a" },
  { before: ["a", "?"], after: [["x", "?"]], effects: "a", missing: "a" },
  { before: ["a", "?"], after: ["a"], effects: "a", missing: "(receive) go" },
];

describe("changed code", { concurrency: true }, () => {
  test("unchanged code that is only slow does not diverge", async () => {
    const agent = (ctx) => {
      const first = async () => {
        if (ctx.attempt > 1) await sleep(22_000);
        return ctx.step("a", () => 1);
      };
      return Promise.all([first(), ctx.step("b", () => sleep(50, 2))]);
    };
    assert.deepEqual(await resultOf(agent, { version: "1", interrupt: "end" }), [1, 2]);
  });

  for (const { before, after, effects, missing } of changes) {
    test(`${JSON.stringify(before)} becomes ${JSON.stringify(after)}`, async () => {
      const seen = [];
      const { env, run } = await start(agentOf(before, seen));
      env.add("agent", agentOf(after, seen));
      await run.send("go");
      assert.equal(seen.join(""), effects);
      if (!missing) return assert.equal(run.status, "waiting");
      assert.ok(run.error.includes(`without reaching the stored "${missing}"`), run.error);
      env.add("agent", agentOf(before, seen));
      await run.resume();
      assert.deepEqual([run.status, seen.join("")], ["completed", effects]);
    });
  }
});

test("a patch applies from the first turn that was not stored without it", async () => {
  const chat = (isPatched) => async (ctx) => {
    for (;;) {
      const message = await ctx.receive("user");
      if (isPatched(ctx)) await ctx.step("check", (ctx) => ctx.emit("checked"));
      await ctx.step("reply", (ctx) => ctx.emit(message));
    }
  };
  const { env, run } = await start(
    chat(() => false),
    { interrupt: true },
  );
  await run.send("user", 1);
  env.add(
    "agent",
    chat((ctx) => ctx.patched("check")),
  );
  await run.send("user", 2);
  await run.send("user", 3);
  assert.deepEqual(run.emitted, [1, "checked", 2, "checked", 3]);
});

test("a call with other input does not get the value of its name and count", async () => {
  const agent = (options) => async (ctx) => {
    const values = {};
    for (const item of ctx.attempt === 1 ? "ab" : "ba")
      values[item] = await ctx.step("item", () => item, options(item));
    return values.a + values.b;
  };
  const interrupted = (options) => resultOf(agent(options), { interrupt: "end" });
  await assert.rejects(
    interrupted((input) => ({ input })),
    /"item" has another input.*give each a key/,
  );
  assert.equal(await interrupted((key) => ({ key, input: Math.random() })), "ab");
});
