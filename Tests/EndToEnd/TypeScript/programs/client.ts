/** The client against `amas dev`. test_client.py runs it. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import net from "node:net";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, TaskFailed, Transcript } from "amas";
import { Environment } from "amas/testing";
import { worker } from "./agents.ts";

const configuration = process.env.XDG_CONFIG_HOME;
const dev = JSON.parse(readFileSync(`${configuration}/amas/dev.json`, "utf8"));
const token = readFileSync(dev.keyFile, "utf8");
const client = new Client();

/** Another endpoint of the node. It breaks a connection in place of the first response that has this text. */
async function breakingAt(t: TestContext, text: string): Promise<Client> {
  const relay = net.createServer((near) => {
    const far = net.connect(Number(new URL(dev.url).port), "127.0.0.1");
    near.pipe(far).on("data", (piece) => {
      if (!piece.includes(text)) return void near.write(piece);
      relay.close();
      near.destroy();
      far.destroy();
    });
  });
  await once(relay.listen(0, "127.0.0.1").unref(), "listening");
  t.after(() => assert.ok(!relay.listening, "the relay has not failed"));
  return new Client({ url: [`http://127.0.0.1:${(relay.address() as net.AddressInfo).port}`, dev.url], token });
}

async function suspended(id: string): Promise<void> {
  for await (const _ of client.stream(id)) break;
  while ((await client.get(id)).status !== "pending") await sleep(20);
}

async function sendAddress(id: string): Promise<void> {
  await client.send(id, "address", "Elm Street");
  for await (const { event } of client.events(id)) if (event.includes("approval")) break;
}

async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

test("the key of amas dev goes only to its URL, and only while it holds its lock", async (t) => {
  await new Client({ url: `${dev.url}/` }).run("echo");
  assert.throws(() => new Client({ url: [dev.url, `${dev.url}/other`] }), /no API key/);
  const stale = mkdtempSync(`${configuration}/stale`);
  mkdirSync(`${stale}/amas`);
  writeFileSync(`${stale}/amas/dev.json`, JSON.stringify(dev));
  process.env.XDG_CONFIG_HOME = stale;
  t.after(() => Object.assign(process.env, { XDG_CONFIG_HOME: configuration }));
  assert.throws(() => new Client(), /no endpoint/);
  assert.throws(() => new Client({ url: dev.url }), /no API key/);
});

test("run returns small and large values", async () => {
  const parameters = { orderId: 2n ** 60n, note: "é" };
  const options = { idempotencyKey: randomUUID(), maxAttempts: 1, timeout: 60 };
  const task = await client.run("echo", parameters, options);
  assert.deepEqual([task.data, await client.data(task.id)], [parameters, parameters]);
  assert.equal((await new Client({ minimal: true }).run("echo", parameters, options)).id, task.id);
  const large = await client.run("echo", { length: 800_000 });
  assert.ok(large.document.result.data_file);
  assert.ok(large.data === "é ".repeat(400_000));
});

test("a failed task throws, and can be resumed", async () => {
  const failure = await client.run("echo", { fails: true }).catch((error) => error);
  assert.ok(failure instanceof TaskFailed);
  assert.match(failure.message, /failed: .*out of stock/);
  await client.resume(failure.task.id, { dropMessages: [] });
  assert.equal((await client.wait(failure.task.id)).status, "completed");
});

test("the node's refusals are errors with a status", async () => {
  await assert.rejects(client.get("task/none"), { code: "not_found" });
  await assert.rejects(client.submit("echo", {}, { colour: 1 }), /422.*colour/);
  await assert.rejects(new Client({ token: "wrong" }).submit("echo"), { name: "AccessDenied" });
  await assert.rejects(client.submit("echo", { text: "a".repeat(40 << 20) }), { status: 413 });
});

