// Most tests do not close their environment, because the process must end anyway.

import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { describe, test } from "node:test";
import { type Action, type AgentOptions, Cancelled, NonRetryableError, RetryLater, Worker } from "amas";
import { Environment, type EnvironmentOptions } from "amas/testing";

const DAY = 86_400;

function create(options: EnvironmentOptions, agent: Action<unknown>, definition?: AgentOptions): Environment {
  return new Environment(new Worker("test", { logger: null }).agent("agent", agent, definition), options);
}

for (const interrupt of [false, true, "end"] as const) {
  describe(`with interrupt ${interrupt}`, () => {
    test("time is skipped, and each function runs once", async () => {
      const reminders: number[] = [];
      const env = create({ interrupt, version: "1" }, async (ctx) => {
        while (!(await ctx.receive("payment", { timeout: 14 * DAY }))) {
          await ctx.step("remind", () => ctx.step("mail", () => ctx.emit(reminders.push(env.elapsed / DAY))));
        }
        await ctx.delay(DAY);
        return ctx.step("book", () => ctx.parameters.cents);
      });
      const run = await env.submit("agent", { cents: 900 });
      await env.advance(30 * DAY);
      await run.send("payment", true);
      assert.equal(run.status, "waiting");
      assert.deepEqual([await run.result(), run.checkpoints.book, env.elapsed], [900, 900, 31 * DAY]);
      assert.deepEqual(reminders, [14, 28]);
      assert.deepEqual(run.emitted, [1, 2]);
      await assert.rejects(run.send("payment"), /its status is completed/);
    });

    test("approvals are granted, rejected or time out", async () => {
      const env = create({ interrupt }, (ctx) =>
        Promise.all([..."abc"].map((name) => ctx.approval(name, { timeout: 60 }).catch((error) => error.timedOut))),
      );
      const run = await env.submit("agent");
      assert.deepEqual([run.status, run.approval], ["waiting_approval", { name: "a", subject: "a", details: {} }]);
      await assert.rejects(run.approve(), /a, b, c/);
      await run.reject(run.approvals[1]);
      await run.approve({ request: "a", user: "ann", reason: "fine" });
      assert.deepEqual(await run.result(), [{ approvedBy: "ann", reason: "fine" }, false, true]);
    });

    test("a wait that only the test can end is named", async () => {
      const env = create({ interrupt, approveAll: true }, (ctx) => ctx.approval("a").then(() => ctx.receive("reply")));
      await assert.rejects((await env.submit("agent")).result(), /cannot finish: agent waits in \(receive\) reply$/);
    });

    test("the loser of a race leaves its message", async () => {
      const env = create({ interrupt }, async (ctx) => {
        const first = await Promise.race([ctx.receive("a"), ctx.delay(5)]);
        return [first, await ctx.receive("a")];
      });
      const run = await env.submit("agent");
      await env.advance(5);
      await run.send("a", 1);
      assert.deepEqual(await run.result(), [null, 1]);
    });

    test("children are selected, cancelled and joined", async () => {
      const env = create({ interrupt }, async (ctx) => {
        const children = await Promise.all([3, 1, 2].map((days) => ctx.spawn("child", { days })));
        const first = await ctx.select([], { children });
        await ctx.cancel(children[0]);
        return [first.kind === "child" && first.task.data, ...(await ctx.join(children)).map((task) => task.data)];
      });
      assert.match((await env.submit("agent")).error ?? "", /the test has no agent child/);
      env.add("child", (ctx) => ctx.delay(ctx.parameters.days * DAY).then(() => ctx.parameters.days));
      const run = await env.submit("agent");
      assert.deepEqual(await run.result(), [1, null, 1, 2]);
      assert.deepEqual(
        run.children.map((child) => child.status),
        ["cancelled", "completed", "completed"],
      );
    });

    test("a cancelled agent compensates, also at its deadline", async () => {
      const agent: Action<unknown> = (ctx) =>
        ctx.receive("never").catch(async (error) => {
          if (error instanceof Cancelled) await ctx.step("undo", () => env.elapsed);
          throw error;
        });
      const env = create({ interrupt }, agent, { cancelGraceSeconds: 60 });
      const run = await env.submit("agent");
      await run.cancel();
      assert.deepEqual([run.status, run.checkpoints.undo], ["cancelled", 0]);
      const late = await env.submit("agent", {}, { deadlineSeconds: 9, onDeadline: "cancel" });
      await assert.rejects(late.result(), { name: "TaskFailed" });
      assert.equal(late.checkpoints.undo, 9);
    });

    test("a failure is retried and resumed, and its items are discarded", async () => {
      let tries = 0;
      const env = create({ interrupt }, (ctx) =>
        ctx.step("pay", () => {
          ctx.emit(++tries);
          if (tries < 3) throw new Error("declined");
        }),
      );
      const run = await env.submit("agent", {}, { maxAttempts: 2 });
      await assert.rejects(run.result(), { name: "TaskFailed", cause: /declined\n +at / });
      await run.resume();
      assert.deepEqual([run.status, run.emitted], ["completed", [3]]);
    });

    test("a resume drops a message", async () => {
      const env = create({ interrupt }, async (ctx) => {
        const value = await ctx.receive("a");
        if (await ctx.step("check", () => value === "bad")) throw new NonRetryableError("bad");
        return value;
      });
      const run = await env.submit("agent");
      await run.send("a", "bad");
      await run.resume({ dropMessages: [0] });
      await run.send("a", "good");
      assert.deepEqual([await run.result(), run.messages], ["good", [{ topic: "a", value: "good" }]]);
    });

    test("a conversation has turns, a state and a history", async () => {
      const agent: Action<unknown> = async (ctx) => {
        ctx.state.turns = (ctx.state.turns ?? 0) + 1;
        ctx.history.extend(Array(150).fill(ctx.message));
        if (ctx.message === "wait") await ctx.receive("never");
        if (ctx.message === "search") await ctx.spawn("search");
        return [...(await ctx.history.slice(0, 1)), ctx.isPublic, ctx.unfinishedTurns.length];
      };
      const env = create({ interrupt }, agent, { conversation: true });
      const chat = env.add("search", (ctx) => ctx.sendToConversation("found")).conversation("agent", "a");
      await chat.ask("search", { idempotencyKey: "1" });
      await chat.ask("search", { idempotencyKey: "1" });
      assert.deepEqual([await chat.state(), await chat.history(1)], [{ turns: 2 }, ["found"]]);
      await chat.send("wait");
      await assert.rejects(chat.send("hello", { ifBusy: "reject" }), { status: 409 });
      assert.deepEqual(await chat.ask("hello", { ifBusy: "interrupt", user: "token:1" }), ["search", true, 1]);
      const waiting = await chat.send("wait");
      await chat.delete();
      assert.deepEqual([waiting.status, await chat.ask("new")], ["cancelled", ["new", false, 0]]);
    });
  });
}

