/** Downloads an upload that a task names. */

import { createHash, randomUUID } from "node:crypto";
import { rename, rm, writeFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { AmasError, NonRetryableError } from "../errors.ts";
import type { Attempt } from "../replay/attempt.ts";

const TRIES = 5;

export function readUpload(attempt: Attempt, upload: string | null): Promise<Uint8Array> {
  return download(attempt, upload, buffer);
}

export async function saveUpload(attempt: Attempt, upload: string | null, path: string): Promise<void> {
  const partial = `${path}.${randomUUID()}`;
  try {
    await download(attempt, upload, (chunks) => writeFile(partial, chunks));
    await rename(partial, path);
  } finally {
    await rm(partial, { force: true });
  }
}

/** Starts again if the transfer breaks or the digest differs. */
async function download<Value>(
  attempt: Attempt,
  upload: string | null,
  consume: (chunks: AsyncGenerator<Uint8Array>) => Promise<Value>,
): Promise<Value> {
  if (!upload?.startsWith("upload:")) throw new NonRetryableError(`${upload} is not an upload; pass an upload:ID`);
  for (let tries = 1; ; tries++) {
    attempt.requests++;
    try {
      return await consume(verified(await attempt.lease.download("upload", { upload_id: upload.split(":")[1] })));
    } catch (error) {
      if (tries === TRIES || !(error instanceof AmasError)) throw error;
    } finally {
      attempt.requests--;
    }
  }
}

async function* verified(response: Response): AsyncGenerator<Uint8Array> {
  const hash = createHash("sha256");
  try {
    for await (const chunk of response.body ?? []) {
      hash.update(chunk);
      yield chunk;
    }
  } catch (cause) {
    throw new AmasError("the download of an upload has broken off", { cause });
  }
  if (hash.digest("hex") !== response.headers.get("x-amas-sha256")) {
    throw new AmasError("the bytes of an upload do not match their SHA-256 digest");
  }
}
