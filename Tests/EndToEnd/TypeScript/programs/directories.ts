/** What only a real node shows of directories. test_client.py runs it. */

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, Worker } from "amas";
import { Environment } from "amas/testing";

const root = fs.mkdtempSync(`${tmpdir()}/amas-root-`);
process.env.AMAS_DIRECTORY_ROOT = root;
const client = new Client();
const worker = new Worker("directories", { logger: null, idleSeconds: 0 });
const seen = [];

function digestOf(ctx) {
  return createHash("sha256")
    .update(fs.readFileSync(`${ctx.directory}/large`))
    .digest("hex");
}

async function large(ctx) {
  const written = await ctx.step("write", () => {
    fs.writeFileSync(`${ctx.directory}/large`, randomBytes(5 << 20));
    return digestOf(ctx);
  });
  await ctx.approval("go");
  return written === (await ctx.step("read", digestOf, { readOnly: true }));
}

async function recorded(ctx) {
  for (const text of "ab") {
    await ctx.step("write", () => fs.appendFileSync(`${ctx.directory}/log`, text), { input: text });
    const read = () => void seen.push([fs.readFileSync(`${ctx.directory}/log`, "utf8"), ctx.directory]);
    await ctx.step("read", read, { readOnly: true, input: ctx.prompt });
  }
}

worker.agent("large", large, { directory: true });
worker.agent("recorded", recorded, { directory: true, recordDays: 1, prompt: "old" });
const running = worker.run();
after(async () => {
  worker.stop();
  await running;
  assert.deepEqual(fs.readdirSync(root), []);
  fs.rmdirSync(root);
});

async function submit(agent) {
  for (;;) {
    const task = await client.submit(agent).catch(() => sleep(50));
    if (task) return task;
  }
}

test("a pack is streamed in both directions, and the export replays without it", async () => {
  const { id } = await submit("large");
  while ((await client.get(id)).status !== "waiting_approval") await sleep(20);
  assert.equal((await new Environment(worker).replay(await client.export(id))).status, "replayed");
  await client.approve(id);
  assert.equal((await client.wait(id)).data, true);
});

test("a backtest shows each reader its recorded files, in a scratch copy", async () => {
  const { id } = await client.wait((await submit("recorded")).id);
  await client.backtest("recorded", { taskIds: [id], budgetUsd: 1, prompt: "new" });
  assert.deepEqual(
    seen.map(([text]) => text),
    ["a", "ab", "a", "ab"],
  );
  assert.notEqual(seen[0][1], seen[2][1]);
});
