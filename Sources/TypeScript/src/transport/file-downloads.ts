/** Downloads a file, and checks it against its reference. This file also runs in browsers. */

import { AmasError } from "../errors.ts";
import type { FileReference } from "../values/file.ts";

/** Requests a file's bytes, and returns when the response has begun. */
export type Opener = (file: FileReference) => Promise<Response>;

const TRIES = 5;

/** A fault that another try may not have. */
class BrokenDownload extends AmasError {}

export function readFile(file: FileReference, open: Opener): Promise<Uint8Array<ArrayBuffer>> {
  return download(file, open, async (chunks) => {
    // The size in a reference is untrusted, so it allocates nothing before the bytes have arrived.
    const pieces: Uint8Array[] = [];
    for await (const chunk of chunks) pieces.push(chunk);
    const bytes = new Uint8Array(file.size);
    let offset = 0;
    for (const piece of pieces) {
      bytes.set(piece, offset);
      offset += piece.length;
    }
    // `crypto.subtle` exists only on HTTPS pages.
    if (crypto.subtle) checkDigest(file, new Uint8Array(await crypto.subtle.digest("SHA-256", bytes)));
    return bytes;
  });
}

/** Starts again if the transfer breaks, or if `consume` finds another digest. */
export async function download<Value>(
  file: FileReference,
  open: Opener,
  consume: (chunks: AsyncGenerator<Uint8Array>) => Promise<Value>,
): Promise<Value> {
  for (let tries = 1; ; tries++) {
    try {
      return await consume(chunksOf(file, open));
    } catch (error) {
      if (tries === TRIES || !(error instanceof BrokenDownload)) throw error;
    }
  }
}

export function checkDigest(file: FileReference, digest: Uint8Array): void {
  if (Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("") === file.sha256) return;
  throw new BrokenDownload(`the bytes of ${file.id} do not match the SHA-256 digest of its reference`);
}

async function* chunksOf(file: FileReference, open: Opener): AsyncGenerator<Uint8Array> {
  const reader = (await open(file)).body?.getReader();
  let size = 0;
  try {
    while (reader && size <= file.size) {
      const { value } = await reader.read();
      if (!value) break;
      size += value.length;
      yield value;
    }
  } catch (cause) {
    throw new BrokenDownload(`the download of ${file.id} has broken off`, { cause });
  } finally {
    await reader?.cancel().catch(() => {});
  }
  if (size !== file.size) throw new BrokenDownload(`${file.id} does not have the ${file.size} bytes of its reference`);
}
