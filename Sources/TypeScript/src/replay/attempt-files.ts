/** Creates and reads files with the lease of an attempt. Both are safe to repeat, so neither is a checkpoint. */

import { NonRetryableError } from "../errors.ts";
import { loadBuiltin } from "../transport/builtins.ts";
import { bytesOf, type Upload, uploadQuery } from "../transport/file-inputs.ts";
import type { Lease } from "../transport/lease.ts";
import { readPath, sourceOf } from "../transport/local-files.ts";
import { File, type FileReference, type FileSource } from "../values/file.ts";
import { INTERNAL, withTrigger } from "./triggers.ts";

/** The part of an `Attempt` that its files need. */
interface Holder {
  readonly lease: Lease;
  requests: number;
}

export class AttemptFiles implements FileSource {
  readonly #attempt: Holder;
  readonly #source: FileSource;

  constructor(attempt: Holder) {
    this.#attempt = attempt;
    this.#source = sourceOf(
      ({ id }) => attempt.lease.download("file", { file_id: id }, `the read of ${id}`),
      loadBuiltin,
    );
  }

  get areAvailable(): boolean {
    return this.#attempt.lease.job.features?.includes("files") ?? false;
  }

  checkAvailable(): void {
    if (this.areAvailable) return;
    throw new NonRetryableError(
      "files need state machine version 14; finish the cluster's upgrade, and resume the task",
    );
  }

  create(upload: Upload): Promise<File> {
    return this.#transfer(async () => {
      this.checkAvailable();
      const bytes = await bytesOf(upload, (path) => readPath(path, loadBuiltin));
      const subject = `the file "${upload.name}"`;
      return new File(await this.#attempt.lease.upload(`create_file${uploadQuery(upload)}`, bytes, subject), this);
    });
  }

  read(file: FileReference): Promise<Uint8Array<ArrayBuffer>> {
    return this.#transfer(() => this.#source.read(file));
  }

  save(file: FileReference, path: string): Promise<string> {
    return this.#transfer(() => this.#source.save(file, path));
  }

  /**
   * A transfer keeps the agent in memory, and a replay waits for it. It runs as the package's own work, because web
   * streams leave promises open, which would count as the agent's work for ever.
   */
  async #transfer<Value>(action: () => Promise<Value>): Promise<Value> {
    this.#attempt.requests++;
    try {
      return await withTrigger(INTERNAL, action);
    } finally {
      this.#attempt.requests--;
    }
  }
}
