/** Identifies a worker's code, so that a backtest notices a change in it. */

import { randomUUID } from "node:crypto";
import { fileURLToPath } from "node:url";
import { loadBuiltin } from "../transport/builtins.ts";
import { digest } from "../values/text.ts";
import { Definitions } from "./definitions.ts";

/** If the program's files cannot be found, no two processes have the same code. */
const UNKNOWN_CODE = randomUUID();
let definitions: Definitions | null | undefined;

/** The digest of the modules that the process has loaded from outside `node_modules`. */
export function digestOfProgram(): string {
  const scripts = ownScripts();
  return scripts ? digest([...scripts.values()].sort().join()) : randomUUID();
}

/** Covers what an effect's function uses from the modules that are loaded at the first call. */
export function digestOfEffect(functionText: string): string {
  if (definitions === undefined) {
    const scripts = ownScripts();
    definitions = scripts && new Definitions(withoutThisPackage([...scripts.keys()]).map((url) => fileURLToPath(url)));
  }
  return definitions?.digestOf(functionText) ?? UNKNOWN_CODE;
}

/** A linked package is outside `node_modules`. */
function withoutThisPackage(urls: string[]): string[] {
  const root = urls.map((url) => /^(.*\/)replay\/definitions\.[jt]s$/.exec(url)?.[1]).find(Boolean);
  return root ? urls.filter((url) => !url.startsWith(root)) : urls;
}

/** The hash of each script by its URL. */
function ownScripts(): Map<string, string> | null {
  const scripts = new Map<string, string>();
  try {
    // Some builds of Node have no inspector.
    const { Session } = loadBuiltin<typeof import("node:inspector")>("node:inspector");
    const session = new Session();
    session.connect();
    // Enabling the debugger reports every loaded script at once. The session opens no port.
    session.on("Debugger.scriptParsed", ({ params: { url, hash } }) => {
      if (url.startsWith("file:") && !url.includes("/node_modules/")) scripts.set(url, hash);
    });
    session.post("Debugger.enable");
    session.disconnect();
  } catch {
    return null;
  }
  // The whole program may be installed in `node_modules`.
  return scripts.size > 0 ? scripts : null;
}
