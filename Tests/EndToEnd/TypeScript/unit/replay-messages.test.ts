import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { assertFails, limiter, start } from "./replay-support.ts";

for (const [name, work] of Object.entries({ "at once": () => {}, "after other work": () => sleep(50) })) {
  test(`the loser of a race leaves its message if the agent goes on ${name}`, async () => {
    const agent = async (ctx) => {
      await ctx.receive("start");
      const winner = await Promise.race([ctx.receive("a"), ctx.receive("b")]);
      await work();
      return [winner, await ctx.receive("b")];
    };
    for (const interrupt of [false, true]) {
      const { run } = await start(agent, { interrupt });
      for (const topic of ["a", "b", "start"]) await run.send(topic, topic);
      assert.deepEqual(await run.result(), ["a", "b"]);
    }
  });
}

const listen = (ctx) => ctx.receive("a");
const losers = {
  "a branch": (ctx) => ctx.branch("loser", listen),
  "a branch behind then and finally": (ctx) => ctx.branch("loser", listen).then(String).finally(String),
  "a branch in an async function": async (ctx) => await ctx.branch("loser", listen),
  "a branch in a branch": (ctx) => ctx.branch("outer", async (ctx) => await ctx.branch("loser", listen)),
  "a branch that begins to wait later": (ctx) =>
    ctx.branch("loser", (ctx) => ctx.step("slow", () => sleep(150)).then(() => listen(ctx))),
  "a checkpoint": (ctx) => ctx.step("loser", listen),
  "a checkpoint in an async function": async (ctx) => await ctx.step("loser", listen),
  "a checkpoint in a branch": (ctx) => ctx.branch("outer", (ctx) => ctx.step("loser", listen)),
  "a checkpoint in two branches": (ctx) =>
    ctx.branch("outer", (ctx) => ctx.branch("inner", (ctx) => ctx.step("loser", listen))),
};
const winners = {
  "a checkpoint": (ctx) => ctx.step("winner", () => sleep(20)),
  "a branch": (ctx) => ctx.branch("winner", (ctx) => ctx.delay(0)),
};
for (const [loserName, loser] of Object.entries(losers)) {
  for (const [winnerName, winner] of Object.entries(winners)) {
    test(`${loserName} takes no message after losing against ${winnerName}`, async () => {
      const agent = async (ctx) => {
        await Promise.race([loser(ctx), winner(ctx)]);
        await ctx.receive("start");
        return listen(ctx);
      };
      const { run } = await start(agent);
      await run.send("a", 1);
      await run.send("start", 0);
      assert.equal(await run.result(), 1);
    });
  }

  test(`${loserName} fails no replay in which the agent works on after the race`, async () => {
    const agent = async (ctx) => {
      await Promise.race([loser(ctx), ctx.step("winner", () => sleep(20))]);
      await sleep(50);
      await ctx.step("next", () => sleep(50));
      return ctx.receive("last");
    };
    const { run } = await start(agent, { interrupt: "end" });
    await run.send("last", 1);
    assert.equal(await run.result(), 1);
    assert.ok(run.attempts > 1);
  });

  test(`${loserName} takes no message while the agent works on after the race`, async () => {
    const agent = async (ctx) => {
      await ctx.receive("start");
      await Promise.race([ctx.receive("first"), loser(ctx)]);
      await sleep(300);
      return listen(ctx);
    };
    const { run } = await start(agent);
    for (const topic of ["first", "a", "start"]) await run.send(topic, topic);
    assert.equal(await run.result(), "a");
  });

  test(`${loserName} that is awaited after losing says what to do`, () =>
    assertFails(async (ctx) => {
      const listener = loser(ctx);
      for (const key of [1, 2]) await Promise.race([listener, ctx.step("work", () => 1, { key })]);
      return listener;
    }, /given up.*background: true/));
}

for (const kind of ["branch", "step"]) {
  test(`a ${kind} in the background listens through many races`, async () => {
    const agent = async (ctx) => {
      const stop = ctx[kind]("stop", listen, { background: true });
      for (let round = 0; ; round++) {
        const message = await Promise.race([stop, ctx.delay(60)]);
        if (message) return [round, message];
      }
    };
    const { env, run } = await start(agent, { interrupt: true });
    await env.advance(60);
    await env.advance(60);
    await run.send("a", "stop");
    assert.deepEqual(await run.result(), [2, "stop"]);
  });

  test(`a ${kind} that has not been awaited keeps listening`, async () => {
    const agent = async (ctx) => {
      const listener = ctx[kind]("listener", listen);
      for (const name of ["first", "second"]) await ctx.step(name, () => 1);
      return listener;
    };
    const { run } = await start(agent, { interrupt: true });
    await run.send("a", 1);
    assert.equal(await run.result(), 1);
  });
}