describe("the environment", { concurrency: true }, () => {
  test("reports another result, a skipped checkpoint and a divergence", async () => {
    const differs = (message: RegExp, agent: Action<unknown>): Promise<void> =>
      assert.rejects(create({ interrupt: true }, agent).submit("agent"), { name: "ReplayError", message });
    await differs(/its result is 2/, (ctx) => ctx.attempt);
    await differs(/without the stored "a"/, async (ctx) => {
      if (ctx.attempt < 3) await ctx.step("a", () => {});
      await ctx.step("b", () => {});
    });
    await differs(/diverged/, (ctx) => ctx.step(`a${ctx.attempt}`, () => {}));
  });

  test('finds with "end" a checkpoint that changes a variable, also before a wait', async () => {
    const env = create({ interrupt: "end" }, async (ctx) => {
      let total = 0;
      await ctx.step("add", () => total++);
      await ctx.delay(DAY);
      return total;
    });
    await assert.rejects((await env.submit("agent")).result(), { name: "ReplayError" });
  });

  test("runs new code under a waiting task, and leaves the worker unchanged", async () => {
    const worker = new Worker("test").agent("agent", (ctx) => ctx.delay(1).then(() => "old"));
    const env = new Environment([new Worker("other"), worker]);
    const run = await env.submit("agent");
    env.add("agent", (ctx) => ctx.delay(1).then(() => "new"));
    assert.deepEqual([await run.result(), run.attempts], ["new", 2]);
    assert.equal(await (await new Environment(worker).submit("agent")).result(), "old");
    await env.close();
    await assert.rejects(env.submit("agent"), /closed/);
  });

  test("lets a delay end a race with a hung checkpoint", async () => {
    const env = create({}, (ctx) => Promise.race([ctx.step("hang", () => new Promise(() => {})), ctx.delay(1)]));
    assert.equal((await env.submit("agent")).status, "completed");
  });

  test("times out on an agent that hangs or never ends", async () => {
    const hanging = create({ timeout: 0.1 }, () => new Promise(() => {}));
    await assert.rejects(hanging.submit("agent"), { name: "TimeoutError" });
    const endless = create({ timeout: 0.3 }, async (ctx) => {
      while (true) await ctx.delay(DAY);
    });
    await assert.rejects(async () => (await endless.submit("agent")).result(), { name: "TimeoutError" });
  });

  test("sends model calls to modelsUrl", async (t) => {
    const server = http.createServer((request, response) => response.end(request.url));
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.after(() => server.close());
    const modelsUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const agent: Action<unknown> = async (ctx) => (await ctx.fetch(`${ctx.baseUrl}/models`)).text();
    assert.equal(await (await create({ modelsUrl }, agent).submit("agent")).result(), "/v1/models");
    assert.match(await (await create({}, agent).submit("agent")).result(), /pass modelsUrl/);
  });

  test("lets the delay of a retry pass, unless the task is cancelled", async () => {
    const agent: Action<unknown> = (ctx) => {
      if (ctx.attempt === 1) throw new RetryLater("busy", 90);
      return ctx.attempt;
    };
    assert.equal((await create({}, agent).submit("agent")).status, "completed");
    for (const cancels of [false, true]) {
      const env = create({ delayRetries: true }, agent, { cancelGraceSeconds: 600 });
      const run = await env.submit("agent");
      assert.deepEqual([run.status, run.attempts], ["waiting", 1]);
      if (cancels) await run.cancel();
      assert.deepEqual([await run.result(), env.elapsed], [2, cancels ? 0 : 90]);
    }
  });

  test("resumes from a checkpoint with its inner ones, and returns later messages", async () => {
    const effects: string[] = [];
    const env = create({}, async (ctx) => {
      await ctx.step("first", () => effects.push("first"));
      await ctx.step("outer", (ctx) => ctx.step("inner", () => effects.push("inner")));
      const note = await ctx.receive("note");
      if (effects.length === 2) throw new NonRetryableError("once");
      return note;
    });
    const run = await env.submit("agent");
    await run.send("note", "kept");
    await assert.rejects(run.resume({ fromCheckpoint: "other" }), /no checkpoint "other"; it has .*outer/);
    await run.resume({ fromCheckpoint: "outer" });
    assert.deepEqual([await run.result(), effects], ["kept", ["first", "inner", "inner"]]);
  });

  test("serves only the uploads that a task names", async () => {
    const env = create({}, async (ctx) => new TextDecoder().decode(await ctx.readUpload(ctx.description)));
    const upload = await env.upload(new TextEncoder().encode("a,b"));
    assert.equal(await (await env.submit("agent", { files: [upload] }, { description: upload })).result(), "a,b");
    assert.match(String((await env.submit("agent", {}, { description: upload })).error), /must name upload:/);
  });

  test("explains its misuse", async () => {
    const env = create({}, () => {});
    await assert.rejects(env.submit("other"), /no agent other; it has agent/);
    await assert.rejects(env.replay({}), /amas task export/);
    assert.throws(() => env.conversation("agent", "a"), /conversation: true/);
    assert.throws(() => new Environment([], { approve_all: true } as object), /no option approve_all/);
  });
});

test("an exported turn is replayed with its message, state and history", async () => {
  const start = { key: "a", turn: 7, sender: "test", message: "second", state: { seat: "14A" }, unfinished_turns: [] };
  const job = { task_id: "task_1", step: "agent", agent: "agent", attempt: 2, parameters: {} };
  Object.assign(job, { version: "2", prompt: "Stored.", overrides: [] });
  const conversation = { start, public: false, history: ["first"] };
  const steps = [{ job, conversation, checkpoints: [], messages: [], model_responses: [] }];
  const agent: Action<unknown> = async (ctx) => [
    ctx.prompt,
    ctx.turn,
    ctx.message,
    ctx.state,
    await ctx.history.last(5),
  ];
  const env = create({}, agent, { conversation: true, prompt: "Own." });
  const run = await env.replay({ format: "amas-task-export 1", steps });
  await run.resume();
  assert.deepEqual(await run.result(), ["Own.", 7, "second", { seat: "14A" }, ["first"]]);
});
