import assert from "node:assert/strict";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { durableTools, File, userMessage } from "amas";
import { Client } from "amas/client";
import { Environment } from "amas/testing";
import { directory, png, testFiles, textFile, textOf, worker } from "../programs/file-cases.ts";
import { assertFails, start } from "./replay-support.ts";

const env = new Environment(worker, { interrupt: true, explicit: true });

testFiles({
  createFile: (content, options) => env.createFile(content, options),
  upload: (path) => env.upload(path),
  download: (file) => env.download(file),
  conversation: (agent, key) => env.conversation(agent, key),
  async run(agent, parameters, options) {
    const run = await env.submit(agent, parameters, options);
    return { data: await run.result(), emitted: run.emitted };
  },
});

async function serve(t, handler) {
  const server = createServer(handler);
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}

function chatWith(agent, options = {}) {
  const definition = { conversation: true, replayModelCalls: true, ...options };
  return new Environment().add("chat", agent, definition).conversation("chat", "key");
}

test("a file is stored as its reference, and other objects stay data", async () => {
  const { run } = await start(async (ctx) => {
    const file = await ctx.createFile(Buffer.from("a"), { name: "a.txt" });
    const values = [file, structuredClone(file), { ...file, caption: "kept" }, { ...file, id: "file_1" }];
    return [file.url, ...(await ctx.step("copy", () => values)).map((value) => value instanceof File)];
  });
  const [url, ...areFiles] = await run.result();
  const [{ id, sha256 }] = run.checkpoints.copy;
  assert.deepEqual(areFiles, [true, true, false, false]);
  assert.equal(url, `data:text/plain;base64,${btoa(`amas-file://${id}`)}`);
  assert.equal(
    JSON.stringify(run.checkpoints.copy[0]),
    `{"type":"amas.file","id":"${id}","name":"a.txt","media_type":"text/plain","size":1,"sha256":"${sha256}"}`,
  );
});

test("a file is valid in an approval, a message and an error", async () => {
  const agent = async (ctx) => {
    const file = await ctx.createFile(Buffer.from("draft"), { name: "draft.txt" });
    await ctx.approval("send", { details: { file } });
    const error = await ctx.step("fail", () => Promise.reject(Object.assign(new Error(), { file }))).catch((e) => e);
    return [await textOf(error.file), await textOf(await ctx.receive("scan"))];
  };
  const { env, run } = await start(agent, { interrupt: true });
  assert.equal(await textOf(run.approval.details.file), "draft");
  await run.approve(run.approval);
  await run.send("scan", await env.createFile(Buffer.from("scan"), { name: "scan.txt" }));
  assert.deepEqual(await run.result(), ["draft", "scan"]);
});

test("a transfer beside a wait finishes, and does not keep the agent from its suspension", async () => {
  const agent = async (ctx) => {
    const reply = ctx.receive("reply");
    const text = await textOf(await ctx.createFile(Buffer.from("a"), { name: "a" }));
    return text + (await reply);
  };
  const { run } = await start(agent, { timeout: 5 });
  await run.send("reply", "b");
  assert.deepEqual([await run.result(), run.attempts], ["ab", 2]);
});

test("a replay does not read the path of a child's file again", async () => {
  const path = join(directory, "once.txt");
  writeFileSync(path, "once");
  const agent = async (ctx) => {
    await ctx.spawn("echo", {}, { files: [path] });
    rmSync(path, { force: true });
  };
  const { run } = await start(agent, { interrupt: "end" });
  assert.deepEqual([run.status, run.attempts, await textOf(run.children[0].files[0])], ["completed", 2, "once"]);
});

test("a child sends a file to its conversation", async () => {
  const files = [textFile("report.txt", "done")];
  const turn = async (ctx) => {
    if (ctx.message === "start") await ctx.spawn("job", {}, { detached: true });
    else ctx.state.report = await textOf(ctx.files[0]);
  };
  const env = new Environment().add("chat", turn, { conversation: true });
  const chat = env.add("job", (ctx) => ctx.sendToConversation("", { files })).conversation("chat", "key");
  await chat.ask("start");
  assert.deepEqual(await chat.state(), { report: "done" });
});

test("wrong arguments and an older cluster give clear errors", async () => {
  await assertFails((ctx) => ctx.createFile(png()), /needs a name/);
  await assertFails((ctx) => ctx.createFile(7, { name: "a" }), /must be bytes/);
  await assertFails((ctx) => ctx.spawn("echo", {}, { files: "a.txt" }), /must be a list/);
  await assertFails((ctx) => ctx.spawn("echo", {}, { files: [png()] }), /\{ name, data \}/);
  await assertFails((ctx) => ctx.spawn("echo", {}, { files: [{ name: "a", data: "a.txt" }] }), /with bytes/);
  await assertFails((ctx) => ctx.spawn("echo", {}, { files: Array(101).fill("a") }), /the limit is 100/);
  assert.throws(() => new File(["a"], "a.txt"), /not the web's File/);
  await assertFails((ctx) => {
    ctx.place.attempt.lease.job.features = [];
    return ctx.createFile(Buffer.from("a"), { name: "a" });
  }, /state machine version 14/);
});

test("the images and PDFs of the AI SDK's messages leave the history, once for each digest", async () => {
  const image = png(20_000);
  const base64 = image.toString("base64");
  const url = `data:image/png;base64,${base64}`;
  const result = (output) => ({ role: "tool", content: [{ type: "tool-result", output }] });
  const moved = [
    { type: "image", image: new Uint8Array(image) },
    { type: "image", image: url },
    { type: "file", data: base64, mediaType: "image" },
    { type: "file", data: { type: "url", url: new URL(url) }, mediaType: "image/png" },
  ];
  const unchanged = [
    { role: "user", content: [{ type: "image", image: png(16_000).toString("base64") }] },
    { role: "user", content: [{ type: "file", data: "A".repeat(40_000), mediaType: "image/png" }] },
    { role: "user", content: [{ type: "text", text: url }] },
    result({ type: "json", value: [{ type: "image", data: base64 }] }),
    { type: "image", image: url },
  ];
  const tool = result({ type: "content", value: [{ type: "file", data: { type: "data", data: image } }] });
  let items = [];
  const agent = async (ctx) => {
    items = await ctx.history.slice();
    ctx.history.replace([{ role: "user", content: moved }, tool, ...unchanged]);
  };
  const chat = chatWith(agent);
  await chat.ask("store");
  await chat.ask("read");
  const [bytes, dataUrl, bare, tagged] = items[0].content;
  const placeholder = Buffer.from(bytes.image);
  assert.match(placeholder.toString(), /^amas-file:\/\/file_/);
  assert.deepEqual([bytes.mediaType, bare.mediaType], ["image/png", "image/png"]);
  assert.equal(bare.data, placeholder.toString("base64"));
  assert.deepEqual([dataUrl.image, tagged.data.url.href], Array(2).fill(`data:image/png;base64,${bare.data}`));
  assert.deepEqual(items[1].content[0].output.value[0].data.data, placeholder);
  assert.deepEqual(items.slice(2), unchanged);

  // Another provider could not read a placeholder.
  const direct = chatWith(agent, { replayModelCalls: false });
  await direct.ask("store");
  await direct.ask("read");
  assert.deepEqual(items[0].content, moved);
});

test("only as many of the largest items move as the limit needs", async () => {
  const chat = chatWith((ctx) => {
    ctx.history.replace(ctx.message.map((bytes) => "a".repeat(bytes - 2)));
    return ctx.place.turn.change(false).then(({ append }) => append.map((item) => item.type === "amas.history_item"));
  });
  assert.deepEqual(await chat.ask([400 << 10, 368 << 10]), [false, false]);
  assert.deepEqual(await chat.ask([368 << 10, (400 << 10) + 1]), [false, true]);
  assert.deepEqual(await chat.ask([768 << 10, 1_000, 800 << 10]), [true, false, true]);
});

test("a model gets the files of a message and of a tool's result", async (t) => {
  const modelsUrl = await serve(t, async (request, response) => response.end(JSON.stringify(await json(request))));
  const image = png();
  const agent = async (ctx) => {
    const chart = await ctx.createFile(image, { name: "chart.png" });
    const archive = await ctx.createFile(Buffer.from("PK"), { name: "data.zip" });
    const { draw } = durableTools(ctx, { draw: { execute: () => ({ chart, archive }) } });
    const outputOf = (output) => draw.toModelOutput({ toolCallId: "1", input: {}, output });
    assert.deepEqual(["a", { a: 1 }, undefined].map(outputOf), [
      { type: "text", value: "a" },
      { type: "json", value: { a: 1 } },
      { type: "json", value: null },
    ]);
    // This is what `openai.chat` sends.
    const content = JSON.stringify(outputOf(await draw.execute({}, { toolCallId: "1" })).value);
    const body = JSON.stringify({ messages: [userMessage("", [chart, archive]), { role: "tool", content }] });
    return (await ctx.fetch(`${ctx.baseUrl}/chat/completions`, { method: "POST", body })).json();
  };
  const { run } = await start(agent, { modelsUrl, interrupt: true }, { replayModelCalls: true });
  const [user, { content }] = (await run.result()).messages;
  const data = image.toString("base64");
  assert.deepEqual(user.content, [
    { type: "file", data, mediaType: "image/png", filename: "chart.png" },
    { type: "text", text: '[The attached file "data.zip" (application/zip, 2 bytes) cannot be shown.]' },
  ]);
  assert.equal(JSON.parse(content[0].text).archive.name, "data.zip");
  assert.deepEqual(content.slice(1), [{ type: "image_url", image_url: { url: `data:image/png;base64,${data}` } }]);
});

test("a model gets XML and YAML files", () => {
  const file = { type: "amas.file", id: `file_${"0".repeat(32)}`, name: "a", size: 1, sha256: "" } as const;
  const types = ["application/xml", "application/yaml", "image/svg+xml"];
  const parts = types.map((media_type) => userMessage("", [{ ...file, media_type }]).content[0]?.type);
  assert.deepEqual(parts, ["file", "file", "text"]);
});

test("a broken download starts again", async (t) => {
  const file = await env.createFile(Buffer.from("abcdef"), { name: "a" });
  const responses = [
    (response) => response.writeHead(503).end(),
    (response) => response.writeHead(200, { "content-length": 6 }).write("abc", () => response.destroy()),
    (response) => response.end("abcdeX"),
    (response) => response.end("abcdef"),
  ];
  const url = await serve(t, (_, response) => responses.shift()(response));
  const client = new Client({ url, token: "key" });
  assert.equal(Buffer.from(await client.download(file)).toString(), "abcdef");
});

test("a client that may not read a moved item gets its reference", async (t) => {
  const item = { type: "amas.history_item", file: await env.createFile(Buffer.from("1"), { name: "item.json" }) };
  const url = await serve(t, (request, response) => {
    if (request.url.includes("/files/")) response.writeHead(403).end();
    else response.end(JSON.stringify({ items: [item, "b"], start: 0, length: 2 }));
  });
  assert.deepEqual(await new Client({ url, token: "key" }).conversation("chat", "key").history(), [item, "b"]);
});

test("only a request with files has that field, and time for copies", async (t) => {
  const url = await serve(t, async (request, response) => {
    response.end(JSON.stringify({ task_id: "task_1", sent: [request.headers.prefer, await json(request)] }));
  });
  const client = new Client({ url, token: "key" });
  const sent = async (files) => (await client.submit("echo", {}, { files })).document.sent;
  const body = { title: "echo", task_type: "echo", parameters: {} };
  assert.deepEqual(await sent([]), [null, body]);
  assert.deepEqual(await sent(["upload:1"]), ["wait=0", { ...body, files: ["upload:1"] }]);
});
