import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { current } from "amas";
import { assertFails, limiter, resultOf, start } from "./replay-support.ts";

const PARALLEL = /two parallel chains.*key.*ctx\.branch/;

test("one name in overlapping calls is an error", () =>
  assertFails((ctx) => Promise.all([1, 2].map((item) => ctx.step("page", () => item))), PARALLEL));

test("one name in parallel chains is an error even if the calls do not overlap", () =>
  assertFails(
    (ctx) => Promise.all([1, 200].map((delay) => sleep(delay).then(() => ctx.step("page", () => delay)))),
    PARALLEL,
  ));

function mutex() {
  let last = Promise.resolve();
  return (job) => {
    last = last.then(job, job);
    return last;
  };
}

function lock() {
  const waiting = [];
  return async (job) => {
    await new Promise((resolve) => waiting.push(resolve) === 1 && resolve());
    try {
      return await job();
    } finally {
      waiting.shift();
      waiting[0]?.();
    }
  };
}

function callbackQueue() {
  return limiter(1);
}

/** One loop runs all jobs. */
function drainedQueue() {
  const jobs = [];
  const drain = async () => {
    for (; jobs.length > 0; jobs.shift()) jobs[0].resolve(await jobs[0].job());
  };
  return (job) => new Promise((resolve) => jobs.push({ job, resolve }) === 1 && drain());
}

for (const create of [mutex, lock, callbackQueue, drainedQueue]) {
  test(`one name in parallel chains is an error behind a ${create.name}`, () =>
    assertFails((ctx) => {
      const alone = create();
      const chain = (delay) => sleep(delay).then(() => alone(() => ctx.step("page", () => sleep(50, delay))));
      return Promise.all([1, 2].map(chain));
    }, PARALLEL));

  const twoPages = async (ctx, item) => [
    await ctx.step("page", () => sleep(10, item)),
    await ctx.step("page", () => -item),
  ];
  const nestings = {
    around: (ctx, item, alone) => alone(() => ctx.branch(item, (ctx) => twoPages(ctx, item))),
    inside: (ctx, item, alone) => ctx.branch(item, (ctx) => alone(() => twoPages(ctx, item))),
  };
  for (const [place, nest] of Object.entries(nestings)) {
    test(`parallel branches can repeat a name with a ${create.name} ${place} them`, async () => {
      const agent = (ctx) => {
        const alone = create();
        return Promise.all([1, 2, 3].map((item) => sleep(item).then(() => nest(ctx, item, alone))));
      };
      assert.deepEqual((await resultOf(agent)).flat(), [1, -1, 2, -2, 3, -3]);
    });
  }
}

test("a loop can repeat a name while parallel code awaits its end", async () => {
  const agent = async (ctx) => {
    const loop = async () => [await ctx.step("page", () => sleep(20, 1)), await ctx.step("page", () => 2)];
    const pages = loop();
    // On a busy machine, the lease ends before the next line does.
    pages.catch(() => {});
    await sleep(1);
    return (await Promise.all([pages, (async () => await pages)()])).flat();
  };
  assert.deepEqual(await resultOf(agent, { interrupt: true }), [1, 2, 1, 2]);
});

const sequences = {
  "through a mutex": mutex(),
  "after a timer": (step) => sleep(1).then(step),
  "before a timer": (step) => step().then((value) => sleep(1, value)),
  "beside a timer": async (step) => (await Promise.all([step(), sleep(10)]))[0],
  "beside a slower chain": async (step, ctx) => {
    const slower = ctx.branch("other", (ctx) => ctx.step("quick", () => 0).then(() => sleep(40)));
    return (await Promise.all([slower, null, sleep(10).then(step)]))[2];
  },
  "through a callback": (step) =>
    new Promise((resolve, reject) => step().then((value) => setTimeout(resolve, 1, value), reject)),
  "through a semaphore": limiter(1),
  "in a generator": async (step) => {
    async function* generate() {
      yield await step();
      await sleep(1);
    }
    for await (const value of generate()) return value;
  },
};
for (const [name, call] of Object.entries(sequences)) {
  test(`a loop can repeat a name ${name}`, async () => {
    const agent = async (ctx) => {
      const values = [];
      for (const item of [1, 2, 3]) values.push(await call(() => ctx.step("page", () => item), ctx));
      return values;
    };
    assert.deepEqual(await resultOf(agent, { interrupt: true }), [1, 2, 3]);
  });
}

test("a key or a running branch cannot be used twice", async () => {
  const twice = (call) => (ctx) => Promise.all([call(ctx), call(ctx)]);
  await assertFails(
    twice((ctx) => ctx.step("page", () => 1, { key: 7 })),
    /used twice/,
  );
  await assertFails(
    twice((ctx) => ctx.branch("a", (ctx) => ctx.delay(1))),
    /its own name/,
  );
});

