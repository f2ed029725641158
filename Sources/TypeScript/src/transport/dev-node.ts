/** Finds the user's running `amas dev`, as the command line does. */

import type * as fs from "node:fs";
import type * as os from "node:os";

/** Returns one of Node's modules. This file imports none, because `amas/client` also runs without them. */
export type Loader = <Module>(name: string) => Module;

/** The node locks its file. Without the lock, another program may have the port, and must not get the key. */
export function runningNode(load: Loader): { url: string; key: string } | undefined {
  try {
    const configured = process.env.XDG_CONFIG_HOME ?? "";
    const directory = configured.startsWith("/") ? configured : `${load<typeof os>("node:os").homedir()}/.config`;
    const path = `${directory}/amas/dev.json`;
    const files = load<typeof fs>("node:fs");
    const { readFileSync } = files;
    if (!isLocked(path, files)) return undefined;
    const { url, keyFile } = JSON.parse(readFileSync(path, "utf8"));
    return { url, key: readFileSync(keyFile, "utf8").trim() };
  } catch {
    return undefined;
  }
}

/** Node has no `lockf`, but Linux lists each lock with its process, device and inode. */
function isLocked(path: string, { readdirSync, readFileSync, statSync }: typeof fs): boolean {
  const { dev, ino } = statSync(path, { bigint: true });
  const pattern = new RegExp(`^\\d+: POSIX +ADVISORY +WRITE +(\\d+) (\\w+):(\\w+):${ino} `, "gm");
  return [...readFileSync("/proc/locks", "utf8").matchAll(pattern)].some(([, holder, major, minor]) => {
    if (deviceNumber(BigInt(`0x${major}`), BigInt(`0x${minor}`)) === dev) return true;
    // Btrfs lists another device than `stat` returns, so the holder's open files decide.
    return readdirSync(`/proc/${holder}/fd`).some((descriptor) => {
      const file = statSync(`/proc/${holder}/fd/${descriptor}`, { bigint: true, throwIfNoEntry: false });
      return file?.dev === dev && file.ino === ino;
    });
  });
}

/** The C library's `makedev`. */
function deviceNumber(major: bigint, minor: bigint): bigint {
  return ((minor >> 8n) << 20n) | (major << 8n) | (minor & 0xffn);
}
