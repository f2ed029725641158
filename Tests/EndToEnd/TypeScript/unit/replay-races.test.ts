import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { assertFails, crash, Declined, failing, resultOf, retry, start } from "./replay-support.ts";

for (const interrupt of [false, true]) {
  test(`each wait can win ctx.race, and the losers give up, with interrupt ${interrupt}`, async () => {
    const agent = async (ctx) => {
      const { key, value } = await ctx.race("first", {
        note: (ctx) => ctx.receive("note"),
        go: async (ctx) => (await ctx.approval("go")).reason,
        late: (ctx) => ctx.delay(60),
      });
      return [key, value ?? null, (await ctx.receive("note", { timeout: 3_600 })) ?? null];
    };
    const submit = async () => (await start(agent, { interrupt, explicit: true })).run;
    const [message, approved, silent] = [await submit(), await submit(), await submit()];
    await message.send("note", 1);
    assert.deepEqual(message.approvals, []);
    await approved.approve({ reason: "fine" });
    for (const run of [message, approved]) await run.send("note", 2);
    assert.deepEqual(await message.result(), ["note", 1, 2]);
    assert.deepEqual(await approved.result(), ["go", "fine", 2]);
    assert.deepEqual(await silent.result(), ["late", null, null]);
  });
}

test("a loser's signal aborts, it makes no further call, and a replay runs no contestant", async () => {
  const [winner, effect] = [failing(0), failing(0)];
  const slow = async (ctx) => {
    await sleep(60_000, null, { signal: ctx.signal }).catch(() => {});
    await ctx.step("effect", effect);
  };
  const agent = async (ctx) => (await ctx.race("first", { slow, winner })).key;
  assert.equal(await resultOf(agent, { interrupt: "end" }), "winner");
  assert.deepEqual([winner.calls, effect.calls], [1, 0]);
});

test("a stored checkpoint does not win the Promise.race that it has lost against a timer", async () => {
  const agent = async (ctx) => {
    const draft = ctx.step("draft", () => sleep(150, "draft"));
    const text = await Promise.race([draft, sleep(20, "fallback")]);
    const saved = await ctx.step("save", () => text);
    await draft;
    return [saved, text];
  };
  assert.deepEqual(await resultOf(agent, { interrupt: "end" }), ["fallback", "fallback"]);
});

test("the callbacks of web streams are no parallel chains", async () => {
  const agent = async (ctx) => {
    const values = [];
    const transform = async (value, output) => output.enqueue(await ctx.step("double", () => 2 * value));
    const write = async (value) => void values.push(await ctx.step("add", () => value + 1));
    await new Response(Uint8Array.of(1, 2, 3)).body
      .pipeThrough(new TransformStream({ transform: (bytes, output) => bytes.map((byte) => output.enqueue(byte)) }))
      .pipeThrough(new TransformStream({ transform }))
      .pipeTo(new WritableStream({ write }));
    return values;
  };
  assert.deepEqual(await resultOf(agent, { interrupt: "end" }), [3, 5, 7]);
});

test("a call from the callback of a finished checkpoint fails", () =>
  assertFails(async (ctx) => {
    let later = null;
    await ctx.step("subscribe", (ctx) => {
      later = () => ctx.step("handle", () => 0);
    });
    return later();
  }, /finished checkpoint "subscribe"/));

test("neither a retry around it nor the next attempt calls a function with once again", async () => {
  const mail = failing(1);
  await assertFails((ctx) => ctx.step("outer", (ctx) => ctx.step("mail", mail, { once: true }), { retry }), /declined/);
  assert.equal(mail.calls, 1);
  assert.equal(await resultOf((ctx) => ctx.step("mail", failing(2), { once: true, retry })), 3);
});

test("the checkpoint around an unknown outcome gets the settled value", async () => {
  const agent = (ctx) => ctx.step("outer", (ctx) => ctx.step("mail", () => "sent", { once: true }));
  const { run } = await start(agent, { loseOutcomes: ["outer/mail"] });
  assert.equal(run.status, "failed");
  await run.settle("outer/mail", { happened: true, value: "settled" });
  assert.equal(await run.result(), "settled");
});

const inferred = {
  "Give each call a key": async (ctx) => [await ctx.step("page", () => 1), await ctx.step("page", () => 2)],
  "Use ctx.race": async (ctx) => {
    await Promise.race([ctx.receive("note"), ctx.step("quick", () => 1)]);
    await ctx.step("next", () => 2);
  },
};
for (const [remedy, agent] of Object.entries(inferred)) {
  test(`explicit says: ${remedy}`, () => assert.rejects(resultOf(agent, { explicit: true }), new RegExp(remedy)));
}

test("an error keeps the marks by which a library recognises it", async () => {
  const mark = Symbol.for("library.error");
  class LibraryError extends Declined {
    #code = 7;
    [mark] = true;
    get code() {
      return this.#code;
    }
  }
  const agent = (ctx) =>
    ctx.step("call", () => Promise.reject(new LibraryError())).catch((error) => [error[mark], error.code]);
  assert.deepEqual(await resultOf(agent, { interrupt: true }), [true, 7]);
});

test("an array's subclass with a field fails the step", () => {
  class Rows extends Array {
    count = 1;
  }
  return assertFails((ctx) => ctx.step("read", () => new Rows()), /instance of Rows/);
});

test("an error keeps its headers, and refuses to hide a text that was too large", async () => {
  const fields = { headers: new Headers({ "retry-after": "3", authorization: "key" }), body: "x".repeat(40_000) };
  const agent = async (ctx) => {
    const error = await ctx.step("call", () => Promise.reject(Object.assign(new Error(), fields))).catch((e) => e);
    assert.throws(() => error.body, /body .* too large/);
    return [error.headers.get("retry-after"), error.headers.get("authorization")];
  };
  assert.deepEqual(await resultOf(agent, { interrupt: true }), ["3", "[redacted]"]);
});

test("a loop that swallows a cancellation has no further effect", async () => {
  const pay = failing(0);
  const loop = async (ctx) => {
    for (let round = 0; round < 4; round++) {
      await ctx.step("pay", (ctx) => (round === 0 ? ctx.receive("never") : pay())).catch(() => {});
    }
  };
  const { run } = await start(loop, {}, { cancelGraceSeconds: 60 });
  await run.cancel();
  assert.equal(pay.calls, 0);
});

test("a wait may be given up in any microtask after the end of a replay", async () => {
  for (let microtasks = 0; microtasks < 16; microtasks++) {
    const agent = async (ctx) => {
      await Promise.race([ctx.receive("never"), ctx.step("first", () => sleep(3))]);
      if (ctx.attempt === 1) await crash(ctx);
      for (let count = 0; count < microtasks; count++) await null;
      return Promise.all([ctx.step("second", () => 2), ctx.step("third", () => 3)]);
    };
    assert.deepEqual(await resultOf(agent), [2, 3]);
  }
});
