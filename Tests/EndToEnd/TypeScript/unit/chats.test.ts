/** Customers, memory, steering and repair on the cluster in memory. */

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { type Action, Client, type Context, NonRetryableError, streamReply, TaskFailed, Worker } from "amas";
import { Environment, type EnvironmentOptions } from "amas/testing";

async function memory(ctx: Context): Promise<unknown> {
  if (ctx.message === "fail") throw new NonRetryableError("the memory is broken");
  if (ctx.message === "slow") await ctx.delay(1_000);
  ctx.state.facts = [...(ctx.state.facts ?? []), ctx.message];
  ctx.state.at = new Date(0);
  const text = ctx.files[0] && new TextDecoder().decode(await ctx.files[0].read());
  return text ?? `${ctx.state.facts.length} of ${ctx.customer}`;
}

function create(chat: Action<unknown>, options: EnvironmentOptions = {}): Environment {
  const worker = new Worker("test", { logger: null });
  worker.agent("chat", chat, { conversation: true, conversationAgents: ["memory", "chat"] });
  worker.agent("memory", memory, { conversation: true }).agent("private", memory, { conversation: true });
  return new Environment(
    worker.agent("who", (ctx) => ctx.customer),
    options,
  );
}

/** Takes messages after each `go`, until it gets `end` or `fail`. */
async function steered(ctx: Context): Promise<unknown> {
  const values = [ctx.message];
  while (ctx.message === "work") {
    const order = await ctx.receive("go");
    values.push(...(await ctx.newMessages()));
    if (order === "fail") throw new NonRetryableError("the turn has failed");
    if (order === "end") break;
  }
  ctx.history.extend(values);
  return values;
}

for (const interrupt of [false, true]) {
  describe(`with interrupt ${interrupt}`, () => {
    test("the chats of a customer share one memory, and other customers do not reach it", async () => {
      const env = create(
        async (ctx) => {
          const shared = ctx.conversation("memory", "42");
          const before = await shared.state();
          await shared.send(ctx.message);
          return [before.facts ?? null, before.at instanceof Date, await shared.ask("asked")];
        },
        { interrupt },
      );
      assert.deepEqual(await env.conversation("chat", "a", { customer: "42" }).ask("one"), [null, false, "2 of 42"]);
      const second = await env.conversation("chat", "b", { customer: "42" }).ask("two");
      assert.deepEqual(second, [["one", "asked"], true, "4 of 42"]);
      await assert.rejects(env.conversation("chat", "c", { customer: "7" }).ask("three"), /only as shared/);
      await assert.rejects(env.conversation("chat", "d").ask("four"), /customer/);
      await env.conversation("chat", "a").delete();
      assert.equal((await env.conversation("memory", "42").state()).facts.length, 4);
    });

    test("ask throws if the turn fails or is late, also through a checkpoint", async () => {
      const env = create(
        (ctx) =>
          ctx
            .step("recall", () => ctx.conversation("memory", "m").ask(ctx.message, { timeout: 60 }))
            .catch((error) => (error instanceof TaskFailed ? error.task.error : error.name)),
        { interrupt },
      );
      assert.match(await env.conversation("chat", "a").ask("fail"), /the memory is broken/);
      assert.deepEqual([await env.conversation("chat", "a").ask("slow"), env.elapsed], ["TimeoutError", 60]);
    });

    test("parallel asks need no inferred rule", async () => {
      const env = create(
        async (ctx) => {
          const other = ctx.conversation("memory", "m");
          const replies = await Promise.all(["a", "b", "a"].map((fact) => other.ask(fact)));
          return [...replies, await other.ask("a")];
        },
        { interrupt, explicit: true },
      );
      assert.deepEqual(await env.conversation("chat", "a").ask("hi"), [
        "1 of null",
        "2 of null",
        "3 of null",
        "4 of null",
      ]);
    });

    test("a taken message ends with its taker, and a late one becomes a turn", async () => {
      const chat = create(steered, { interrupt }).conversation("chat", "a");
      const turn = await chat.send("work");
      const first = await chat.send("first", { ifBusy: "steer" });
      const queued = await chat.send("queued");
      await turn.send("go", "on");
      const second = await chat.send("second", { ifBusy: "steer", idempotencyKey: "k" });
      assert.equal(first.status, "waiting");
      await turn.send("go", "end");
      assert.deepEqual([first.takenBy, second.takenBy, queued.takenBy], [turn.id, turn.id, null]);
      assert.equal(await first.result(), null);
      assert.deepEqual(await chat.ask("second", { idempotencyKey: "k" }), ["work", "first", "second"]);
      assert.deepEqual(await chat.ask("late", { ifBusy: "steer" }), ["late"]);
      assert.deepEqual(await chat.history(), ["work", "first", "second", "queued", "late"]);
    });
  });
}

