/** The place of a directory on this machine. One attempt at a time owns it, and finds it empty. */

import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isAlive, killProcessesIn, ownIdentity } from "./processes.ts";
import { FILES, ROOTS } from "./tree.ts";
import { removeAll } from "./working-copy.ts";

const DEFAULT_ROOT = "/var/tmp/amas-directories";
const NAME_LENGTH = 128;
const PRIVATE = 0o700;
/** Node has no file locks. A link is created atomically with its target, which names the owner's process. */
const LOCK_SUFFIX = ".owner";
const LOCK_SECONDS = 60;
const LOCK_POLL_MILLISECONDS = 20;

export class Location {
  /** The parent of `files` and `home`. */
  readonly base: string;
  readonly #root: string;
  readonly #isRootChosen: boolean;
  #isOwned = false;

  /** Any user can create a root with a well-known name, so one that no operator has chosen must be private. */
  constructor(key: string, wellKnownRoot?: string) {
    const chosen = wellKnownRoot ? undefined : process.env.AMAS_DIRECTORY_ROOT;
    this.#isRootChosen = Boolean(chosen);
    this.#root = resolve(chosen || wellKnownRoot || DEFAULT_ROOT);
    this.base = join(this.#root, safeName(key));
  }

  get files(): string {
    return join(this.base, FILES);
  }

  get packs(): string {
    return join(this.base, "packs");
  }

  /** Waits until an earlier attempt on this machine has ended, and removes what it has left. */
  async acquire(signal: AbortSignal): Promise<void> {
    this.#createRoot();
    const end = performance.now() + LOCK_SECONDS * 1_000;
    while (!lock(this.base)) {
      if (performance.now() > end) {
        throw new Error(
          `an earlier attempt still uses ${this.base}; restart the worker that ${this.base}${LOCK_SUFFIX} names`,
        );
      }
      await sleep(LOCK_POLL_MILLISECONDS, undefined, { signal });
    }
    this.#isOwned = true;
    await clear(this.base);
    for (const name of ["", "packs", ...ROOTS]) fs.mkdirSync(join(this.base, name), PRIVATE);
    await this.#removeAbandoned();
  }

  async killProcesses(): Promise<void> {
    if (this.#isOwned && fs.existsSync(this.base)) await killProcessesIn(fs.realpathSync(this.base));
  }

  async release(): Promise<void> {
    if (!this.#isOwned) return;
    this.#isOwned = false;
    await clear(this.base).finally(() => fs.rmSync(this.base + LOCK_SUFFIX, { force: true }));
  }

  #createRoot(): void {
    fs.mkdirSync(this.#root, { recursive: true, mode: PRIVATE });
    if (this.#isRootChosen) return;
    const stats = fs.lstatSync(this.#root);
    if (!stats.isDirectory() || stats.uid !== process.getuid?.()) {
      throw new Error(`${this.#root} is a link or belongs to another user; remove it, or set AMAS_DIRECTORY_ROOT`);
    }
    fs.chmodSync(this.#root, PRIVATE);
  }

  /** The task of a worker that has died may have continued on another machine. */
  async #removeAbandoned(): Promise<void> {
    for (const name of fs.readdirSync(this.#root).filter((each) => each.endsWith(LOCK_SUFFIX))) {
      const base = join(this.#root, name.slice(0, -LOCK_SUFFIX.length));
      try {
        if (!lock(base)) continue;
        await clear(base).finally(() => fs.unlinkSync(base + LOCK_SUFFIX));
      } catch {
        // It may belong to another user, and this attempt does not need it.
      }
    }
  }
}

/** The Python package chooses the same name. */
function safeName(key: string): string {
  const name = key.replace(/[^\w-]/gu, "_").slice(0, NAME_LENGTH);
  return name === key ? name : `${name}-${createHash("sha256").update(key).digest("hex").slice(0, 16)}`;
}

/** Returns false if a live process has the lock. */
function lock(base: string): boolean {
  const link = base + LOCK_SUFFIX;
  try {
    if (fs.lstatSync(link, { throwIfNoEntry: false })) {
      if (isAlive(fs.readlinkSync(link))) return false;
      fs.unlinkSync(link);
    }
    fs.symlinkSync(ownIdentity(), link);
    return true;
  } catch (error) {
    if (["EEXIST", "ENOENT"].includes((error as NodeJS.ErrnoException).code ?? "")) return false;
    throw error;
  }
}

/** A subprocess that outlived its attempt would write into the next one's directory. */
async function clear(base: string): Promise<void> {
  if (fs.lstatSync(base, { throwIfNoEntry: false })?.isDirectory()) await killProcessesIn(fs.realpathSync(base));
  removeAll(Buffer.from(base));
}
