/** Identifies the code of a worker that has no version, so that a backtest notices a change anywhere in it. */

import { randomUUID } from "node:crypto";
import { loadBuiltin } from "../transport/builtins.ts";
import { digest } from "../values/text.ts";

/** The digest of the modules that the process has loaded from outside `node_modules`. */
export function digestOfProgram(): string {
  const hashes: string[] = [];
  try {
    // Some builds of Node have no inspector.
    const { Session } = loadBuiltin<typeof import("node:inspector")>("node:inspector");
    const session = new Session();
    session.connect();
    // Enabling the debugger reports every loaded script at once. The session opens no port.
    session.on("Debugger.scriptParsed", ({ params: { url, hash } }) => {
      if (url.startsWith("file:") && !url.includes("/node_modules/")) hashes.push(hash);
    });
    session.post("Debugger.enable");
    session.disconnect();
  } catch {
    return randomUUID();
  }
  return digest(hashes.sort().join());
}
