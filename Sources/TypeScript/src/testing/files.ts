/** The files of the cluster in memory, with the server's rules for owners, names and types. */

import { createHash } from "node:crypto";
import { PACK_TYPE } from "../directory/pack-files.ts";
import { APIError } from "../errors.ts";
import { loadBuiltin } from "../transport/builtins.ts";
import { bytesOf, type StoredFile, type Upload } from "../transport/file-inputs.ts";
import { readPath, sourceOf } from "../transport/local-files.ts";
import { File, type FileReference, filesIn, idOfPlaceholder, withFiles } from "../values/file.ts";
import * as names from "../values/file-names.ts";
import type { Json } from "../values/json.ts";

/** A root task, a conversation or a customer. `undefined` is the test itself, which may read every file. */
type Owner = object | string | undefined;

interface Entry {
  reference: FileReference;
  /** An export has only references. */
  bytes?: Uint8Array;
}

const FILE_BYTES = 100 << 20;
/** A string in one of the places of a model request that can have a file. */
const FILE_MEMBER = /("(?:url|image_url|file_url|file_data|data)":\s*")(data:[^",]*;base64,)?([\w=]{66,68})"/g;
const TYPES_BY_EXTENSION = new Map(
  Object.entries({
    ".csv": "text/csv",
    ".docx": "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
    ".heic": "image/heic",
    ".heif": "image/heif",
    ".htm": "text/html",
    ".html": "text/html",
    ".json": "application/json",
    ".log": "text/plain",
    ".md": "text/markdown",
    ".mp3": "audio/mpeg",
    ".mp4": "video/mp4",
    ".svg": "image/svg+xml",
    ".txt": "text/plain",
    ".wav": "audio/wav",
    ".xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
    ".xml": "application/xml",
    ".zip": "application/zip",
  }),
);

export class MemoryFiles {
  /** What the test reads. */
  readonly source = sourceOf(async ({ id }) => this.open(undefined, id), loadBuiltin);
  /** The number of an owner is part of the IDs of its files. */
  readonly #owners = new Map<Owner, { number: number; entries: Map<string, Entry> }>();
  #lastNumber = 0;

  /** Copies JSON for the test, with files that it can read. */
  decode(json: Json): Json {
    return withFiles(json, this.source);
  }

  /** Stores a file of the test, for a task that it is about to submit, or for a conversation. */
  async upload(upload: Upload, owner?: Owner): Promise<File> {
    const bytes = await bytesOf(upload, (path) => readPath(path, loadBuiltin));
    return new File(this.create(owner, upload.name, upload.mediaType, bytes), this.source);
  }

  create(owner: Owner, givenName: string, givenType: string | undefined, bytes: Uint8Array): FileReference {
    if (bytes.length > FILE_BYTES && givenType !== PACK_TYPE) {
      throw new APIError(413, { type: "too_large", detail: `a file has at most ${FILE_BYTES >> 20} MiB` });
    }
    const { number, entries } = this.#filesOf(owner);
    const name = names.cleanName(givenName);
    const fields = { name, media_type: typeOf(name, givenType, bytes), size: bytes.length, sha256: digestOf(bytes) };
    const identity = ({ sha256, name, media_type }: typeof fields): string => `${sha256} ${media_type} ${name}`;
    // The replay of an export must get the ID that the cluster has chosen.
    const exported = [...entries.values()].find((each) => !each.bytes && identity(each.reference) === identity(fields));
    const id = exported?.reference.id ?? `file_${digestOf(`${number} ${identity(fields)}`).slice(0, 32)}`;
    const reference = { type: "amas.file" as const, id, ...fields };
    entries.set(id, { reference, bytes: Uint8Array.from(bytes) });
    return reference;
  }

  open(reader: Owner, id: string): Response {
    const entry = this.#find(reader, id);
    if (entry?.bytes)
      return new Response(entry.bytes as BodyInit, { headers: { "x-amas-sha256": entry.reference.sha256 } });
    const detail = entry ? "an export has no bytes of files; read them inside checkpoints" : "file not found";
    throw new APIError(404, { type: "not_found", detail });
  }

  /** Returns the references of a request's `files`, all of which the sender must be able to read. */
  resolve(sender: Owner, files: readonly StoredFile[] = []): FileReference[] {
    return files.map((file) => {
      const id = typeof file === "string" ? file : file.id;
      const entry = this.#find(sender, id);
      if (!entry) throw new APIError(422, { type: "validation", detail: `files: ${id} was not found` });
      return entry.reference;
    });
  }

  /** Copies the files that a sender names in JSON and may read. The default sender is the test. */
  share(json: Json, owner: Owner, sender?: Owner): void {
    for (const { id } of filesIn(json)) {
      const entry = this.#find(sender, id);
      if (entry) this.#filesOf(owner).entries.set(id, entry);
    }
  }

  /** Registers the references of an export. */
  restore(json: Json, owner: Owner): void {
    const { entries } = this.#filesOf(owner);
    for (const reference of filesIn(json))
      entries.set(reference.id, this.#find(undefined, reference.id) ?? { reference });
  }

  /** Returns the number of the owner's files. */
  erase(owner: Owner): number {
    const count = this.#owners.get(owner)?.entries.size ?? 0;
    this.#owners.delete(owner);
    return count;
  }

  /** Puts the bytes in place of each placeholder of a model request. Unlike the gateway, it keeps the block's form. */
  expand(reader: Owner, body: Uint8Array): Uint8Array {
    // Latin-1 keeps a body that is not text as it is.
    const text = Buffer.from(body).toString("latin1");
    const expanded = text.replace(FILE_MEMBER, (whole, start: string, scheme: string | undefined, base64: string) => {
      const id = idOfPlaceholder(base64);
      if (!id) return whole;
      const { reference, bytes } = this.#find(reader, id) ?? {};
      if (!bytes) throw new APIError(400, { type: "invalid_request", detail: `the task has no file ${id}` });
      return `${start}${scheme ? `data:${reference?.media_type};base64,` : ""}${Buffer.from(bytes).toString("base64")}"`;
    });
    return Buffer.from(expanded, "latin1");
  }

  #find(reader: Owner, id: string): Entry | undefined {
    const readable = reader ? [this.#filesOf(reader)] : [...this.#owners.values()];
    return readable.find(({ entries }) => entries.has(id))?.entries.get(id);
  }

  #filesOf(owner: Owner): { number: number; entries: Map<string, Entry> } {
    const files = this.#owners.get(owner) ?? { number: ++this.#lastNumber, entries: new Map() };
    this.#owners.set(owner, files);
    return files;
  }
}

function typeOf(name: string, given: string | undefined, bytes: Uint8Array): string {
  const claimed = names.specificType(given) ?? TYPES_BY_EXTENSION.get(names.splitExtension(name)[1].toLowerCase());
  return names.detectedType(bytes) ?? (claimed && !names.isDetectable(claimed) ? claimed : names.UNKNOWN_TYPE);
}

function digestOf(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest("hex");
}
