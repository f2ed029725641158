/** Moves packs between the cluster and local files, and finds the pack that has a file's bytes. */

import { createHash, randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { NonRetryableError } from "../errors.ts";
import { uploadQuery } from "../transport/file-inputs.ts";
import type { Lease } from "../transport/lease.ts";
import { indexOf, PACK_TYPE, type PackIndex, treeOf } from "./pack-files.ts";
import { InvalidArchive } from "./tar.ts";
import type { Item, Tree } from "./tree.ts";

const MOST_PACKS = 32;
const DOWNLOAD_TRIES = 5;

/** The IDs of packs, oldest first. */
export type Snapshot = readonly string[];

export interface Pack extends PackIndex {
  /** Only a pack that the cluster has stored has one. */
  id?: string;
  /** The local file, unless it was removed to save space. */
  file?: string;
  bytes: number;
}

export class PackStore {
  readonly #lease: Lease;
  readonly #directory: string;
  readonly #isExcluded: (path: string) => boolean;
  readonly #stored = new Map<string, Pack>();
  readonly #sources = new WeakMap<Item, Pack>();
  #lastTree?: { snapshot: Snapshot; tree: Tree };

  constructor(lease: Lease, directory: string, isExcluded: (path: string) => boolean) {
    this.#lease = lease;
    this.#directory = directory;
    this.#isExcluded = isExcluded;
  }

  newFile(): string {
    return join(this.#directory, randomUUID());
  }

  async add(file: string, index: PackIndex): Promise<Pack> {
    const pack = { ...index, file, bytes: (await stat(file)).size };
    for (const item of index.items.values()) this.#sources.set(item, pack);
    return pack;
  }

  sourceOf(item: Item): Pack {
    const pack = this.#sources.get(item);
    if (!pack) throw new Error("a file of ctx.directory is in no pack");
    return pack;
  }

  async fileOf(pack: Pack): Promise<string> {
    pack.file ??= await this.#download(pack.id as string);
    return pack.file;
  }

  async treeOf(snapshot: Snapshot): Promise<Tree> {
    if (this.#lastTree?.snapshot === snapshot) return this.#lastTree.tree;
    try {
      const packs: Pack[] = [];
      for (const id of snapshot) packs.push(await this.#load(id));
      this.#lastTree = { snapshot, tree: treeOf(packs, this.#isExcluded) };
      return this.#lastTree.tree;
    } catch (error) {
      const isInvalid = error instanceof InvalidArchive || (error as NodeJS.ErrnoException).code?.startsWith?.("Z_");
      throw isInvalid
        ? new NonRetryableError(`a pack of ctx.directory is invalid: ${(error as Error).message}`)
        : error;
    }
  }

  /** The packs that the next snapshot keeps. Its new pack replaces the others. */
  async keptOf(snapshot: Snapshot): Promise<Snapshot> {
    if (snapshot.length < MOST_PACKS) return snapshot;
    const costs: number[] = [];
    let mergedBytes = 0;
    for (const id of snapshot.toReversed()) {
      mergedBytes += (await this.#load(id)).bytes;
      // With n free places, about n * n / 2 further packs can be written before this merge's result is rewritten.
      costs.push(mergedBytes / (costs.length + 1) ** 2);
    }
    return snapshot.slice(0, -1 - costs.indexOf(Math.min(...costs)));
  }

  /** Returns the pack's ID. It waits while the file store is down. */
  async upload(pack: Pack): Promise<string> {
    const file = await this.fileOf(pack);
    const name = `directory-${this.#lease.job.task_id}.tar.gz`;
    const call = `create_file${uploadQuery({ name, mediaType: PACK_TYPE })}`;
    const source = { length: pack.bytes, open: () => createReadStream(file) };
    const { id } = await this.#lease.uploadStream(call, source, "a pack of ctx.directory");
    pack.id = id;
    this.#stored.set(id, pack);
    return id;
  }

  /** Removes the local files of packs that a merge has replaced. A rollback can download them again. */
  async evict(ids: Snapshot): Promise<void> {
    for (const pack of ids.flatMap((id) => this.#stored.get(id) ?? [])) {
      if (pack.file) await rm(pack.file);
      pack.file = undefined;
    }
  }

  async #load(id: string): Promise<Pack> {
    const known = this.#stored.get(id);
    if (known) return known;
    const file = await this.#download(id);
    const pack = await this.add(file, await indexOf(file));
    pack.id = id;
    this.#stored.set(id, pack);
    return pack;
  }

  async #download(id: string): Promise<string> {
    const file = this.newFile();
    let cause: unknown;
    for (let tries = 0; tries < DOWNLOAD_TRIES; tries++) {
      const response = await this.#lease.download("file", { file_id: id }, `the read of ctx.directory's pack ${id}`);
      const hash = createHash("sha256");
      async function* chunks(): AsyncGenerator<Uint8Array> {
        for await (const chunk of response.body ?? []) {
          hash.update(chunk);
          yield chunk;
        }
      }
      try {
        await writeFile(file, chunks());
        if (hash.digest("hex") === response.headers.get("x-amas-sha256")) return file;
      } catch (error) {
        cause = error;
      }
    }
    throw new Error(`cannot download ctx.directory's pack ${id}: ${cause ?? "its digest is wrong"}`, { cause });
  }
}
