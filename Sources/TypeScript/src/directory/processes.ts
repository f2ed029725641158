/** Finds processes through Linux's `/proc`. Elsewhere it can only check whether an ID is in use. */

import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const KILL_ROUNDS = 100;
const KILL_MILLISECONDS = 10;
/** The positions in `/proc/ID/stat`, after the program's name. */
const STATE = 0;
const SESSION = 3;
const TERMINAL = 4;
const START_TIME = 19;

/** The start time distinguishes this process from a later one with its ID, as after the restart of a container. */
export function ownIdentity(): string {
  return `${process.pid} ${statusOf("self")?.[START_TIME] ?? ""}`;
}

export function isAlive(identity: string): boolean {
  const [id = "", startTime] = identity.split(" ");
  if (startTime) {
    const status = statusOf(id);
    return status?.[START_TIME] === startTime && status[STATE] !== "Z";
  }
  return orNothing(() => process.kill(Number(id), 0)) ?? false;
}

/** Kills the processes that work in a directory, or that have it in their arguments, except those of an operator. */
export async function killProcessesIn(directory: string): Promise<void> {
  for (let round = 0; round < KILL_ROUNDS && existsSync("/proc/self"); round++) {
    const ids = readdirSync("/proc").filter((id) => /^\d+$/.test(id) && Number(id) !== process.pid);
    const found = ids.filter((id) => usesDirectory(id, directory) && !isInteractive(id));
    if (!found.map((id) => orNothing(() => process.kill(Number(id), "SIGKILL"))).includes(true)) return;
    await sleep(KILL_MILLISECONDS);
  }
}

function usesDirectory(id: string, directory: string): boolean {
  const current = orNothing(() => readlinkSync(`/proc/${id}/cwd`));
  if (current === undefined) return false;
  if (current.startsWith(`${directory}/`)) return true;
  return orNothing(() => readFileSync(`/proc/${id}/cmdline`).includes(`${directory}/`)) ?? false;
}

/** Whether it is a login shell, or runs on another terminal than the worker. */
function isInteractive(id: string): boolean {
  const status = statusOf(id);
  if (!status || status[TERMINAL] === "0") return false;
  return status[SESSION] === id || status[TERMINAL] !== statusOf("self")?.[TERMINAL];
}

function statusOf(id: string): string[] | undefined {
  const text = orNothing(() => readFileSync(`/proc/${id}/stat`, "latin1"));
  return text?.slice(text.lastIndexOf(") ") + 2).split(" ");
}

/** A process may end at any time, or belong to another user. */
function orNothing<Value>(action: () => Value): Value | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
