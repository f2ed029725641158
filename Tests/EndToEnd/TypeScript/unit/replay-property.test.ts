/** Generated agents with random timing must see, in every replay, what their earlier attempts saw. */

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Declined, start } from "./replay-support.ts";

const SEEDS = Number(process.env.TEST_SEEDS ?? (process.env.TEST_ALL === "yes" ? 500 : 40));
const LEAVES = ["value", "value", "error", "delay", "child", "approval", "timeout"];
const NODES = ["sequence", "sequence", "all", "race", "nested"];

function generator(seed) {
  let state = seed * 7_919;
  return (choices) => {
    state = (state * 48_271) % 2_147_483_647;
    return choices[(state >> 8) % choices.length];
  };
}

function generate(choose, id) {
  if (id.length > 3 || (id.length > 1 && choose([true, false, false]))) return { id, kind: choose(LEAVES) };
  return { id, kind: choose(NODES), children: [...choose(["ab", "abc"])].map((name) => generate(choose, id + name)) };
}

async function jitter() {
  if (Math.random() < 0.5) await sleep(Math.random() * 4);
}

/** `observe` gets what each node returns, and the idempotency key of each effect. */
async function evaluate(ctx, { id, kind, children }, observe) {
  const effect = async (ctx) => {
    observe(`key of ${id}`, ctx.idempotencyKey);
    observe(ctx.idempotencyKey, id);
    await jitter();
    if (kind === "error") throw new Declined(`${id} ${Math.random()}`);
    return `${id} ${Math.random()}`;
  };
  const inBranches = () => children.map((child) => ctx.branch(child.id, (ctx) => evaluate(ctx, child, observe)));
  const inSequence = async (ctx) => {
    const values = [];
    for (const child of children) values.push(await evaluate(ctx, child, observe));
    return values;
  };
  const actions = {
    value: () => ctx.step("call", effect),
    error: () => ctx.step("call", effect).catch((error) => error.message),
    delay: () => ctx.delay(0),
    timeout: () => ctx.receive("never", { timeout: 0.01 }),
    approval: () => ctx.approval("ask"),
    child: async () => (await ctx.join([await ctx.spawn("echo")]))[0].id,
    sequence: () => inSequence(ctx),
    nested: () => ctx.step("call", inSequence),
    all: () => Promise.all(inBranches()),
    race: () => Promise.race(inBranches()),
  };
  await jitter();
  const value = await actions[kind]();
  if (!ctx.cancelled) observe(id, JSON.stringify(value));
  return value;
}

describe("generated agents", { concurrency: 8 }, () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    test(`seed ${seed}`, async () => {
      const program = generate(generator(seed), "r");
      const seen = new Map();
      const observe = (name, value) => seen.set(name, (seen.get(name) ?? new Set()).add(value));
      const options = { interrupt: seed % 2 ? true : "end", version: seed % 3 ? "1" : undefined, approveAll: true };
      const { env, run } = await start((ctx) => evaluate(ctx, program, observe), options);
      await run.result();
      await env.close();
      assert.ok(run.attempts > 1);
      assert.deepEqual(
        [...seen].filter(([, values]) => values.size > 1),
        [],
      );
    });
  }
});