for (const [ending, status, history] of [
  ["fail", "completed", ["taken", "offered"]],
  ["interrupt", "completed", ["taken", "offered", "now"]],
  ["stop", "cancelled", []],
]) {
  test(`the messages of a turn that ends with ${ending} are ${status}`, async () => {
    const chat = create(steered).conversation("chat", "a");
    const turn = await chat.send("work");
    const taken = await chat.send("taken", { ifBusy: "steer" });
    await turn.send("go", "on");
    const offered = await chat.send("offered", { ifBusy: "steer" });
    if (ending === "fail") await turn.send("go", "fail");
    else if (ending === "interrupt") await chat.send("now", { ifBusy: "interrupt" });
    else await turn.cancel();
    assert.deepEqual([taken.status, offered.status, await chat.history()], [status, status, history]);
  });
}

test("a message only queues if it has files, or differs from the turn in who may see it", async () => {
  const token = { user: "token:1" };
  for (const [first, second, isTaken] of [
    [{}, { files: [new Blob(["a"])] }, false],
    [{}, { public: true }, false],
    [{ public: true }, token, false],
    [token, {}, false],
    [token, { public: true }, true],
    [token, { user: "token:2" }, true],
  ] as const) {
    const chat = create(steered).conversation("chat", "a");
    const turn = await chat.send("work", first);
    const message = await chat.send("more", { ...second, ifBusy: "steer" });
    await turn.send("go", "end");
    assert.equal(Boolean(message.takenBy), isTaken, JSON.stringify([first, second]));
  }
});

test("mistakes in the calls of chats fail the turn clearly", async () => {
  for (const [action, message] of [
    [(ctx) => ctx.conversation("private", "a").state(), /conversation_agents/],
    [(ctx) => ctx.conversation("chat", "a").ask("hi"), /its own conversation/],
    [(ctx) => ctx.conversation("memory", ctx.customer).state(), /ctx.customer is null/],
    [(ctx) => ctx.conversation("memory", "a", { share: true }), /no option share/],
    [(ctx) => ctx.conversation("memory", "a").ask("hi", { timeout: "1m" }), /number of seconds/],
    [(ctx) => ctx.race("first", { steered: (ctx) => ctx.newMessages() }), /loser of a race/],
    [(ctx) => ctx.race("first", { inner: (ctx) => ctx.step("look", () => ctx.newMessages()) }), /loser of a race/],
    [(ctx) => ctx.spawn("who", {}, { customer: "7" }), /customer/],
    [(ctx) => ctx.step("show", () => ctx.emitData("a b", 1)), /name "a b"/],
    [(ctx) => ctx.step("show", () => ctx.emitSource("")), /URL/],
    [(ctx) => ctx.emitReasoning("outside"), /only in a running checkpoint/],
  ]) {
    const env = create(action as Action<unknown>);
    await assert.rejects(env.conversation("chat", "a").ask("hi"), message as RegExp);
    assert.deepEqual(await env.conversation("memory", "a").turns(), []);
  }
  const env = create(steered).add("who", (ctx) => ctx.newMessages());
  assert.match((await env.submit("who")).error ?? "", /only in a turn/);
});

test("an older cluster fails the calls that need a newer one", async () => {
  for (const action of [(ctx) => ctx.newMessages(), (ctx) => ctx.conversation("memory", "a")]) {
    const env = create((ctx) => {
      ctx.place.attempt.lease.job.features = [];
      return action(ctx);
    });
    await assert.rejects(env.conversation("chat", "a").ask("hi"), /state machine version 14/);
  }
});

test("all customers reach a shared conversation, which gets the message's files", async () => {
  const env = create((ctx) => ctx.conversation("memory", "all", { shared: true }).ask("note", { files: ctx.files }));
  assert.equal(await env.conversation("chat", "a", { customer: "42" }).ask("hi"), "1 of null");
  assert.equal(await env.conversation("chat", "b", { customer: "7" }).ask("hi", { files: [new Blob(["bag"])] }), "bag");
});

test("a customer is inherited, stays, and is erased", async () => {
  const env = create(async (ctx) => {
    ctx.history.append(ctx.message);
    return (await ctx.join([await ctx.spawn("who")]))[0].data;
  });
  const [chat, other] = [env.conversation("chat", "a", { customer: "42" }), env.conversation("chat", "b")];
  assert.deepEqual([await chat.ask("one"), await other.ask("one")], ["42", null]);
  assert.equal(await env.conversation("chat", "a").ask("two"), "42");
  await assert.rejects(env.conversation("chat", "a", { customer: "7" }).send("three"), { code: "wrong_state" });
  const run = await env.submit("who", {}, { customer: "42", files: [new Blob(["bag"])] });
  assert.equal(await run.result(), "42");
  const { status, conversations, tasks } = await env.eraseCustomer("42");
  assert.deepEqual([status, conversations, tasks], ["finished", 1, 5]);
  assert.deepEqual([await chat.history(), await other.history()], [[], ["one"]]);
  assert.equal(await chat.get(), null);
  await assert.rejects(env.download(run.files[0]), { code: "not_found" });
});

