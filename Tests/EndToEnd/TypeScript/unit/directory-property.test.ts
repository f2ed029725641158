/** Generated agents that lose their lease and their disk anywhere must end with the files of a plain sequential run. */

import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { RetryLater, Worker } from "amas";
import { Environment } from "amas/testing";
import { listing } from "./directory-support.ts";
import { crash, Declined, generator } from "./replay-support.ts";

const SEEDS = Number(process.env.TEST_SEEDS ?? (process.env.TEST_ALL === "yes" ? 200 : 8));
const LEAVES = ["step", "step", "step", "step", "reader", "wait"];
const NODES = ["sequence", "parallel", "step", "step"];
const NAMES = ["a", "b", "c", "d"];

/** Each is chosen without looking at the disk, so a change that is lost or repeated shows in the result. */
const CHANGES = {
  write: (path, _, text) => replace(path, () => fs.writeFileSync(path, text)),
  append: (path, _, text) => kindOf(path) === "file" && fs.appendFileSync(path, text),
  rename: (path, other) => kindOf(path) && path !== other && replace(other, () => fs.renameSync(path, other)),
  delete: (path) => replace(path, () => {}),
  link: (path, _, text) => replace(path, () => fs.symlinkSync(`../${text}`, path)),
  mode: (path) => kindOf(path) === "file" && fs.chmodSync(path, fs.statSync(path).mode ^ 0o111),
  directory: (path, _, text) => {
    if (kindOf(path) !== "directory") replace(path, () => fs.mkdirSync(path));
    fs.appendFileSync(`${path}/inner`, text);
  },
};

function kindOf(path) {
  const stats = fs.lstatSync(path, { throwIfNoEntry: false });
  return stats && ((stats.isFile() && "file") || (stats.isDirectory() && "directory") || "link");
}

function replace(path, create) {
  fs.rmSync(path, { recursive: true, force: true });
  create();
}

/** Parallel nodes have their own `area` of names, and share only a log, whose order does not count. */
function generate(choose, id, area, { fates, logs }) {
  const isLeaf = id.length > 3 || (id.length > 1 && choose([true, false, false]));
  const kind = choose(isLeaf ? LEAVES : NODES);
  const fate = kind === "step" ? choose(fates) : undefined;
  const names = isLeaf ? [] : [...choose(["ab", "abc"])];
  // A sibling's version of a path outlives a rollback, so nothing that is rolled back as a whole writes the log.
  const inner = { fates, logs: logs && fate !== "throws" };
  const children = names.map((name) => generate(choose, id + name, kind === "parallel" ? id + name : area, inner));
  const edit = () =>
    choose([[], [1], [1, 2, 3]]).map(() => [choose(Object.keys(CHANGES)), choose(NAMES), choose(NAMES)]);
  return { id, kind, area, fate, logs: inner.logs, children, edits: [...names, "last"].map(edit) };
}

function applyEdit(directory, { id, area, logs, edits }, index) {
  for (const [change, name, other] of edits[index]) {
    CHANGES[change](`${directory}/${area}-${name}`, `${directory}/${area}-${other}`, `${id}.${index} `);
    if (logs) fs.appendFileSync(`${directory}/log`, ` ${id}.${index}`);
  }
}

function runPlainly(directory, node) {
  if (node.fate === "throws") return;
  for (const [index, child] of [...node.children, undefined].entries()) {
    if (node.kind === "step") applyEdit(directory, node, index);
    if (child) runPlainly(directory, child);
  }
}

async function runNode(ctx, node, world) {
  const { id, kind, fate, children } = node;
  if (kind === "wait") return ctx.delay(60, { key: id });
  if (kind === "reader") return ctx.step(id, (ctx) => world.point(ctx), { readOnly: true });
  if (kind === "parallel") {
    return Promise.all(children.map((child) => ctx.branch(child.id, (ctx) => runNode(ctx, child, world))));
  }
  if (kind === "sequence") {
    for (const child of children) await runNode(ctx, child, world);
    return;
  }
  const action = async (ctx) => {
    for (const [index, child] of [...children, undefined].entries()) {
      applyEdit(ctx.directory, node, index);
      await world.point(ctx);
      if (child) await runNode(ctx, child, world);
    }
    if (fate === "throws" || (fate === "retries" && world.isFirst(id))) throw new Declined(id);
    if (fate === "fails" && world.isFirst(id)) throw new RetryLater(id, 0);
  };
  const retry = fate === "retries" ? { backoffSeconds: 0 } : undefined;
  await ctx
    .step(id, action, { retry })
    .catch((error) => (error instanceof Declined ? undefined : Promise.reject(error)));
}

class World {
  #seen = new Set();
  #choose;

  constructor(choose) {
    this.#choose = choose;
    this.crashesLeft = choose([1, 2, 4]);
  }

  isFirst(id) {
    return !this.#seen.has(id) && Boolean(this.#seen.add(id));
  }

  async point(ctx) {
    if (this.#choose([true, false])) await sleep(this.#choose([0, 1, 3]));
    if (this.#choose([1, 2, 3, 4, 5, 6]) === 1 && this.crashesLeft-- > 0) await crash(ctx);
  }
}

function normalised({ log = "", ...others }) {
  return { ...others, log: log.split(" ").sort() };
}

describe("a generated agent ends with the files of a plain run", () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    test(`seed ${seed}`, async (t) => {
      const choose = generator(seed);
      // The failure of an attempt rolls back every function around it.
      const style = choose([
        { fates: ["returns", "returns", "throws", "retries"], logs: true },
        { fates: ["returns", "returns", "throws", "retries", "fails"], logs: false },
      ]);
      const roots = ["r", "s"].map((id) => generate(choose, id, "top", style));
      const plain = fs.mkdtempSync(`${tmpdir()}/amas-plain-`);
      t.after(() => fs.rmSync(plain, { recursive: true }));
      for (const root of roots) runPlainly(plain, root);

      const world = new World(choose);
      const agent = async (ctx) => {
        for (const root of roots) await runNode(ctx, root, world);
        await ctx.delay(1);
        return ctx.step("look", (ctx) => listing(ctx.directory), { readOnly: true });
      };
      const worker = new Worker("test", { logger: null, errors: [Declined], version: choose(["1", undefined]) });
      worker.agent("agent", agent, { directory: true });
      const env = new Environment(worker, { interrupt: choose([true, false, false]), timeout: 20 });
      t.after(() => env.close());
      const run = await env.submit("agent", {}, { maxAttempts: 100 });
      assert.deepEqual(normalised(await run.result()), normalised(listing(plain)));
    });
  }
});
