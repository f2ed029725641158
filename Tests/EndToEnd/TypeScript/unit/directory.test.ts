import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { NonRetryableError, RetryLater, Worker } from "amas";
import { Environment } from "amas/testing";
import { listing } from "./directory-support.ts";
import { crash, Declined, failing, retry, start } from "./replay-support.ts";

const readOnly = { readOnly: true };
const PACK_TYPE = "application/vnd.amas.directory";

function append(ctx, text, name = "log") {
  fs.appendFileSync(`${ctx.directory}/${name}`, text);
}

function write(ctx, text, name = "log") {
  return ctx.step(text, () => append(ctx, text, name));
}

function read(ctx, name = "log") {
  return fs.readFileSync(`${ctx.directory}/${name}`, "utf8");
}

function fail() {
  throw new Declined("declined");
}

async function runOf(agent, directory = true, options = {}) {
  return (await start(agent, options, { directory })).run;
}

async function textsOf(source) {
  return Object.fromEntries(Object.entries(await source.directory()).map(([name, bytes]) => [name, String(bytes)]));
}

async function filesOf(agent, options = {}) {
  const run = await runOf(agent, true, options);
  await run.result();
  return textsOf(run);
}

/** Runs `prepare`, and then `look` on an empty disk. */
async function restored(prepare, look = listing, directory = true) {
  const agent = async (ctx) => {
    await prepare(ctx);
    await ctx.delay(1);
    return ctx.step("look", () => look(ctx.directory), readOnly);
  };
  return (await runOf(agent, directory)).result();
}

async function snapshotsOf(ctx) {
  const { checkpoints } = await ctx.place.attempt.lease.read("checkpoints", {});
  return checkpoints.flatMap(({ directory }) => (directory ? [directory.packs] : []));
}

async function bytesOfPack(ctx, id) {
  return Buffer.from(await (await ctx.place.attempt.lease.download("file", { file_id: id })).arrayBuffer());
}

function temporaryDirectory(t) {
  const path = fs.mkdtempSync(`${tmpdir()}/amas-test-`);
  t.after(() => execFileSync("sh", ["-c", 'chmod -R u+rwx "$0" && rm -r "$0"', path]));
  return path;
}

/** Creates one of everything that a directory keeps. */
function furnish(directory) {
  const long = "long".repeat(50);
  fs.mkdirSync(`${directory}/empty`);
  fs.mkdirSync(`${directory}/locked/${long}`, { recursive: true });
  fs.writeFileSync(`${directory}/locked/${long}/${long}`, "deep", { mode: 0o400 });
  fs.chmodSync(`${directory}/locked`, 0o555);
  fs.writeFileSync(`${directory}/é\n`, "run", { mode: 0o755 });
  fs.writeFileSync(Buffer.concat([Buffer.from(`${directory}/`), Buffer.from([0x6e, 0xff])]), "raw");
  fs.symlinkSync(`../${long}`, `${directory}/link`);
}

