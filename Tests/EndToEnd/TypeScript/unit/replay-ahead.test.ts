/** What a worker with `runAhead` sends, and what its agent waits for. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { durableTools, Worker } from "amas";
import { failing, intercept, start } from "./replay-support.ts";

/** Far more turns of the event loop than an agent needs to fill its backlog. */
const FLUSH_TURNS = 500;

function read(ctx, name, action = () => name) {
  return ctx.step(name, action, { readOnly: true });
}

function labelOf([route, { name, pending, error }]) {
  if (route === "checkpoint") return pending ? `reserve ${name}` : name;
  return route === "complete" && error ? "failure" : route;
}

/**
 * Runs the agent with slow flushes, on a clock that only it advances. `events` has its notes and what the cluster has got:
 * an array for a flush, and a string for a single call. `respond` may replace the cluster for the flush of that number.
 */
async function trace(t, agent, { respond, definition, ...options } = {}) {
  const events = [];
  let now = performance.now();
  let flushes = 0;
  t.mock.method(performance, "now", () => now);
  const slowly = () => {
    now += 2;
  };
  const tools = { note: (event) => events.push(event), slowly };
  const handle = async (route, request, send) => {
    if (route === "heartbeat") return send();
    if (route !== "flush") return events.push(`alone: ${labelOf([route.split("?")[0], request])}`) && send();
    for (let turn = 0; turn < FLUSH_TURNS; turn++) await nextTurn();
    events.push(request.operations.flatMap(Object.entries).map(labelOf));
    return respond?.(++flushes, request) ?? send();
  };
  const traced = (ctx) => {
    intercept(ctx, handle);
    return agent(ctx, tools);
  };
  const { env, run } = await start(traced, { runAhead: true, version: "1", ...options }, definition);
  await env.close();
  return { events, run };
}

function refusing(first) {
  return (number, { operations }) =>
    number === 1 ? { results: operations.map((_, index) => (index ? { status: 424 } : first)) } : undefined;
}

const TOO_LARGE = { status: 413, body: { type: "too_large", detail: "over the quota" } };

test("200 read-only checkpoints need 8 flushes, and 401 without the option", async (t) => {
  const agent = async (ctx) => {
    for (let count = 0; count < 200; count++) await read(ctx, "page");
  };
  const { events, run } = await trace(t, agent);
  assert.equal(Object.keys(run.checkpoints).length, 200);
  // The agent waits for every 65th. The first of the flushes in between leaves while the backlog is still filling.
  assert.equal(events.length, 8);

  let flushes = 0;
  const counted = (ctx) => {
    intercept(ctx, (route, _, send) => {
      if (route === "flush") flushes++;
      return send();
    });
    return agent(ctx);
  };
  await start(counted, { version: "1" });
  assert.equal(flushes, 401);
});

test("a backlog has at most 256 KiB", async (t) => {
  const { events } = await trace(t, async (ctx, { note }) => {
    for (let count = 0; count < 9; count++) note(typeof (await read(ctx, "page", () => "é".repeat(15_000))));
  });
  assert.equal(events.findIndex(Array.isArray), 8);
});

test("an effect waits for the backlog, and its reservation shares the flush", async (t) => {
  const agent = async (ctx, { note }) => {
    for (const name of "abcd") await read(ctx, name);
    await ctx.step("pay", () => note("paid"));
  };
  const { events } = await trace(t, agent);
  assert.deepEqual(events.flat(), [..."abcd", "reserve pay", "paid", "pay", "complete"]);
  assert.deepEqual(events[1].slice(-2), ["d", "reserve pay"]);
});

const WAITING = {
  "an error": (ctx) => read(ctx, "a", failing(1)).catch(() => {}),
  "a large value": (ctx) => read(ctx, "a", () => "é".repeat(17_000)),
  "a value with unaccepted items": (ctx) => read(ctx, "a", (ctx) => ctx.emit("text")),
};
for (const [subject, action] of Object.entries(WAITING)) {
  test(`the agent waits for ${subject}`, async (t) => {
    const { events } = await trace(t, (ctx, { note }) => action(ctx).then(() => note("went on")));
    assert.deepEqual(events.flat().slice(-3), ["a", "went on", "complete"]);
  });
}

test("a checkpoint inside an effect does not go ahead", async (t) => {
  const agent = (ctx, { note }) => ctx.step("pay", (ctx) => read(ctx, "a").then(() => note("paid")));
  const { events } = await trace(t, agent);
  assert.deepEqual(events.flat(), ["reserve pay", "reserve pay/a", "pay/a", "paid", "pay", "complete"]);
});

