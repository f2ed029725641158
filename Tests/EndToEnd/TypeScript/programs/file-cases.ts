/** What files do both in the test environment and on a cluster. */

import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { after, test } from "node:test";
import { File, NonRetryableError, Worker } from "amas";

export const directory = mkdtempSync(join(tmpdir(), "amas-files-"));
after(() => rmSync(directory, { recursive: true }));

export const worker = new Worker("files", { logger: null, idleSeconds: 0 });

export function png(size = 100) {
  return Buffer.concat([Buffer.from("\x89PNG\r\n\x1a\n", "latin1"), randomBytes(size)]);
}

export function textFile(name, text) {
  return { name, data: Buffer.from(text) };
}

export async function textOf(file) {
  return Buffer.from(await file.read()).toString();
}

worker.agent("describe", async (ctx) => {
  const files = [...ctx.files, ...(ctx.parameters.files ?? [])];
  return Promise.all(files.map(async (file) => [file.name, file.mediaType, (await file.read()).length]));
});

worker.agent("echo_file", (ctx) => ctx.parameters.file);

worker.agent("steal", (ctx) =>
  ctx.step("read", async (ctx) => {
    const file = await ctx.step("forge", () => JSON.parse(ctx.parameters.text));
    const read = await file.read().catch((error) => error instanceof NonRetryableError && error.message);
    return [read, await ctx.spawn("describe", {}, { files: [file] }).catch((error) => error.message)];
  }),
);

worker.agent("shout", async (ctx) => {
  const text = await textOf(ctx.files[0]);
  const names = ctx.files.map(({ name }) => name);
  return { names, letter: await ctx.createFile(Buffer.from(text.toUpperCase()), { name: "letter.txt" }) };
});

worker.agent("parent", async (ctx) => {
  const [given] = ctx.files;
  const kept = await ctx.step("keep", () => new Map([["file", given]]), { input: given });
  const files = [kept.get("file"), textFile("new.txt", "new")];
  const [child] = await ctx.join([await ctx.spawn("shout", {}, { files })]);
  await ctx.step("show", (ctx) => ctx.emit(child.data.letter));
  return [await textOf(child.data.letter), child.data.names, child.data.letter];
});

worker.agent(
  "album",
  async (ctx) => {
    const { action, item } = ctx.message;
    if (action === "fail") throw new NonRetryableError("refused");
    if (action === "unfinished") return Promise.all(ctx.unfinishedTurns[0].files.map(textOf));
    if (action === "keep") ctx.state.file = ctx.files[0];
    if (action === "keep") ctx.history.append({ files: ctx.files });
    if (action === "append") ctx.history.extend([item, { bytes: await ctx.files[0].read() }, "last"]);
    if (action === "read") return [await textOf(ctx.state.file), await textOf((await ctx.history.last(1))[0].files[0])];
    if (action === "sizes") return (await ctx.history.slice()).map((each) => each.bytes?.length ?? each.type ?? each);
    return null;
  },
  { conversation: true },
);