test("a timeout and a signal end only the wait", async () => {
  const { id } = await client.submit("order");
  await assert.rejects(client.wait(id, { timeout: 0.1 }), { name: "TimeoutError" });
  await assert.rejects(client.wait(id, { signal: AbortSignal.timeout(50) }), { name: "TimeoutError" });
  await assert.rejects(client.stream(id, { signal: AbortSignal.timeout(50) }).text(), { name: "TimeoutError" });
  await client.cancel(id, { reason: "too slow" });
  assert.equal((await client.wait(id)).status, "cancelled");
});

test("a stream, the events and a decision survive the failure of their endpoint", async (t) => {
  const { id } = await client.submit("order");
  const items = collect((await breakingAt(t, '"sent"')).stream(id));
  const events = collect((await breakingAt(t, "task_completed")).events(id));
  await sendAddress(id);
  await (await breakingAt(t, "HTTP")).approve(id, { reason: "fine" });
  const transcript = new Transcript();
  for (const item of await items) transcript.add(item);
  assert.equal(transcript.text, "quoted, sent");
  assert.deepEqual(await client.stream(id, { offset: 1 }).values(), ["sent"]);
  assert.deepEqual(await events, await collect(client.events(id)));
  assert.equal((await client.get(id)).data.reason, "fine");
  const [call] = await client.journal(id, { kinds: ["model_call"] });
  assert.match(JSON.stringify(call.prompt), /Say/);
});

test("an export replays in a test, with its model responses", async () => {
  const { id } = await client.submit("order");
  await suspended(id);
  assert.equal((await client.move(id, "1", { dryRun: true })).moved, false);
  const file = `${configuration}/${id}.json`;
  writeFileSync(file, JSON.stringify(await client.export(id)));
  const env = new Environment(worker, { approveAll: true });
  const run = await env.replay(file);
  assert.equal(run.status, "replayed");
  await run.resume();
  await run.send("address", "Oak Lane");
  assert.match((await run.result()).advice, /\[DONE]/);
  env.add("order", () => {
    throw new Error("a new bug");
  });
  await assert.rejects(env.replay(await client.export(id)), { name: "ReplayError", message: /a new bug/ });
  await sendAddress(id);
  await client.reject(id, { reason: "too far" });
  assert.match((await client.wait(id)).error ?? "", /too far/);
});

test("a conversation gets a message once, also if the response is lost", async (t) => {
  const chat = client.conversation("chat", `a/b é?${randomUUID()}`);
  assert.deepEqual([await chat.state(), await chat.history()], [{}, []]);
  await (await breakingAt(t, "HTTP")).conversation("chat", chat.key).send("one");
  assert.equal(await chat.ask("two", { ifBusy: "queue" }), "re: two");
  assert.deepEqual([await chat.history(), await chat.history(1), await chat.history(0)], [["one", "two"], ["two"], []]);
  assert.deepEqual(await chat.state(), { last: "two" });
  const holder = new Client({ token: await chat.token({ budgetUsd: 0.1 }) }).conversation("chat", chat.key);
  assert.equal(await holder.ask("three"), "re: three");
  await chat.revokeTokens();
  await assert.rejects(holder.send("four"), { status: 401 });
  await chat.acceptLoss();
  await chat.delete();
  assert.deepEqual(await chat.history(), []);
});

test("files and bytes are uploaded", async () => {
  assert.match(await client.upload(process.argv[1]), /^upload:\w/);
  assert.match(await client.upload(new Uint8Array(9), { name: "a b.bin" }), /^upload:\w/);
  await assert.rejects(client.upload(new Uint8Array(9)), /needs a name/);
  await assert.rejects(client.upload(`${configuration}/none`), { code: "ENOENT" });
});

