/** A pack is a compressed tar archive with the changes from one tree to another. This is a stored format. */

import { createHash } from "node:crypto";
import { closeSync, createReadStream, createWriteStream, fstatSync, readSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { constants, createGunzip, createGzip } from "node:zlib";
import { END_OF_ARCHIVE, headerOf, InvalidArchive, type Member, membersOf, paddingOf } from "./tar.ts";
import { type Item, isDirectory, parentOf, ROOTS, type Tree } from "./tree.ts";

export const PACK_TYPE = "application/vnd.amas.directory";
const DELETED = "deleted";
const CHUNK_BYTES = 256 << 10;

/** A pack without the bytes of its files. */
export interface PackIndex {
  deleted: string[];
  items: Map<string, Item>;
}

/** Another process has removed, replaced or shortened a file since the scan. */
export class FileChanged extends Error {}

/**
 * Returns the index of what it has written, with the digests of the files.
 * @param open Returns a descriptor for reading the file at a path, or nothing to leave that file out.
 */
export async function writePack(
  file: string,
  { deleted, items }: PackIndex,
  open: (path: string) => number | undefined,
): Promise<PackIndex> {
  const written = new Map<string, Item>();
  function* blocks(): Generator<Buffer> {
    if (deleted.length > 0) {
      const list = Buffer.from(`${deleted.join("\0")}\0`, "latin1");
      yield headerOf(DELETED, { kind: "file", mode: 0o644, microseconds: 0, size: list.length });
      yield* [list, paddingOf(list.length)];
    }
    for (const [path, item] of [...items].sort(([first], [second]) => (first < second ? -1 : 1))) {
      if (item.kind === "file") {
        const descriptor = open(path);
        if (descriptor !== undefined) written.set(path, yield* blocksOfFile(path, item, descriptor));
      } else {
        written.set(path, item);
        yield headerOf(path, item);
      }
    }
    yield END_OF_ARCHIVE;
  }
  const gzip = createGzip({ level: constants.Z_BEST_SPEED, chunkSize: CHUNK_BYTES });
  await pipeline(joined(blocks()), gzip, createWriteStream(file));
  return { deleted, items: written };
}

function* blocksOfFile(path: string, item: Item, descriptor: number): Generator<Buffer, Item> {
  try {
    const stats = fstatSync(descriptor);
    if (!stats.isFile()) throw new FileChanged(path);
    const { size } = stats;
    const hash = createHash("sha256");
    yield headerOf(path, { ...item, size });
    for (let left = size; left > 0; ) {
      const space = Buffer.allocUnsafe(Math.min(left, CHUNK_BYTES));
      const chunk = space.subarray(0, readSync(descriptor, space));
      if (chunk.length === 0) throw new FileChanged(path);
      hash.update(chunk);
      left -= chunk.length;
      yield chunk;
    }
    yield paddingOf(size);
    return { ...item, size, content: hash.digest("base64") };
  } finally {
    closeSync(descriptor);
  }
}

/** Each chunk costs zlib a call to another thread. */
function* joined(blocks: Iterable<Buffer>): Generator<Buffer> {
  const waiting: Buffer[] = [];
  let length = 0;
  for (const block of blocks) {
    waiting.push(block);
    length += block.length;
    if (length < CHUNK_BYTES) continue;
    yield Buffer.concat(waiting.splice(0));
    length = 0;
  }
  yield Buffer.concat(waiting);
}

/** Passes each member to `visit`. The pack is a local path, or its bytes. */
export async function readPack(pack: string | Uint8Array, visit: (member: Member) => Promise<void>): Promise<void> {
  const source = typeof pack === "string" ? createReadStream(pack, { highWaterMark: CHUNK_BYTES }) : [pack];
  await pipeline(source, createGunzip({ chunkSize: CHUNK_BYTES }), async (archive: AsyncIterable<Buffer>) => {
    for await (const member of membersOf(archive)) await visit(member);
    // The archive may be padded, and the checksum of gzip follows that.
    for await (const _ of archive);
  });
}

export async function indexOf(pack: string | Uint8Array): Promise<PackIndex> {
  const index: PackIndex = { deleted: [], items: new Map() };
  await readPack(pack, async ({ path, item, chunks }) => {
    if (path === DELETED && item.kind === "file") {
      index.deleted = (await buffer(chunks())).toString("latin1").split("\0").slice(0, -1).map(checked);
      return;
    }
    if (index.items.has(path)) throw new InvalidArchive(`it has ${JSON.stringify(path)} twice`);
    const hash = createHash("sha256");
    for await (const chunk of chunks()) hash.update(chunk);
    index.items.set(checked(path), item.kind === "file" ? { ...item, content: hash.digest("base64") } : item);
  });
  return index;
}

/** Applies packs in order. Every parent in the result is a directory, so no path leads through a link. */
export function treeOf(packs: readonly PackIndex[], isExcluded: (path: string) => boolean = () => false): Tree {
  const tree = new Map<string, Item>();
  for (const { deleted, items } of packs) {
    for (const path of deleted) tree.delete(path);
    for (const [path, item] of items) if (!isExcluded(path)) tree.set(path, item);
  }
  for (const path of tree.keys()) {
    if (!isDirectory(tree, parentOf(path))) throw new InvalidArchive(`${JSON.stringify(path)} is not in a directory`);
  }
  return tree;
}

function checked(path: string): string {
  const [root = "", ...names] = path.split("/");
  const isName = (name: string): boolean => !["", ".", ".."].includes(name) && !name.includes("\0");
  if (ROOTS.includes(root) && names.length > 0 && names.every(isName)) return path;
  throw new InvalidArchive(`${JSON.stringify(path)} is outside of the directory`);
}
