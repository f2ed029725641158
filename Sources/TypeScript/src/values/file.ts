/** A file as a value. This file also runs in browsers. */

import { brand } from "./brands.ts";
import type { Json } from "./json.ts";

/** The JSON of a file, which is the same in every language. */
export interface FileReference {
  /** Marks the JSON of a file. */
  readonly type: "amas.file";
  /** `file_` and 32 hexadecimal digits. */
  readonly id: string;
  /** Untrusted text. */
  readonly name: string;
  /** Such as `image/jpeg`. */
  readonly media_type: string;
  /** In bytes. */
  readonly size: number;
  /** The digest of the bytes, in hexadecimal. */
  readonly sha256: string;
}

/** Where a file gets its bytes: from the lease, the client or the token that has received it. */
export interface FileSource {
  read(file: FileReference): Promise<Uint8Array<ArrayBuffer>>;
  save(file: FileReference, path: string): Promise<string>;
}

/** The gateway replaces these bytes, followed by a file's ID, with the file. */
export const PLACEHOLDER_SCHEME = "amas-file://";

const FILE_ID = /^file_[0-9a-f]{32}$/;
const DIGEST = /^[0-9a-f]{64}$/;
const REFERENCE_FIELDS = 6;

/**
 * An immutable reference to bytes in the cluster's file store. It is valid wherever a value is. It is not the web's
 * `File`; where you need both, write `import { File as StoredFile } from "amas"`.
 */
export class File implements FileReference {
  // The own properties are those of the JSON, so that a structured clone is still a reference.
  readonly type = "amas.file";
  readonly id: string;
  /** Untrusted text. `save` turns it into a safe name. */
  readonly name: string;
  /** The JSON's name for `mediaType`. */
  readonly media_type: string;
  /** In bytes. */
  readonly size: number;
  /** The digest of the bytes, in hexadecimal. */
  readonly sha256: string;
  readonly #source: FileSource;

  /** @internal */
  constructor(reference: FileReference, source: FileSource) {
    if (typeof source?.read !== "function") {
      throw new TypeError("create a file with ctx.createFile or client.createFile; this is not the web's File");
    }
    this.id = reference.id;
    this.name = reference.name;
    this.media_type = reference.media_type;
    this.size = reference.size;
    this.sha256 = reference.sha256;
    this.#source = source;
    Object.freeze(this);
  }

  /** Such as `image/jpeg`. The cluster has checked it against the bytes of images and PDFs. */
  get mediaType(): string {
    return this.media_type;
  }

  /** A short data URL for a request to `ctx.baseUrl`, where the gateway replaces it with the bytes. */
  get url(): string {
    return `data:${this.media_type};base64,${placeholderOf(this)}`;
  }

  /** Downloads the bytes, and checks their size and digest. */
  read(): Promise<Uint8Array<ArrayBuffer>> {
    return this.#source.read(this);
  }

  /**
   * Streams the bytes to a local file, which appears only when they have been checked.
   * @param path The file to create or replace, or a directory that exists or ends with a slash. In a directory, the
   *   file gets a safe form of its name, and replaces no other file.
   * @returns The path of the file.
   */
  save(path: string): Promise<string> {
    return this.#source.save(this, path);
  }
}

brand({ File });

/** In Base64. */
export function placeholderOf(file: FileReference): string {
  return btoa(PLACEHOLDER_SCHEME + file.id);
}

/** Returns nothing unless the text is the Base64 of a placeholder. */
export function idOfPlaceholder(text: unknown): string | undefined {
  if (typeof text !== "string" || !/^[A-Za-z0-9]{66}(==)?$/.test(text)) return undefined;
  const decoded = atob(text);
  const id = decoded.slice(PLACEHOLDER_SCHEME.length);
  return decoded.startsWith(PLACEHOLDER_SCHEME) && isFileId(id) ? id : undefined;
}

export function isFileId(text: unknown): boolean {
  return typeof text === "string" && FILE_ID.test(text);
}

/** An object with further members stays ordinary data, because a `File` would lose them. */
export function isReference(value: Json): value is FileReference {
  return (
    value?.type === "amas.file" &&
    isFileId(value.id) &&
    typeof value.name === "string" &&
    typeof value.media_type === "string" &&
    Number.isSafeInteger(value.size) &&
    value.size >= 0 &&
    typeof value.sha256 === "string" &&
    DIGEST.test(value.sha256) &&
    Object.keys(value).length === REFERENCE_FIELDS
  );
}

/** Copies JSON, with a `File` in place of each reference. */
export function withFiles(json: Json, source: FileSource): Json {
  if (json === null || typeof json !== "object") return json;
  if (Array.isArray(json)) return json.map((item) => withFiles(item, source));
  if (isReference(json)) return new File(json, source);
  return Object.fromEntries(Object.entries(json).map(([name, member]) => [name, withFiles(member, source)]));
}

/** The files or references at any depth of JSON, each once. */
export function filesIn<Found extends FileReference = File>(json: Json): Found[] {
  const found = new Map<string, FileReference>();
  const visit = (value: Json): void => {
    if (value === null || typeof value !== "object" || ArrayBuffer.isView(value)) return;
    if (isReference(value)) found.set(value.id, value);
    else Object.values(value).forEach(visit);
  };
  visit(json);
  return [...found.values()] as Found[];
}