describe("content", () => {
  test("a restore has names, modes, links and empty directories", async (t) => {
    const expected = temporaryDirectory(t);
    furnish(expected);
    assert.deepEqual(await restored((ctx) => ctx.step("furnish", () => furnish(ctx.directory))), listing(expected));
  });

  test("a restore has times, and no FIFO", async () => {
    const script = "mkdir d; touch -d @1000000000.25 d/file d; mkfifo fifo";
    const prepare = (ctx) => ctx.step("make", () => void execFileSync("sh", ["-c", script], { cwd: ctx.directory }));
    const look = (path) => [
      fs.readdirSync(path),
      ...["d", "d/file"].map((name) => fs.statSync(`${path}/${name}`).mtimeMs),
    ];
    assert.deepEqual(await restored(prepare, look), [["d"], 1_000_000_000_250, 1_000_000_000_250]);
  });

  test("tar unpacks a pack", async (t) => {
    const target = temporaryDirectory(t);
    const agent = async (ctx) => {
      await ctx.step("furnish", () => furnish(ctx.directory));
      const input = await bytesOfPack(ctx, (await snapshotsOf(ctx))[0][0]);
      execFileSync("tar", ["-xzpf", "-", "-C", target], { input, stdio: "pipe" });
      return ctx.step("look", () => listing(ctx.directory), readOnly);
    };
    assert.deepEqual(await (await runOf(agent)).result(), listing(`${target}/files`));
  });

  test("excluded paths are not stored", async () => {
    const names = ["a.log", "src/b.log", "build", "src/build", "src/x.tmp", "src/deep/x.tmp", "src/cache/file"];
    const prepare = (ctx) =>
      ctx.step("make", () => {
        for (const name of ["src/deep", "src/cache"]) fs.mkdirSync(`${ctx.directory}/${name}`, { recursive: true });
        for (const name of names) append(ctx, "", name);
      });
    const found = await restored(prepare, listing, { exclude: ["*.log", "/build", "src/?.tmp", "cache/"] });
    assert.deepEqual(Object.keys(found).sort(), ["src", "src/build", "src/deep", "src/deep/x.tmp"]);
  });

  test("a change that keeps the size and the time is stored", async () => {
    const agent = async (ctx) => {
      for (const text of "abcde") {
        await ctx.step(text, () => {
          fs.writeFileSync(`${ctx.directory}/file`, text);
          fs.utimesSync(`${ctx.directory}/file`, 1, 1);
        });
      }
      return (await snapshotsOf(ctx)).length;
    };
    const run = await runOf(agent);
    assert.deepEqual([await run.result(), await textsOf(run)], [5, { file: "e" }]);
  });

  test("a snapshot has at most 32 packs, and keeps its large first one", async () => {
    const agent = async (ctx) => {
      await ctx.step("base", () => append(ctx, randomBytes(100_000), "base"));
      for (let count = 0; count < 40; count++) {
        await ctx
          .step("rename", () => fs.renameSync(`${ctx.directory}/${count - 1}`, `${ctx.directory}/${count}`))
          .catch(() => write(ctx, "text", "0"));
      }
      await ctx.step("unchanged", () => {});
      return snapshotsOf(ctx);
    };
    const run = await runOf(agent);
    const snapshots = await run.result();
    assert.equal(snapshots.length, 41);
    assert.equal(Math.max(...snapshots.map(({ length }) => length)), 32);
    assert.equal(new Set(snapshots.map(([first]) => first)).size, 1);
    assert.deepEqual(Object.keys(await run.directory()).sort(), ["39", "base"]);
  });

  for (const [directory, pattern] of [
    [{ maxFiles: 2 }, /has 3 files; the limit is 2\. The largest paths are big \(2 files\), log/],
    [{ maxMegabytes: 1 }, /has 2\.1 MiB; the limit is 1\. The largest paths are big \(2 MiB\), log/],
  ]) {
    test(`${Object.keys(directory)} fails the step, and names the largest paths`, async () => {
      const fill = (ctx) => {
        fs.mkdirSync(`${ctx.directory}/big`);
        append(ctx, Buffer.alloc(2 << 20), "big/file");
        append(ctx, "text");
      };
      assert.match((await runOf((ctx) => ctx.step("fill", fill), directory)).error, pattern);
    });
  }
});

