/**
 * The files on the disk. It uses synchronous calls, which are several times faster for small files, and lets the event
 * loop run between them.
 */

import * as fs from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { NonRetryableError } from "../errors.ts";
import type { DirectorySettings } from "./options.ts";
import { FileChanged, type PackIndex, readPack, writePack } from "./pack-files.ts";
import type { Pack, PackStore } from "./pack-store.ts";
import { changesBetween, type Item, isExcluded, parentOf, ROOTS, shownPath, type Tree } from "./tree.ts";

const SLICE_MILLISECONDS = 20;
const PACK_TRIES = 5;
const MOST_NAMED = 5;
/** The coarsest timestamps have 2 s. A later time than that comes from a clock that was set back. */
const LONGEST_TICK_MILLISECONDS = 2_500;
const OWNER_ACCESS = 0o700;
const PLAIN_TEXT = /^[ -~]*$/;
const VANISHED = ["ENOENT", "ENOTDIR", "ELOOP", "EINVAL"];
/** A FIFO that has replaced a file must not block the process. */
const READ_FLAGS = fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK;

/** An item is on the disk for as long as its inode has this change time. No program can set that. */
interface Known {
  item: Item;
  inode: number;
  changedAt: number;
}

export class WorkingCopy {
  readonly #base: string;
  readonly #settings: DirectorySettings;
  readonly #packs: PackStore;
  #known = new Map<string, Known>();
  #sliceEnd = 0;

  /** `base` is the parent of `files` and `home`. */
  constructor(base: string, settings: DirectorySettings, packs: PackStore) {
    this.#base = Buffer.from(`${base}/`).toString("latin1");
    this.#settings = settings;
    this.#packs = packs;
  }

