/** Finds the user's running `amas dev`, as the command line does. */

import { readdirSync, readFileSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { isAbsolute, join } from "node:path";

/** The node locks its file. Without the lock, another program may have the port, and must not get the key. */
export function runningNode(): { url: string; key: string } | undefined {
  try {
    const configured = process.env.XDG_CONFIG_HOME ?? "";
    const path = join(isAbsolute(configured) ? configured : join(homedir(), ".config"), "amas", "dev.json");
    if (!isLocked(path)) return undefined;
    const { url, keyFile } = JSON.parse(readFileSync(path, "utf8"));
    return { url, key: readFileSync(keyFile, "utf8").trim() };
  } catch {
    return undefined;
  }
}

/** Node has no `lockf`, but Linux lists each lock with its process, device and inode. */
function isLocked(path: string): boolean {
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