test("names with separators get their own checkpoints and idempotency keys", async () => {
  const key = (ctx) => ctx.idempotencyKey;
  const keys = await resultOf(async (ctx) => [
    await ctx.step("a", (ctx) => ctx.step("b", key)),
    await ctx.step("a", key),
    await ctx.branch("a", (ctx) => ctx.step("b", key)),
    ...(await Promise.all(["a/b", "a:b", "a#2", "a[b]", "a%2Fb"].map((name) => ctx.step(name, key)))),
    ...(await Promise.all(["b", "x".repeat(900), "x".repeat(901)].map((text) => ctx.step("a", key, { key: text })))),
  ]);
  assert.equal(new Set(keys).size, 11);
});

test("a semaphore cannot give a checkpoint the key of another", async () => {
  const agent = (choose) => (outer) => {
    const limit = limiter(1);
    const pay = (inner) => limit(async () => sleep(20, choose(outer, inner).idempotencyKey));
    return Promise.all([1, 2].map((key) => outer.step("pay", pay, { key })));
  };
  assert.equal(new Set(await resultOf(agent((_, inner) => inner))).size, 2);
  await assertFails(
    agent((outer) => outer),
    /function's own context/,
  );
});

test("a signal withdraws an approval", async () => {
  const { env, run } = await start(async (ctx) => {
    const controller = new AbortController();
    await Promise.race([ctx.approval("pay", { signal: controller.signal }), ctx.delay(60)]);
    controller.abort();
    return ctx.receive("end");
  });
  assert.equal(run.approvals.length, 1);
  await env.advance(60);
  assert.equal(run.approvals.length, 0);
  await run.send("end", 1);
  assert.equal(await run.result(), 1);
});

test("the loser of a race does not suspend an agent that works", async () => {
  const { run } = await start(async (ctx) => {
    await Promise.race([ctx.step("quick", () => 1), ctx.delay(86_400)]);
    await sleep(300);
  });
  assert.deepEqual([run.status, run.attempts], ["completed", 1]);
});

test("the result waits for a chain that was not awaited, but not for the loser of a race", async () => {
  const { run } = await start(async (ctx) => {
    void ctx.step("ignored", () => sleep(200, 0));
    await Promise.race([ctx.step("hung", () => new Promise(() => {})), ctx.step("quick", () => 1)]);
    void ctx.step("first", () => sleep(10, 2)).then(() => ctx.step("second", () => 3));
  });
  assert.deepEqual([run.status, run.checkpoints], ["completed", { ignored: 0, quick: 1, first: 2, second: 3 }]);
});

test("a checkpoint waits for the inner ones that it has not awaited", async () => {
  const outer = (ctx) => void ctx.step("inner", () => sleep(10, 1));
  const { run } = await start((ctx) => ctx.step("outer", outer), { interrupt: true });
  assert.deepEqual(run.checkpoints, { "outer/inner": 1, outer: null });
});

test("a function that waits inside a finished checkpoint does not keep the agent in memory", async () => {
  const race = (ctx) =>
    Promise.race([ctx.step("loser", (ctx) => ctx.receive("a")), ctx.step("winner", () => sleep(50))]);
  const { run } = await start((ctx) => ctx.step("race", race).then(() => ctx.receive("a")));
  await run.send("a", 1);
  assert.deepEqual([await run.result(), run.attempts], [1, 2]);
});

test("replays do not store a given-up wait again and again", async () => {
  const race = (ctx) => Promise.race([ctx.receive("a"), ctx.step("winner", () => sleep(5))]).then(() => sleep(30));
  const { run } = await start((ctx) => ctx.step("race", race), { interrupt: true });
  assert.equal(run.status, "completed");
});

test("one name in the callbacks of timers is an error", () => {
  const later = (delay, action) => new Promise((resolve) => setTimeout(() => resolve(action()), delay));
  return assertFails(
    (ctx) => Promise.all([1, 200].map((delay) => later(delay, () => ctx.step("page", () => 1)))),
    PARALLEL,
  );
});

test("current() has the key only where its checkpoint is certain", () =>
  assertFails((ctx) => ctx.step("pay", () => sleep(1).then(() => current().idempotencyKey)), /first await/));

test("the outer context has the key of its only running checkpoint", async () => {
  const agent = (outer) => outer.step("pay", (ctx) => sleep(1).then(() => outer.idempotencyKey === ctx.idempotencyKey));
  assert.equal(await resultOf(agent), true);
});

test("a loop goes on from a checkpoint that has timed out", async () => {
  const agent = async (ctx) => {
    await Promise.race([ctx.step("fetch", (ctx) => ctx.sleep(600)), ctx.delay(0)]);
    return ctx.step("fetch", () => "second");
  };
  assert.equal(await resultOf(agent, { interrupt: true }), "second");
});