test("a chain that has lost a race takes no message later", async () => {
  for (const late of [listen, losers["a branch"]]) {
    const { env, run } = await start(async (ctx) => {
      const chain = async () => {
        await ctx.delay(120, { key: "loser" });
        await late(ctx);
      };
      await Promise.race([chain(), ctx.delay(60)]);
      await ctx.delay(600, { key: "winner" });
      return ctx.select(["a"]);
    });
    await env.advance(120);
    await run.send("a", "a");
    assert.equal((await run.result()).value, "a");
  }
});

test("a loop that has lost against its deadline takes no further message", async () => {
  const { env, run } = await start(async (ctx) => {
    const seen = [];
    const collect = async () => {
      for (;;) seen.push(await listen(ctx));
    };
    await Promise.race([collect(), ctx.delay(60)]);
    await ctx.delay(600, { key: "later" });
    return [seen, (await ctx.select(["a"])).value];
  });
  await run.send("a", 1);
  await env.advance(60);
  await run.send("a", 2);
  assert.deepEqual(await run.result(), [[1], 2]);
});

for (const kind of ["branch", "step"]) {
  const pool = (options) => (ctx) => {
    const limit = limiter(2);
    const item = (topic) => limit(() => ctx[kind](topic, (ctx) => ctx.receive(topic), options));
    return Promise.allSettled(["a", "b", "c"].map(item));
  };

  test(`allSettled does not hide that the wait in a ${kind} was given up`, async () => {
    const { run } = await start(pool({}));
    for (const topic of ["a", "c"]) if (run.status !== "failed") await run.send(topic, topic);
    await assert.rejects(run.result(), /given up/);
  });

  test(`a pool can run each listening ${kind} in the background`, async () => {
    const { run } = await start(pool({ background: true }));
    for (const topic of ["a", "c", "b"]) await run.send(topic, topic);
    assert.deepEqual(
      (await run.result()).map(({ value }) => value),
      ["a", "b", "c"],
    );
  });
}

test("a replay does not hide that the wait of a stored checkpoint was given up", async () => {
  const agent = async (ctx) => {
    const listener = ctx.branch("listener", (ctx) => ctx.step("listen", listen));
    const settled = Promise.allSettled([listener]);
    await ctx.step("first", () => sleep(20));
    await sleep(50);
    await ctx.step("second", () => sleep(50));
    await ctx.receive("last");
    return settled;
  };
  const { run } = await start(agent);
  await run.send("last", 1);
  await assert.rejects(run.result(), /a wait in "listener:listen" was given up/);
});

test("a listener in the background ends with the branch that has started it", async () => {
  const phase = (ctx) => Promise.race([ctx.branch("stop", listen, { background: true }), ctx.receive("next")]);
  const { run } = await start(async (ctx) => [await ctx.branch("first", phase), await ctx.branch("second", phase)]);
  await run.send("next", 1);
  await run.send("a", 2);
  assert.deepEqual(await run.result(), [1, 2]);
});

test("the error of a branch that is never awaited fails the step", async () => {
  const broken = () => Promise.reject(new Error("broken"));
  await assertFails((ctx) => void ctx.branch("branch", broken) ?? ctx.step("last", () => 1), /broken/);
  await assertFails((ctx) => void ctx.branch("listener", broken, { background: true }) ?? listen(ctx), /broken/);
});

test("a wait follows parallel chains without branches", async () => {
  const { run } = await start(async (ctx) => {
    const chain = async (key) => {
      await ctx.step("first", () => sleep(10 * key), { key });
      await ctx.step("second", () => sleep(50 - 10 * key), { key });
    };
    await Promise.all([1, 2, 3].map(chain));
    return listen(ctx);
  });
  await run.send("a", 1);
  assert.equal(await run.result(), 1);
});

test("branches that start together each get their message", async () => {
  const chain = (topic) => (ctx) => ctx.step("first", () => 0).then(() => ctx.receive(topic));
  const agent = (ctx) => Promise.all(["a", "b"].map((topic) => ctx.branch(topic, chain(topic))));
  const { run } = await start(agent, { interrupt: true });
  await run.send("b", 2);
  await run.send("a", 1);
  assert.deepEqual(await run.result(), [1, 2]);
});

test("a misspelt option of a branch is an error", () =>
  assertFails((ctx) => ctx.branch("a", listen, { backgroud: true }), /no option backgroud/));

test("parallel waits each get their message", async () => {
  const { run } = await start((ctx) => Promise.all(["a", "b"].map((topic) => ctx.receive(topic))), { interrupt: true });
  await run.send("b", 2);
  await run.send("a", 1);
  assert.deepEqual(await run.result(), [1, 2]);
});

test("a wait that its branch has left behind says what to do", () =>
  assertFails(async (ctx) => {
    const message = ctx.receive("a");
    for (const name of ["first", "second"]) await ctx.step(name, () => 1);
    return message;
  }, /own ctx\.branch/));
