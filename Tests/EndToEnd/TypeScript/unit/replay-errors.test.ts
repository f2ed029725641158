import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { RetryLater } from "amas";
import { assertFails, Declined, failing, limiter, resultOf, retry, start } from "./replay-support.ts";

const retried = {
  "ends the attempt": (ctx, action) => ctx.step("call", action),
  "ends an outer checkpoint": (ctx, action) => ctx.step("outer", (ctx) => ctx.step("call", action)),
  "is inside a retry policy": (ctx, action) => ctx.step("outer", (ctx) => ctx.step("call", action), { retry }),
  "frees a semaphore": async (ctx, action) => {
    const limit = limiter(1);
    const actions = [action, () => 0, () => 0];
    return (await Promise.all(actions.map((each, key) => limit(() => ctx.step("call", each, { key })))))[0];
  },
  "has a branch go on beside it": async (ctx, action) => {
    const [first] = await Promise.allSettled([
      ctx.branch("a", (ctx) => ctx.step("call", action)),
      ctx.branch("b", (ctx) => ctx.step("slow", () => sleep(20)).then(() => ctx.step("next", () => 0))),
    ]);
    if (first.status === "rejected") throw first.reason;
    return first.value;
  },
  "is the cause of RetryLater": async (ctx, action) => {
    try {
      return await ctx.step("call", action);
    } catch (cause) {
      await ctx.step("report", () => 0);
      throw new RetryLater("busy", 1, { cause });
    } finally {
      await ctx.step("clean up", () => 0);
    }
  },
};
for (const [name, agent] of Object.entries(retried)) {
  for (const options of [{}, { version: "1", interrupt: true }]) {
    test(`a function runs again if its error ${name} ${JSON.stringify(options)}`, async () => {
      const action = failing(2);
      assert.equal(await resultOf((ctx) => agent(ctx, action), options), 3);
    });
  }
}

test("a function does not run again after its compensation", async () => {
  const charge = failing(1);
  await assertFails(async (ctx) => {
    try {
      await ctx.step("charge", charge);
    } catch (error) {
      await ctx.step("release", () => 0);
      throw error;
    }
  }, /Declined: declined/);
  assert.equal(charge.calls, 1);
});

test("a retry policy does not repeat an error that its function has gone on from", async () => {
  const [card, bank] = [failing(1), failing(2)];
  const pay = (ctx) => ctx.step("card", card).catch(() => ctx.step("bank", bank));
  assert.equal(await resultOf((ctx) => ctx.step("pay", pay, { retry })), 3);
  assert.equal(card.calls, 1);
});

test("a replayed error has its class, properties and cause", async () => {
  const circular = { id: 7 };
  circular.self = circular;
  const timeout = new DOMException("late", "TimeoutError");
  const thrown = Object.assign(new Declined("é\0".repeat(20_000), { cause: timeout }), { circular });
  const agent = async (ctx) => {
    const error = await ctx.step("call", () => Promise.reject(thrown)).catch((caught) => caught);
    const text = await ctx.step("text", () => Promise.reject("no")).catch((caught) => caught);
    return [error instanceof Declined, error.status, error.circular, error.cause.name, error.cause.code, text];
  };
  assert.deepEqual(await resultOf(agent, { interrupt: true }), [true, 402, { id: 7 }, "TimeoutError", 23, "no"]);
});

test("a failed task frees a semaphore that other tasks share", async () => {
  const limit = limiter(2);
  const calls = (ctx) => [1, 2, 3, 4].map((key) => limit(() => ctx.step("call", failing(1), { key })));
  await assertFails((ctx) => Promise.all(calls(ctx)), /declined/);
  assert.equal(await limit(() => limit(async () => "free")), "free");
});

test("nested checkpoints keep their place in the stream through retries and crashes", async () => {
  for (const interrupt of [false, true]) {
    const [inner, outer] = [failing(1), failing(1)];
    const tool = (ctx) => {
      ctx.emit("b");
      inner();
    };
    const reply = async (ctx) => {
      ctx.emit("a");
      await ctx.step("tool", tool, { retry });
      for (const half of "😀".split("")) ctx.emit(half);
      outer();
    };
    const { run } = await start((ctx) => ctx.step("reply", reply, { retry }), { interrupt });
    assert.deepEqual([run.status, run.emitted.join(""), inner.calls], ["completed", "ab😀", 2]);
  }
});

test("a stored error has the members of a group, and no credentials", async () => {
  const refused = Object.assign(new Declined("no"), { config: { headers: { Authorization: "Bearer 1" } } });
  const agent = (ctx) =>
    ctx.step("call", () => Promise.any([Promise.reject(refused)])).catch((error) => error.errors[0].message);
  assert.equal(await resultOf(agent), "no");
  const config = await resultOf((ctx) =>
    ctx.step("call", () => Promise.reject(refused)).catch((error) => error.config),
  );
  assert.deepEqual(config, { headers: { Authorization: "[redacted]" } });
});

test("a turn fails if the slower of two checkpoints changes its state", async () => {
  const { env } = await start(() => {});
  const agent = (ctx) => {
    const cart = [];
    ctx.state.cart = cart;
    return Promise.all([ctx.step("quick", () => 1), ctx.step("slow", () => sleep(50).then(() => cart.push(1)))]);
  };
  await assert.rejects(env.add("chat", agent, { conversation: true }).conversation("chat", "a").ask(1), /read-only/);
});

const mistakes = [
  [(ctx) => void ctx.step("call", failing(1)), /declined/],
  [(ctx) => ctx.receive("a", { signal: AbortSignal.timeout(9_000) }), /use the option timeout/],
  [(ctx) => ctx.emit("a"), /only in a running checkpoint/],
  [(ctx) => ctx.step("call", Promise.resolve()), /needs a function/],
  [(ctx) => ctx.step("call", () => 1, { retries: 3 }), /no option retries/],
  [(ctx) => ctx.step("call", () => 1, { key: {} }), /string or a number/],
  [(ctx) => ctx.step("call", () => new Response()), /instance of _?Response/],
  [(ctx) => ctx.receive("a", 60), /must be an object/],
  [(ctx) => ctx.delay("1h"), /seconds or a Date/],
  [(ctx) => ctx.join([ctx.spawn("echo")]), /await each promise/],
  [(ctx) => ({ value: ctx.step("call", () => 1) }), /contains a promise/],
];
for (const [mistake, pattern] of mistakes) {
  test(`a mistake fails the step even if it is caught: ${pattern.source}`, () =>
    assertFails((ctx) => Promise.resolve(ctx).then(mistake).catch(String), pattern));
}