  /** Returns what is on the disk. It reads no file, so one that has changed has no digest. */
  async scan(): Promise<Tree> {
    const known = new Map<string, Known>();
    const tree = new Map<string, Item>();
    const directories = [...ROOTS];
    let newest = 0;
    for (const root of ROOTS) this.#createRoot(root);
    for (const directory of directories) {
      for (const name of this.#reading(directory, (file) => fs.readdirSync(file, "latin1")) ?? []) {
        const path = `${directory}/${name}`;
        const found = isExcluded(this.#settings, path) ? undefined : this.#inspect(path);
        if (!found) continue;
        if (found !== this.#known.get(path)) newest = Math.max(newest, found.changedAt);
        if (found.item.kind === "directory") directories.push(path);
        known.set(path, found);
        tree.set(path, found.item);
        if (performance.now() > this.#sliceEnd) await this.#pause();
      }
    }
    this.#known = known;
    await this.#awaitTick(newest);
    return tree;
  }

  /** Returns what is on the disk, after saving the changed files in a local pack from which they can be restored. */
  async capture(): Promise<Tree> {
    const scanned = await this.scan();
    const base = new Map([...scanned].filter(([, { kind, content }]) => kind !== "file" || content));
    if (base.size === scanned.size) return scanned;
    await this.pack(base, scanned);
    return new Map([...this.#known].map(([path, { item }]) => [path, item]));
  }

  /** Writes the pack that leads from `base` to the scanned tree. */
  async pack(base: Tree, scanned: Tree): Promise<Pack> {
    const file = this.#packs.newFile();
    const open = (path: string): number | undefined => {
      const descriptor = this.#reading(path, (name) => fs.openSync(name, READ_FLAGS));
      // Leaving the file out would bring back its older version.
      if (descriptor === undefined && base.has(path)) throw new FileChanged(path);
      if (descriptor === undefined) this.#known.delete(path);
      return descriptor;
    };
    for (let tries = 1, tree = scanned; ; tries++, tree = await this.scan()) {
      this.#checkLimits(tree);
      try {
        const index = await writePack(file, differenceOf(base, tree), open);
        for (const [path, item] of index.items) this.#known.set(path, { ...(this.#known.get(path) as Known), item });
        return await this.#packs.add(file, index);
      } catch (error) {
        if (!(error instanceof FileChanged)) throw error;
        if (tries < PACK_TRIES) continue;
        throw new Error(`${shownPath(error.message)} in ctx.directory keeps changing; stop its writer, or exclude it`);
      }
    }
  }

  /** Changes the disk to the tree. It touches only the paths that differ, and their parents. */
  async checkOut(target: Tree): Promise<void> {
    const current = await this.scan();
    const changes = changesBetween(current, target);
    const touched = new Set(changes.keys());
    for (const path of touched) if (!ROOTS.includes(path)) touched.add(parentOf(path));
    const paths = [...touched].sort();
    const links: [string, Item][] = [];
    const files = new Map<Pack, Set<string>>();
    for (const path of paths) {
      const before = current.get(path);
      const after = target.get(path);
      const file = this.#fileOf(path);
      if (ROOTS.includes(path) || (before?.kind === "directory" && after?.kind === "directory")) {
        fs.chmodSync(file, (before?.mode ?? 0) | OWNER_ACCESS);
        continue;
      }
      // The children of a removed directory are gone with it, and their paths could now lead through a link.
      if (before && (after || target.get(parentOf(path))?.kind === "directory" || ROOTS.includes(parentOf(path)))) {
        removeAll(Buffer.from(file));
      }
      if (after?.kind === "directory") fs.mkdirSync(file, OWNER_ACCESS);
      if (after?.kind === "link") links.push([path, after]);
      if (after?.kind === "file") {
        const pack = this.#packs.sourceOf(after);
        files.set(pack, (files.get(pack) ?? new Set<string>()).add(path));
      }
      if (performance.now() > this.#sliceEnd) await this.#pause();
    }
    for (const [pack, wanted] of files) await this.#extract(pack, wanted);
    for (const [path, { content = "" }] of links) fs.symlinkSync(Buffer.from(content, "latin1"), this.#fileOf(path));
    let newest = 0;
    for (const path of paths.reverse()) {
      const item = target.get(path);
      if (item) newest = Math.max(newest, this.#finish(path, item));
      if (performance.now() > this.#sliceEnd) await this.#pause();
    }
    await this.#awaitTick(newest);
  }

  async #extract(pack: Pack, wanted: Set<string>): Promise<void> {
    await readPack(await this.#packs.fileOf(pack), async ({ path, chunks }) => {
      if (!wanted.has(path)) return;
      const descriptor = fs.openSync(this.#fileOf(path), "wx", 0o600);
      try {
        for await (const chunk of chunks()) fs.writeFileSync(descriptor, chunk);
      } finally {
        fs.closeSync(descriptor);
      }
    });
  }

  /** Sets the mode and the time, and returns the change time. */
  #finish(path: string, item: Item): number {
    const file = this.#fileOf(path);
    // Node replaces a negative time unless it is text.
    const seconds = String(item.microseconds / 1e6);
    if (item.kind !== "link") fs.chmodSync(file, item.mode);
    fs.lutimesSync(file, seconds, seconds);
    const { ino: inode, ctimeMs: changedAt } = fs.lstatSync(file);
    this.#known.set(path, { item, inode, changedAt });
    return changedAt;
  }

  /** Returns nothing for a socket, a FIFO, a device, and a file that has vanished. */
  #inspect(path: string): Known | undefined {
    const stats = this.#reading(path, (file) => fs.lstatSync(file));
    if (!stats) return undefined;
    const known = this.#known.get(path);
    if (known?.inode === stats.ino && known.changedAt === stats.ctimeMs) return known;
    const common = { mode: stats.mode & 0o777, microseconds: Math.round(stats.mtimeMs * 1_000), size: 0 };
    const knownAs = (item: Item): Known => ({ item, inode: stats.ino, changedAt: stats.ctimeMs });
    if (stats.isFile()) return knownAs({ ...common, kind: "file", size: stats.size });
    if (stats.isDirectory()) return knownAs({ ...common, kind: "directory" });
    const content = stats.isSymbolicLink() && this.#reading(path, (file) => fs.readlinkSync(file, "latin1"));
    return content ? knownAs({ ...common, kind: "link", content }) : undefined;
  }

  /** Returns nothing if the path has vanished. */
  #reading<Value>(path: string, read: (file: fs.PathLike) => Value): Value | undefined {
    try {
      return read(this.#fileOf(path));
    } catch (error) {
      const { code = "" } = error as NodeJS.ErrnoException;
      if (VANISHED.includes(code)) return undefined;
      if (code !== "EACCES") throw error;
      throw new NonRetryableError(`cannot read ${shownPath(path)} in ctx.directory; change its mode, or exclude it`);
    }
  }

  /** A function may remove `ctx.directory` itself, but a link in its place would lead outside. */
  #createRoot(root: string): void {
    const stats = fs.lstatSync(this.#fileOf(root), { throwIfNoEntry: false });
    if (!stats) fs.mkdirSync(this.#fileOf(root), OWNER_ACCESS);
    else if (!stats.isDirectory()) throw new NonRetryableError("ctx.directory was replaced by a file or a link");
  }

  /** Waits until the file system's clock has passed a change time, so that any further change gets another. */
  async #awaitTick(changedAt: number): Promise<void> {
    const probe = this.#fileOf("clock");
    while (changedAt > 0) {
      fs.writeFileSync(probe, "tick");
      const ahead = changedAt - fs.statSync(probe).ctimeMs;
      if (ahead < 0 || ahead > LONGEST_TICK_MILLISECONDS) return;
      await sleep(1);
    }
  }

  #checkLimits(tree: Tree): void {
    const { maxFiles, maxMegabytes } = this.#settings;
    const megabytesOf = ({ size }: Item): number => size / 2 ** 20;
    const megabytes = [...tree.values()].reduce((sum, item) => sum + megabytesOf(item), 0);
    if (tree.size <= maxFiles && megabytes <= maxMegabytes) return;
    const [problem, option, largest] =
      tree.size > maxFiles
        ? [`${tree.size} files; the limit is ${maxFiles}`, "maxFiles", largestIn(tree, () => 1, "files")]
        : [
            `${rounded(megabytes)} MiB; the limit is ${maxMegabytes}`,
            "maxMegabytes",
            largestIn(tree, megabytesOf, "MiB"),
          ];
    throw new NonRetryableError(
      `ctx.directory has ${problem}. The largest paths are ${largest}. Exclude them, or raise directory.${option}.`,
    );
  }

  /** Node takes text faster than bytes. */
  #fileOf(path: string): string | Buffer {
    const file = this.#base + path;
    return PLAIN_TEXT.test(file) ? file : Buffer.from(file, "latin1");
  }

  async #pause(): Promise<void> {
    await new Promise(setImmediate);
    this.#sliceEnd = performance.now() + SLICE_MILLISECONDS;
  }
}

/** Unlike `changesBetween`, it includes the directories that only have another time. */
function differenceOf(base: Tree, tree: Tree): PackIndex {
  const index: PackIndex = { deleted: [], items: new Map() };
  for (const [path, { before, after }] of changesBetween(base, tree)) {
    if (before && before.kind !== after?.kind) index.deleted.push(path);
    if (after) index.items.set(path, after);
  }
  for (const [path, item] of tree) {
    if (item.kind === "directory" && item.microseconds !== base.get(path)?.microseconds) index.items.set(path, item);
  }
  return index;
}

/** Describes the entries at the top of the directory that weigh most, with all that is below them. */
function largestIn(tree: Tree, weigh: (item: Item) => number, unit: string): string {
  const sums = new Map<string, number>();
  for (const [path, item] of tree) {
    const top = path.split("/", 2).join("/");
    sums.set(top, (sums.get(top) ?? 0) + weigh(item));
  }
  const largest = [...sums].sort(([, first], [, second]) => second - first).slice(0, MOST_NAMED);
  return largest.map(([path, sum]) => `${shownPath(path)} (${rounded(sum)} ${unit})`).join(", ");
}

function rounded(number: number): number {
  return Math.ceil(number * 10) / 10;
}

/** Unlike `rm`, it also removes read-only directories. It follows no link. */
export function removeAll(file: Buffer): void {
  const stats = fs.lstatSync(file, { throwIfNoEntry: false });
  if (stats?.isDirectory()) {
    fs.chmodSync(file, OWNER_ACCESS);
    for (const name of fs.readdirSync(file, "buffer")) removeAll(Buffer.concat([file, Buffer.from("/"), name]));
    fs.rmdirSync(file);
  } else if (stats) {
    fs.unlinkSync(file);
  }
}