describe("rollback", () => {
  test("each try starts from the files that the first one found", async () => {
    const flaky = failing(2);
    const agent = async (ctx) => {
      await write(ctx, "a");
      await ctx.step("b", () => [append(ctx, "b"), append(ctx, "b", "new"), flaky()], { retry });
    };
    assert.deepEqual(await filesOf(agent), { log: "ab", new: "b" });
  });

  test("it does not write through a link that has replaced a directory", async (t) => {
    const outside = temporaryDirectory(t);
    const prepare = async (ctx) => {
      await ctx.step("make", () => [fs.mkdirSync(`${ctx.directory}/d`, 0o755), append(ctx, "text", "d/file")]);
      const swap = () => [
        fs.rmSync(`${ctx.directory}/d`, { recursive: true }),
        fs.symlinkSync(outside, `${ctx.directory}/d`),
      ];
      await ctx.step("swap", () => [swap(), fail()]).catch(() => {});
    };
    assert.deepEqual(Object.keys(await restored(prepare)), ["d", "d/file"]);
    assert.deepEqual(listing(outside), {});
  });

  test("an inner error keeps the changes of the function around it", async () => {
    const inner = async (ctx) => [append(ctx, "x"), await write(ctx, "y"), fail()];
    const outer = async (ctx) => [append(ctx, "a"), await ctx.step("inner", inner).catch(() => {}), append(ctx, "b")];
    assert.deepEqual(await filesOf((ctx) => ctx.step("outer", outer), { interrupt: true }), { log: "ab" });
  });

  test("an inner checkpoint may revert the changes of the function around it", async () => {
    const outer = async (ctx) => {
      append(ctx, "text", "scratch");
      await ctx.step("remove", () => fs.rmSync(`${ctx.directory}/scratch`));
    };
    assert.deepEqual(await filesOf((ctx) => ctx.step("outer", outer), { interrupt: true }), {});
  });

  test("a forgotten error brings back the inner changes beside those of a sibling", async () => {
    const flaky = failing(1, () => new RetryLater("later", 0));
    const outer = async (ctx) => [await write(ctx, "a"), flaky(), append(ctx, "b")];
    const agent = async (ctx) => {
      const sibling = ctx.branch("sibling", async (ctx) => [await sleep(100), await write(ctx, "c", "other")]);
      await ctx.branch("main", (ctx) => ctx.step("outer", outer)).finally(() => sibling);
    };
    assert.deepEqual(await filesOf(agent), { log: "ab", other: "c" });
  });

  test("a resume starts from the files that the checkpoint first found", async () => {
    const run = await runOf(async (ctx) => {
      await write(ctx, "a");
      await ctx.step("b", () => append(ctx, String(ctx.attempt)));
      if (ctx.attempt === 1) throw new NonRetryableError("stop");
    });
    await run.resume({ fromCheckpoint: "b" });
    assert.deepEqual(await textsOf(run), { log: "a2" });
  });

  test("a resume fails if a sibling's snapshot has discarded changes", async () => {
    const outer = async (ctx) => [await write(ctx, "a"), await ctx.delay(60)];
    const run = await runOf(async (ctx) => {
      await Promise.all([
        ctx.step("outer", outer),
        ctx.branch("x", async (ctx) => [await ctx.delay(1), await write(ctx, "b")]),
      ]);
      throw new NonRetryableError("stop");
    });
    await assert.rejects(run.result(), /stop/);
    await run.resume({ fromCheckpoint: "outer" });
    assert.match(run.error, /the snapshot of "x:b" has changes .* that a resume has discarded/);
  });

  test("a turn that fails changes nothing, and a child has its own directory", async () => {
    const chatter = async (ctx) => {
      await write(ctx, ctx.message);
      await ctx.join([await ctx.spawn("child")]);
      if (ctx.message === "b") throw new NonRetryableError("stop");
    };
    const worker = new Worker("test", { logger: null });
    worker.agent("chat", chatter, { conversation: true, directory: true });
    worker.agent("child", (ctx) => write(ctx, "child"), { directory: true });
    const chat = new Environment(worker).conversation("chat", "key");
    for (const text of "ab") await chat.send(text);
    const { children } = await chat.send("c");
    assert.deepEqual([await textsOf(chat), await textsOf(children[0])], [{ log: "ac" }, { log: "child" }]);
  });
});