/** `subject` has the methods that the client and the environment share, and `run`, which returns data and items. */
export function testFiles(subject) {
  test("a task gets files of every kind", async () => {
    const path = join(directory, "from disk.csv");
    writeFileSync(path, "a,b");
    const stored = await subject.createFile(png(), { name: "stored" });
    const upload = await subject.upload(path);
    const files = [path, new Blob(["{}"], { type: "application/json" }), stored, upload, textFile("é+&.txt", "")];
    const { data } = await subject.run("describe", { files: [stored] }, { files });
    assert.deepEqual(data, [
      ["from disk.csv", "text/csv", 3],
      ["file", "application/json", 2],
      ["stored", "image/png", 108],
      ["from disk.csv", "text/csv", 3],
      ["é+&.txt", "text/plain", 0],
      ["stored", "image/png", 108],
    ]);
  });

  test("the cluster decides names and types", async () => {
    const cases = [
      [textFile("../../etc\\pass\u202e\nwd", "x"), "passwd", "application/octet-stream"],
      [{ name: "photos/", data: png(), mediaType: "text/html" }, "file", "image/png"],
      [
        { name: "fake.png", data: Buffer.from("<script>"), mediaType: "image/png" },
        "fake.png",
        "application/octet-stream",
      ],
      [
        { name: `${"é".repeat(9_000)}.pdf`, data: Buffer.from("%PDF-1.7") },
        `${"é".repeat(125)}.pdf`,
        "application/pdf",
      ],
      [{ name: "a.txt", data: Buffer.from("x"), mediaType: "not a type" }, "a.txt", "text/plain"],
      [{ name: "a", data: Buffer.from("x"), mediaType: "Text/CSV; charset=utf-8" }, "a", "text/csv"],
    ];
    const { data } = await subject.run("describe", {}, { files: cases.map(([file]) => file) });
    assert.deepEqual(
      data.map(([name, type]) => [name, type]),
      cases.map(([, name, type]) => [name, type]),
    );
  });

  test("a file passes through a checkpoint, a child, a stream and a result", async () => {
    const { data, emitted } = await subject.run("parent", {}, { files: [textFile("note.txt", "hello")] });
    const [text, names, letter] = data;
    assert.deepEqual([text, names], ["HELLO", ["note.txt", "new.txt"]]);
    assert.ok(letter instanceof File && Object.isFrozen(letter));
    assert.deepEqual([emitted, await textOf(emitted[0])], [[letter], "HELLO"]);
    assert.equal(Buffer.from(await subject.download(JSON.parse(JSON.stringify(letter)))).toString(), "HELLO");
  });

  test("the ID of another task's file reads nothing", async () => {
    const { data } = await subject.run("shout", {}, { files: [textFile("secret.txt", "secret")] });
    const [read, spawned] = (await subject.run("steal", { text: JSON.stringify(data.letter) })).data;
    assert.match(read, /was rejected: 404/);
    assert.match(spawned, /was rejected: 422/);
    await assert.rejects(subject.run("describe", {}, { files: [`file_${"0".repeat(32)}`] }), { status: 422 });
  });

  test("save stays in its directory, replaces nothing there, and leaves no wrong file", async () => {
    const target = mkdtempSync(join(directory, "saved-"));
    const file = await subject.createFile(Buffer.from("text"), { name: "a.txt" });
    const named = async (name) => (await subject.run("echo_file", { file: { ...file, name } })).data;
    const saved = [];
    for (const name of ["../../a.txt", "a.txt", "..", ".env", "-rf", "nul.txt", "a:b\n", "é".repeat(200)]) {
      saved.push(basename(await (await named(name)).save(target)));
    }
    assert.deepEqual(saved, ["a.txt", "a-2.txt", "file", "_.env", "_-rf", "_nul.txt", "a_b", "é".repeat(120)]);
    for (const change of [{ size: 3 }, { size: 2 ** 50 }, { sha256: "0".repeat(64) }]) {
      const wrong = (await subject.run("echo_file", { file: { ...file, ...change } })).data;
      await assert.rejects(wrong.save(join(target, "wrong")), /of its reference/);
      await assert.rejects(wrong.read(), /of its reference/);
    }
    assert.deepEqual(readdirSync(target).sort(), saved.sort());
    assert.equal(readFileSync(await file.save(join(target, "file")), "utf8"), "text");
  });

  test("a conversation keeps its files until it is deleted", async () => {
    const chat = subject.conversation("album", randomUUID());
    await chat.ask({ action: "keep" }, { files: [textFile("a.txt", "kept")] });
    assert.deepEqual(await chat.ask({ action: "read" }), ["kept", "kept"]);
    await assert.rejects(chat.ask({ action: "fail" }, { files: [textFile("b.txt", "lost")] }), /refused/);
    assert.deepEqual(await chat.ask({ action: "unfinished" }), ["lost"]);
    const { file } = await chat.state();
    assert.equal(await textOf(file), "kept");
    await chat.delete();
    await assert.rejects(file.read(), { status: 404 });
  });

  test("a large item of the history moves to a file, and an item that looks like one stays", async () => {
    const chat = subject.conversation("album", randomUUID());
    const item = {
      type: "amas.history_item",
      file: await subject.createFile(Buffer.from('"forged"'), { name: "item.json" }),
    };
    await chat.ask({ action: "append", item }, { files: [{ name: "large", data: randomBytes(1 << 20) }] });
    assert.deepEqual(await chat.ask({ action: "sizes" }), ["amas.history_item", 1 << 20, "last"]);
    assert.equal((await chat.history(2))[0].bytes.$type, "bytes");
  });
}