test("a read-only checkpoint reserves its name before the first call inside it", async (t) => {
  const { events } = await trace(t, (ctx) => read(ctx, "outer", (ctx) => read(ctx, "a").then(() => read(ctx, "b"))));
  assert.deepEqual(events.flat(), ["reserve outer", "outer/a", "outer/b", "outer", "complete"]);
});

test("a slow checkpoint waits only for the slow one before it", async (t) => {
  const { events } = await trace(t, async (ctx, { note, slowly }) => {
    await read(ctx, "first", slowly);
    for (const name of "abc") await read(ctx, name);
    note("before second");
    await read(ctx, "second", slowly);
    note("after second");
  });
  const order = events.flat().filter((event) => event.length > 1);
  assert.deepEqual(order, ["before second", "first", "after second", "second", "complete"]);
});

test("the time and read-only tools go ahead, and so does a model request, but not its response", async (t) => {
  const agent = async (ctx, { note }) => {
    ctx.place.attempt.lease.transport.callModel = async () => note("request") && new Response(null);
    await ctx.now();
    await durableTools(ctx, { find: { execute: () => 1 } }, { readOnly: ["find"] }).find.execute({}, {});
    await ctx.fetch(`${ctx.baseUrl}/models`);
    note("response");
  };
  const { events } = await trace(t, agent, { definition: { replayModelCalls: true } });
  const order = events.flat().map((event) => event.split(" ")[0]);
  assert.deepEqual(order, ["request", "now", "find", "response", "complete"]);
});

test("after a failed flush the writes are repeated in order, before a single call", async (t) => {
  const agent = async (ctx) => {
    for (const name of "abcd") await read(ctx, name);
    await ctx.createFile(Buffer.from("text"), { name: "a.txt" });
  };
  const respond = (number) => (number === 1 ? Promise.reject(new Error("no response")) : undefined);
  const { events, run } = await trace(t, agent, { respond });
  assert.deepEqual(events.slice(1), ["alone: a", [..."bcd"], "alone: create_file", ["complete"]]);
  assert.deepEqual([run.status, run.attempts], ["completed", 1]);
});

const ENDINGS = {
  "an effect": (ctx, note) => ctx.step("pay", () => note("paid")).catch(() => note("caught")),
  "a child": (ctx) => ctx.spawn("echo"),
  "a result": () => "done",
  "an error": () => Promise.reject(new Error("the agent's own")),
};
for (const [subject, end] of Object.entries(ENDINGS)) {
  test(`after a refused write, the failure is sent in place of ${subject}`, async (t) => {
    const agent = async (ctx, { note }) => {
      for (const name of "abcd") await read(ctx, name).catch(() => note("caught"));
      return end(ctx, note);
    };
    const { events, run } = await trace(t, agent, { respond: refusing(TOO_LARGE), version: undefined });
    assert.match(run.error, /the checkpoint "a" was rejected: .*over the quota/);
    assert.deepEqual(
      [
        events
          .slice(1)
          .flat()
          .filter((event) => event !== "caught"),
        run.checkpoints,
      ],
      [["failure"], {}],
    );
  });
}

test("a write that is not stored ends the attempt, and the next one repeats it", async (t) => {
  const agent = async (ctx, { note }) => {
    await read(ctx, "a");
    await ctx.step("pay", () => note(`paid in attempt ${ctx.attempt}`));
  };
  const { events } = await trace(t, agent, { respond: refusing({ status: 200, body: { stored: false } }) });
  const next = ["a", "reserve pay", "paid in attempt 2", "pay", "complete"];
  assert.deepEqual(
    events
      .slice(1)
      .flat()
      .filter((event) => !event.startsWith("alone")),
    ["failure", ...next],
  );
});

test("an effect after a response with cancelling does not start", async (t) => {
  const agent = async (ctx, { note }) => {
    await read(ctx, "a");
    await ctx.step("pay", () => note("paid")).catch((error) => note(error.name));
  };
  const respond = refusing({ status: 200, body: { stored: true, cancelling: true } });
  const { events } = await trace(t, agent, { respond, version: undefined });
  assert.deepEqual(events.flat(), ["a", "pay", "Cancelled", "complete"]);
});

test("the checks of a test's interruptions hold", async () => {
  const pay = failing(0);
  const agent = async (ctx) => [
    await read(ctx, "a", Math.random),
    await read(ctx, "b", Math.random),
    await ctx.step("pay", pay),
  ];
  const { run } = await start(agent, { runAhead: true, interrupt: true, explicit: true });
  assert.deepEqual(await run.result(), [run.checkpoints.a, run.checkpoints.b, 1]);
  assert.equal(run.attempts, 5);
});

test("the option must be a boolean", () => {
  assert.throws(() => new Worker("test", { runAhead: "no" }), /runAhead is "no"; it must be true or false/);
});