const itemsAfterCancellation = (ctx) => ctx.step("list", (ctx) => ctx.delay(600).catch(() => [1, 2, 3]));
const fanOuts = {
  "keyed chains": (ctx, book) => [
    ctx.delay(600),
    ctx.step("quote", (ctx) => ctx.delay(600).catch(() => sleep(50))).then(() => ctx.step("book", book, { key: 1 })),
  ],
  "keyed checkpoints behind a semaphore": async (ctx, book, limit) =>
    (await itemsAfterCancellation(ctx)).map((key) => limit(() => ctx.step("book", book, { key }))),
  "branches behind a semaphore": async (ctx, book, limit) =>
    (await itemsAfterCancellation(ctx)).map((key) => limit(() => ctx.branch(key, (ctx) => ctx.step("book", book)))),
};
for (const [name, fanOut] of Object.entries(fanOuts)) {
  test(`after a cancellation, ${name} start nothing but the compensation`, async () => {
    const effects = [];
    const agent = async (ctx) => {
      await Promise.allSettled(await fanOut(ctx, () => effects.push("book"), limiter(1)));
      await Promise.all(
        [1, 2].map((key) => ctx.branch(`undo ${key}`, (ctx) => ctx.step("undo", () => effects.push("undo")))),
      );
    };
    const { run } = await start(agent, {}, { cancelGraceSeconds: 60 });
    await run.cancel();
    assert.deepEqual(effects, ["undo", "undo"]);
  });
}

for (const count of [1, 2]) {
  test(`after a cancelled wait, a semaphore of ${count} starts no further item`, async () => {
    const effects = [];
    const agent = async (ctx) => {
      const limit = limiter(count);
      const item = async (key) => {
        await ctx.step("book", () => effects.push(key), { key });
        await ctx.delay(600, { key });
      };
      await Promise.allSettled([1, 2, 3, 4].map((key) => limit(() => item(key))));
      await ctx.step("undo", () => effects.push("undo"));
    };
    const { run } = await start(agent, {}, { cancelGraceSeconds: 60 });
    await run.cancel();
    assert.deepEqual(effects, [...[1, 2].slice(0, count), "undo"]);
  });
}

function semaphore(count) {
  const waiting = [];
  let free = count;
  return async (job) => {
    await (free-- > 0 ? null : new Promise((resolve) => waiting.push(resolve)));
    try {
      return await job();
    } finally {
      free++;
      waiting.shift()?.();
    }
  };
}

/** Resolves the caller's promise with that of the job, as p-limit does. */
function adoptingLimiter(count) {
  const acquire = semaphore(count);
  return (job) =>
    new Promise((resolve) => {
      acquire(async () => {
        const result = (async () => job())();
        resolve(result);
        await result.catch(() => {});
      });
    });
}

const groups = {
  all: (items) => Promise.all(items),
  allSettled: (items) => Promise.allSettled(items),
  caught: (items) => Promise.all(items.map((item) => item.catch(() => null))),
};
for (const createLimiter of [limiter, semaphore, adoptingLimiter]) {
  for (const [kind, group] of Object.entries(groups)) {
    test(`after a cancellation, ${createLimiter.name} with ${kind} starts no item of any name`, async () => {
      const effects = [];
      const agent = async (ctx) => {
        const limit = createLimiter(2);
        const act = (name) => ctx.step(name, () => effects.push(name));
        const item = async (number) => {
          await act(`book ${number}`);
          await ctx.delay(600, { key: number });
        };
        const undoing = async (number) => {
          try {
            await limit(() => item(number));
          } catch (error) {
            if (number < 3) await act(`undo ${number}`);
            throw error;
          }
        };
        try {
          await group([1, 2, 3, 4, 5, 6].map(undoing));
        } finally {
          await act("undo all");
          await Promise.all(["a", "b", "c"].map((name) => act(`undo ${name}`)));
        }
      };
      const { run } = await start(agent, {}, { cancelGraceSeconds: 60 });
      await run.cancel();
      const undone = ["1", "2", "a", "all", "b", "c"].map((name) => `undo ${name}`);
      assert.deepEqual(effects.sort(), ["book 1", "book 2", ...undone]);
    });
  }
}

test("a declared compensation runs behind a limiter, and after an error that a helper has caught", async () => {
  const effects = [];
  const agent = async (ctx) => {
    const limit = limiter(1);
    const succeeds = async () => (await ctx.delay(600).catch(() => false)) !== false;
    if (!(await succeeds())) await ctx.step("undo", () => effects.push("undo"));
    const undo = (key) => ctx.step("more", () => effects.push(key), { key, compensation: true });
    await Promise.all([1, 2].map((key) => limit(() => undo(key))));
  };
  const { run } = await start(agent, {}, { cancelGraceSeconds: 60 });
  await run.cancel();
  assert.deepEqual(effects, ["undo", 1, 2]);
});

test("delays that have lost their races do not hold up a message", async () => {
  const agent = (ctx) => Promise.race([...Array.from({ length: 3_000 }, () => ctx.delay(3_600)), ctx.receive("a")]);
  const { run } = await start(agent, { interrupt: "end" });
  await run.send("a", 1);
  assert.equal(await run.result(), 1);
});
