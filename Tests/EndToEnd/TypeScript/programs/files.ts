/** Files against `amas dev`. test_client.py runs it. */

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "amas";
import { Client as FetchClient } from "amas/client";
import { Environment } from "amas/testing";
import { png, testFiles, textOf, worker } from "./file-cases.ts";

const client = new Client();
const BEYOND_THE_LIMIT = (100 << 20) + 1;

worker.agent("oversized", (ctx) => ctx.createFile(new Uint8Array(BEYOND_THE_LIMIT), { name: "large" }));
worker.agent("review", async (ctx) => {
  const draft = await ctx.createFile(Buffer.from("draft"), { name: "draft.txt" });
  await ctx.step("keep", () => draft, { input: draft });
  await ctx.approval("send", { details: { draft } });
  return textOf(await ctx.receive("scan"));
});

const running = worker.run();
after(() => Promise.all([worker.stop(), running]));
while (
  !(await client.submit("review").then(
    ({ id }) => client.cancel(id),
    () => sleep(50),
  ))
);

testFiles({
  createFile: (content, options) => client.createFile(content, options),
  upload: (path) => client.upload(path),
  download: (file) => client.download(file),
  conversation: (agent, key) => client.conversation(agent, key),
  async run(agent, parameters, options) {
    const { id, data } = await client.run(agent, parameters, options);
    return { data, emitted: await client.stream(id).values() };
  },
});

test("amas/client submits a photo once, and reads it back", async () => {
  const photo = png(3_000_000);
  const options = { files: [new File([photo], "bag.png")], idempotencyKey: crypto.randomUUID() };
  const task = await new FetchClient().run("describe", {}, options);
  assert.deepEqual(task.data, [["bag.png", "image/png", photo.length]]);
  assert.ok(photo.equals(await task.files[0].read()));
  assert.equal((await client.submit("describe", {}, options)).id, task.id);
});

test("a file beyond the limit fails at once", async () => {
  await assert.rejects(client.run("oversized"), /the file "large" was rejected: 413/);
  await assert.rejects(client.createFile(new Uint8Array(BEYOND_THE_LIMIT), { name: "large" }), { status: 413 });
});

test("an export creates the same file again, and a message brings its file along", async () => {
  const { id } = await client.submit("review");
  while ((await client.get(id)).status !== "waiting_approval") await sleep(20);
  assert.equal((await new Environment(worker).replay(await client.export(id))).status, "replayed");
  await client.approve(id);
  await client.send(id, "scan", await client.createFile(Buffer.from("scan"), { name: "scan.txt" }));
  assert.equal((await client.wait(id)).data, "scan");
});
