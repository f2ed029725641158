/** Which edits of a program change the digest of an effect. */

import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { Definitions } from "../../../../Sources/TypeScript/src/replay/definitions.ts";

const PROGRAM = {
  "mail.ts": `
import { createTransport } from "postman";
// The sender's address.
const first = 1, sender = "shop@example.org";
const transport = createTransport({
  from: sender,
});
transport.use("signature");
export function letter(text: string) {
  return \`Dear customer,
\${text}
Regards\`;
}
export async function send(text: string) {
  await transport.send(letter(text));
}
export default function archive() {
  return "folder";
}
export const unused = "one"; // A remark.
export let currency;
export function configure(name) {
  currency = name + "sign";
}
export class Gateway {
  refund(cents) {
    return cents
      * 77;
  }
}
`,
  "main.ts": `
import keep, { send as reply } from "./mail.ts";
const { limit,
  currency } = { limit: 10, currency: "EUR" };
const prompt = "Be kind.";
const worker = new Worker("shop", { version: "first" });
async function main() {
  configure("francs");
  worker.agent("pay", makeAgent(new Gateway("pounds")));
  await import("./late.ts");
}
await main();
worker.agent("support", async (ctx) => {
  const text = await ctx.step("answer", () => ask(prompt, "briefly"));
  const sign = (body) => body + "!";
  await ctx.step("mail", () => reply(sign(text), currency, keep()));
});
`,
  "late.ts": 'register("card", () => "fee");',
  "node_modules/postman/package.json": '{ "version": "1.0.0" }',
};

function digestAfter(edit) {
  const root = mkdtempSync(join(tmpdir(), "amas-"));
  try {
    for (const [name, text] of Object.entries(PROGRAM)) {
      mkdirSync(dirname(join(root, name)), { recursive: true });
      writeFileSync(join(root, name), edit(text));
    }
    const definitions = new Definitions([join(root, "main.ts")]);
    return definitions.digestOf("() => reply(sign(text), currency, keep())");
  } finally {
    rmSync(root, { recursive: true });
  }
}

test("the digest covers helpers, constants, objects, packages and the setup", () => {
  const used = ["shop@", "from:", "signature", "Regards", "transport.send", "folder", "EUR", "!", "1.0.0"];
  for (const old of [...used, '+ "sign', "77", "francs", "pounds", "fee"]) {
    assert.notEqual(
      digestAfter((text) => text.replace(old, `${old}2`)),
      digestAfter(String),
      old,
    );
  }
});

test("the digest leaves out comments, awaited values and unrelated code", () => {
  for (const old of ["address", "remark", '"first', "briefly", "Be kind", "one", "as reply"]) {
    assert.equal(
      digestAfter((text) => text.replace(old, `${old}, unused`)),
      digestAfter(String),
      old,
    );
  }
  assert.equal(
    digestAfter((text) => text.replaceAll("\n", "\r\n")),
    digestAfter(String),
  );
});

test("a minified file counts as a whole", () => {
  const minify = (text) => text.replace("export const unused", `${";".repeat(3_000)}export const unused`);
  assert.notEqual(
    digestAfter((text) => minify(text).replace("one", "two")),
    digestAfter(minify),
  );
});