describe("turns", () => {
  test("writers take turns, and a reader runs beside them", async () => {
    const events = [];
    const slow = (name) => async () => [events.push(name), await sleep(60), events.push(name)];
    await filesOf((ctx) =>
      Promise.all([ctx.step("a", slow("a")), ctx.step("b", slow("b")), ctx.step("r", slow("r"), readOnly)]),
    );
    assert.deepEqual(
      events.filter((name) => name !== "r"),
      [..."aabb"],
    );
    assert.ok(events.indexOf("r") < events.indexOf("b"));
  });

  test("a function that waits lets a sibling write, and its replay finds its first files", async () => {
    const seen = [];
    const outer = async (ctx) => {
      seen.push(read(ctx));
      await ctx.step("look", () => {}, readOnly);
      await ctx.receive("go");
      append(ctx, "c");
    };
    const run = await runOf(async (ctx) => {
      await write(ctx, "a");
      await Promise.all([
        ctx.step("outer", outer),
        ctx.branch("x", async (ctx) => [await sleep(50), await write(ctx, "b")]),
      ]);
    });
    assert.deepEqual(await textsOf(run), { log: "ab" });
    await run.send("go");
    assert.deepEqual([await textsOf(run), seen], [{ log: "abc" }, ["a", "a"]]);
  });

  test("a function that waits with changes keeps the turn, and the agent is suspended", async () => {
    const outer = async (ctx) => [append(ctx, "a"), await ctx.receive("go"), append(ctx, "b")];
    const run = await runOf((ctx) => Promise.all([ctx.step("outer", outer), write(ctx, "c")]));
    assert.deepEqual([run.status, await textsOf(run)], ["waiting", {}]);
    await run.send("go");
    assert.deepEqual([run.attempts, await textsOf(run)], [2, { log: "abc" }]);
  });

  test("a message for one function does not block the writer that has the turn", async () => {
    const outer = async (ctx) => [await ctx.receive("go"), append(ctx, "b")];
    const slow = async (ctx) => [await sleep(100), append(ctx, "a")];
    const run = await runOf(async (ctx) => {
      await ctx.delay(1);
      await Promise.all([ctx.step("slow", slow), ctx.step("outer", outer)]);
    });
    await run.send("go");
    await run.result();
    assert.deepEqual(await textsOf(run), { log: "ab" });
  });
});

describe("refusals", () => {
  const cases = [
    ["a change before a checkpoint", async (ctx) => [append(ctx, "a"), await write(ctx, "b")], /log .* outside of a/],
    ["a change at the end", async (ctx) => [await write(ctx, "a"), append(ctx, "b")], /log .* outside of a/],
    [
      "a change with readOnly",
      (ctx) => ctx.step("r", () => append(ctx, "a"), readOnly),
      /during "r", which has readOnly/,
    ],
    [
      "a change with readOnly inside a writer",
      (ctx) => ctx.step("w", (ctx) => ctx.step("r", () => append(ctx, "a"), readOnly)),
      /during "w\/r", which has readOnly/,
    ],
    ["a writer in a race", (ctx) => ctx.race("race", { a: (ctx) => write(ctx, "a") }), /cannot be in a race/],
    ["a contestant that writes", (ctx) => ctx.race("race", { a: (ctx) => append(ctx, "a") }), /by a contestant/],
  ];
  for (const [name, agent, pattern] of cases) {
    test(name, async () => assert.match((await runOf(agent)).error, pattern));
  }

  test("an agent without the option, and wrong options", async () => {
    assert.match((await runOf((ctx) => ctx.directory, false)).error, /with directory: true/);
    const exclusions = ["cache", ["**/.env"], ["./.env"], ["!keep"]].map((exclude) => ({ exclude }));
    for (const directory of ["yes", ...exclusions, { maxFiles: 0 }, { limit: 1 }]) {
      assert.throws(() => new Worker("test").agent("agent", () => {}, { directory }), /directory/);
    }
  });

  const packs = [
    ["a lost pack", undefined, /pack file_lost was rejected/],
    [
      "a path that leaves the directory",
      "touch a; tar -czP --transform s,a,files/../a, a",
      /is outside of the directory/,
    ],
    [
      "a file below a link",
      "ln -s .. l; touch a; tar -cz --transform 's,^a,l/a,;s,^l,files/l,' l a",
      /is not in a directory/,
    ],
    ["a FIFO", "mkdir files; mkfifo files/a; tar -cz files/a", /is not a file, a directory or a symbolic link/],
    ["bytes that are no archive", "echo text", /is invalid/],
  ];
  for (const [name, script, pattern] of packs) {
    test(name, async (t) => {
      const bytes = script && execFileSync("sh", ["-c", script], { cwd: temporaryDirectory(t), stdio: "pipe" });
      const agent = async (ctx) => {
        if (ctx.turn > 1) return write(ctx, "a");
        const { id } = bytes
          ? await ctx.createFile(bytes, { name: "pack", mediaType: PACK_TYPE })
          : { id: "file_lost" };
        await ctx.place.attempt.lease.write("complete", { result: null, conversation: { directory: [id] } }, "");
      };
      const chat = new Environment()
        .add("chat", agent, { conversation: true, directory: true })
        .conversation("chat", "key");
      await chat.send("plant");
      const run = await chat.send("restore");
      assert.match(run.error, pattern);
      assert.equal(run.attempts, 1);
    });
  }
});

