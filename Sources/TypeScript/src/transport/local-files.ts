/** Reads and writes local files. Node's modules come from a loader, so that `amas/client` imports none. */

import type * as hashes from "node:crypto";
import type * as files from "node:fs/promises";
import type * as paths from "node:path";
import type { FileReference, FileSource } from "../values/file.ts";
import { cleanName, splitExtension } from "../values/file-names.ts";
import type { Loader } from "./dev-node.ts";
import { checkDigest, download, type Opener, readFile } from "./file-downloads.ts";

/** It leaves room for a prefix and a number. */
const SAVED_NAME_BYTES = 240;
/** A hidden file may be configuration, a leading dash is an option to a program, and the others are Windows devices. */
const SPECIAL_NAME = /^[.-]|^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i;

export function sourceOf(open: Opener, load: Loader): FileSource {
  return { read: (file) => readFile(file, open), save: (file, path) => saveFile(file, path, open, load) };
}

export function readPath(path: string, load: Loader): Promise<Uint8Array> {
  return fileSystem(load, "read a file; upload its bytes").readFile(path);
}

async function saveFile(file: FileReference, path: string, open: Opener, load: Loader): Promise<string> {
  const { mkdir, rename, rm, stat, writeFile } = fileSystem(load, "write a file; use read()");
  const { createHash, randomUUID } = load<typeof hashes>("node:crypto");
  const { dirname, join } = load<typeof paths>("node:path");
  if (path.endsWith("/")) await mkdir(path, { recursive: true });
  const isDirectory = (await stat(path).catch(() => undefined))?.isDirectory();
  const partial = join(isDirectory ? path : dirname(path), `.amas-${randomUUID()}.partial`);
  async function* checked(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const hash = createHash("sha256");
    for await (const chunk of chunks) {
      hash.update(chunk);
      yield chunk;
    }
    checkDigest(file, hash.digest());
  }
  try {
    await download(file, open, (chunks) => writeFile(partial, checked(chunks)));
    const target = isDirectory ? await reserve(path, file.name, load) : path;
    await rename(partial, target);
    return target;
  } finally {
    await rm(partial, { force: true });
  }
}

/** Creates an empty file with the first free name of `bag.jpg`, `bag-2.jpg` and so on. It follows no link. */
async function reserve(directory: string, name: string, load: Loader): Promise<string> {
  const plain = cleanName(name, SAVED_NAME_BYTES).replace(/[<>:"|?*]|[. ]$/g, "_");
  const [stem, extension] = splitExtension(SPECIAL_NAME.test(plain) ? `_${plain}` : plain);
  for (let number = 1; ; number++) {
    const path = load<typeof paths>("node:path").join(directory, stem + (number > 1 ? `-${number}` : "") + extension);
    try {
      await load<typeof files>("node:fs/promises").writeFile(path, "", { flag: "wx" });
      return path;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
  }
}

function fileSystem(load: Loader, action: string): typeof files {
  const module = load<typeof files | undefined>("node:fs/promises");
  if (!module) throw new TypeError(`this runtime cannot ${action}`);
  return module;
}
