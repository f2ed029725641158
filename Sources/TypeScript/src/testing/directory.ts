/** Shows a test the files of a snapshot. */

import { buffer } from "node:stream/consumers";
import { indexOf, readPack, treeOf } from "../directory/pack-files.ts";
import { isUserPath, shownPath } from "../directory/tree.ts";
import type { MemoryFiles } from "./files.ts";

/** The contents of the regular files, by their paths relative to `ctx.directory`. */
export type DirectoryFiles = Record<string, Uint8Array>;

export async function filesOfSnapshot(files: MemoryFiles, ids: readonly string[]): Promise<DirectoryFiles> {
  const packs = await Promise.all(ids.map(async (id) => Buffer.from(await files.open(undefined, id).arrayBuffer())));
  const tree = treeOf(await Promise.all(packs.map(indexOf)));
  const contents = new Map<string, Buffer>();
  for (const pack of packs) {
    await readPack(pack, async ({ path, chunks }) => {
      if (isUserPath(path) && tree.get(path)?.kind === "file") contents.set(shownPath(path), await buffer(chunks()));
    });
  }
  return Object.fromEntries(contents);
}