test("a failed turn is retried once, after its state has been repaired", async () => {
  const chat = create((ctx) => {
    if (!ctx.state.isRepaired) throw new NonRetryableError("the state is broken");
    return [ctx.message, ctx.messageContext, ctx.sender, ctx.unfinishedTurns.map(({ taskId }) => taskId)];
  }).conversation("chat", "a");
  const failed = await chat.send("hi", { context: { page: "/cart" }, user: "ann" });
  const { status, revision } = await chat.get();
  assert.equal(status, "failed");
  for (const invalid of [{ state: [1] }, { state: "x" }, { state: null }, { history: "abc" }, { history: null }]) {
    await assert.rejects(chat.set(revision, invalid), { status: 422 }, JSON.stringify(invalid));
  }
  await chat.set(revision, { state: { isRepaired: true }, history: ["summary"] });
  await assert.rejects(chat.set(revision, { state: {} }), { code: "wrong_state" });
  const retried = await chat.retry();
  assert.deepEqual(await retried.result(), ["hi", { page: "/cart" }, "ann", [failed.id]]);
  assert.equal((await chat.retry(failed.id)).id, retried.id);
  await assert.rejects(chat.retry(), { code: "wrong_state" });
  assert.deepEqual([await chat.history(), (await chat.get()).status], [["summary"], "idle"]);
});

test("an invalid customer is refused before any request", async () => {
  const client = new Client({ url: "http://127.0.0.1:9", token: "key", retrySeconds: 0 });
  for (const target of [client, create(steered)]) {
    for (const customer of ["", "é".repeat(129), "a\nb", ".", "..", 42]) {
      for (const call of [
        () => target.submit("who", {}, { customer }),
        () => target.conversation("chat", "a", { customer }),
        () => target.upload(Buffer.from("a"), { name: "a.txt", customer }),
        () => target.createFile(Buffer.from("a"), { name: "a.txt", customer }),
        () => target.eraseCustomer(customer),
      ]) {
        await assert.rejects(async () => call(), /^TypeError: a customer must be/);
      }
    }
  }
});

test("a taken message that passes its deadline is not retried", async () => {
  const env = create(steered);
  const chat = env.conversation("chat", "a");
  const turn = await chat.send("work");
  const message = await chat.send("more", { ifBusy: "steer", deadlineSeconds: 30, onDeadline: "cancel" });
  await turn.send("go", "on");
  await env.advance(60);
  await turn.send("go", "end");
  assert.deepEqual([await turn.result(), message.status], [["work", "more"], "cancelled"]);
  await assert.rejects(chat.retry(), /handled twice/);
});

test("a turn with an unknown outcome is not retried", async () => {
  const env = create((ctx) => ctx.step("mail", () => "sent", { once: true }), { loseOutcomes: ["mail"] });
  await env.conversation("chat", "a").send("hi");
  await assert.rejects(env.conversation("chat", "a").retry(), /outcome is unknown/);
});

test("an uncaught rejection has its own reason", async () => {
  const turn = await create((ctx) => ctx.step("pay", () => ctx.approval("refund")))
    .conversation("chat", "a")
    .send("hi");
  await turn.reject();
  assert.equal((await turn.result().catch((error) => error.task)).document.error_details.reason, "rejected");
});

test("streamReply emits reasoning and sources only on request", async () => {
  async function* fullStream(): AsyncGenerator<{ type: string; [field: string]: unknown }> {
    yield { type: "reasoning-delta", text: "Let me see." };
    yield { type: "source", sourceType: "document", title: "A PDF" };
    yield { type: "source", sourceType: "url", url: "https://example.com/", title: "Returns" };
    yield { type: "text-delta", text: "30 days." };
    yield { type: "finish", finishReason: "stop" };
  }
  const env = create((ctx) => streamReply(ctx, "reply", () => ({ fullStream: fullStream() }), ctx.message));
  const chat = env.conversation("chat", "a");
  assert.deepEqual((await chat.send({})).emitted, ["30 days."]);
  assert.deepEqual((await chat.send({ reasoning: true, sources: true })).emitted, [
    { type: "amas.reasoning", text: "Let me see." },
    { type: "amas.source", url: "https://example.com/", title: "Returns" },
    "30 days.",
  ]);
});

test("reasoning of any length fits into items", async () => {
  const text = "é😀".repeat(40_000);
  const env = create((ctx) => ctx.step("think", () => ctx.emitReasoning(text)));
  const { emitted } = await env.conversation("chat", "a").send("hi");
  assert.ok(emitted.map((item) => item.text).join("") === text);
});