describe("what outlives an attempt", () => {
  test("its function cannot write into the next one's directory", async () => {
    const action = async (ctx) => {
      if (ctx.attempt === 1) await crash(ctx);
      await sleep(100 / ctx.attempt);
      append(ctx, String(ctx.attempt));
      await sleep(100);
    };
    assert.deepEqual(await filesOf((ctx) => ctx.step("write", action)), { log: "2" });
  });

  test("its function keeps the path after settleSeconds too", async () => {
    let lateWrite = Promise.resolve();
    const action = async (ctx) => {
      if (ctx.attempt === 1) {
        lateWrite = crash(ctx).then(async () => {
          await sleep(1_500);
          append(ctx, "late");
        });
      }
      await lateWrite;
      append(ctx, String(ctx.attempt));
    };
    const worker = new Worker("test", { logger: null, settleSeconds: 0 });
    worker.agent("agent", (ctx) => ctx.step("write", action), { directory: true });
    const run = await new Environment(worker).submit("agent");
    await run.result();
    assert.deepEqual(await textsOf(run), { log: "2" });
  });

  test("its subprocesses are killed, and its files removed", { skip: process.platform !== "linux" }, async () => {
    const exits = [];
    const action = (ctx) => {
      const inside = spawn("sleep", ["30"], { cwd: ctx.directory, detached: true });
      const naming = spawn("sh", ["-c", "read line", ctx.directory]);
      exits.push(once(inside, "exit"), once(naming, "exit"));
      return ctx.directory;
    };
    const path = await (await runOf((ctx) => ctx.step("start", action))).result();
    assert.deepEqual(
      (await Promise.all(exits)).map(([, signal]) => signal),
      ["SIGKILL", "SIGKILL"],
    );
    assert.ok(!fs.existsSync(path));
  });

  test("files that vanish during a scan fail no checkpoint", async () => {
    const churn = "while :; do touch $(seq 50); rm $(seq 50); done";
    const action = async (ctx) => {
      const child = spawn("sh", ["-c", churn], { cwd: ctx.directory, detached: true });
      for (const text of "abcde") await write(ctx, text);
      process.kill(-child.pid, "SIGKILL");
      await sleep(50);
    };
    const run = await runOf((ctx) => ctx.step("outer", action));
    assert.deepEqual([run.error, run.attempts, (await textsOf(run)).log], [null, 1, "abcde"]);
  });
});