test("a customer's work is listed and erased, and another's stays", async () => {
  const [customer, other] = [`a/b é+?${randomUUID()}`, randomUUID()];
  const chat = client.conversation("chat", randomUUID(), { customer });
  const kept = client.conversation("chat", randomUUID(), { customer: other });
  const files = [{ name: "bag.txt", data: Buffer.from("a bag") }];
  const holder = new Client({ token: await chat.token() }).conversation("chat", chat.key);
  await Promise.all([holder.ask("one"), kept.ask("one")]);
  const [copy] = await chat.ask("two", { files });
  const task = await client.run("echo", {}, { customer, files, tags: ["a", "b"] });
  const file = await client.createFile(Buffer.from("a note"), { name: "note.txt", customer });
  const target = await client.upload(Buffer.from("a,b"), { name: "sales.csv", customer });
  assert.equal((await chat.get()).customer, customer);
  assert.equal((await client.tasks({ customer })).length, 3);
  assert.equal((await client.tasks({ customer, limit: 2 })).length, 2);
  assert.deepEqual(
    (await client.tasks({ customer, tags: ["a", "b"], taskType: "echo" })).map(({ id }) => id),
    [task.id],
  );
  await assert.rejects(client.conversation("chat", chat.key, { customer: other }).send("three"), { status: 409 });

  const { status, conversations, tokens } = await client.eraseCustomer(customer, { timeout: 120 });
  assert.deepEqual([status, conversations, tokens], ["finished", 1, 1]);
  assert.deepEqual([await client.tasks({ customer }), await chat.turns(), await kept.history()], [[], [], ["one"]]);
  for (const each of [copy, file, task.files[0]]) await assert.rejects(client.download(each), { status: 404 });
  await assert.rejects(client.submit("echo", {}, { files: [target] }), { status: 422 });
  await assert.rejects(holder.send("four"), { status: 401 });
});

test("ask returns the result of the turn that has taken its message", async () => {
  const chat = client.conversation("chat", randomUUID());
  const holder = new Client({ token: await chat.token({ steer: true }) }).conversation("chat", chat.key);
  const { id } = await holder.send("listen");
  await suspended(id);
  const replies = [];
  for (const sender of [holder, new Client({ minimal: true }).conversation("chat", chat.key)]) {
    const options = { ifBusy: "steer", public: sender === holder ? undefined : true } as const;
    replies.push(sender.ask(replies.length, options));
    while ((await chat.turns()).length <= replies.length) await sleep(20);
  }
  await client.send(id, "go");
  assert.deepEqual(await Promise.all(replies), [
    [0, 1],
    [0, 1],
  ]);
  const tasks = await Promise.all((await chat.turns()).map((turn) => client.get(turn.task_id)));
  assert.deepEqual(
    tasks.map(({ takenBy }) => takenBy),
    [id, id, null],
  );
});

test("an exported turn replays what it has got from another conversation", async () => {
  const customer = randomUUID();
  const { id } = await client.conversation("chat", randomUUID(), { customer }).send("consult", { context: "page" });
  await suspended(id);
  const env = new Environment(worker);
  const run = await env.replay(await client.export(id));
  await run.resume();
  await run.send("go");
  assert.deepEqual(await run.result(), [customer, "page", ["re: one", "re: two"], { last: "two" }, []]);
  assert.deepEqual(await env.conversation("chat", `memory of ${customer}`).turns(), []);
  await client.send(id, "go");
  assert.deepEqual((await client.wait(id)).data, await run.result());
});

test("a failed turn is retried once, also if the response is lost, and the state is set", async (t) => {
  const chat = client.conversation("chat", randomUUID());
  assert.equal(await chat.get(), null);
  await assert.rejects(chat.ask("flaky"), TaskFailed);
  const { id } = await (await breakingAt(t, "HTTP/1.1 201")).conversation("chat", chat.key).retry();
  assert.equal((await client.wait(id)).data, "re: flaky");
  assert.equal((await chat.turns()).length, 2);
  const { revision } = await chat.get();
  const change = { state: { lastOrder: 2n ** 60n }, history: [{ someField: 1 }] };
  for (const invalid of [{ state: [1] }, { state: "x" }, { state: null }, { history: "abc" }, { history: null }]) {
    await assert.rejects(chat.set(revision, invalid), { status: 422 }, JSON.stringify(invalid));
  }
  await chat.set(revision, change);
  assert.deepEqual({ state: await chat.state(), history: await chat.history() }, change);
  await assert.rejects(chat.set(revision, { state: {} }), { status: 409 });
});
