/** Turns what users pass as files into uploads. This file also runs in browsers. */

import { type FileReference, isFileId, isReference } from "../values/file.ts";
import { cleanName, specificType, UNKNOWN_TYPE } from "../values/file-names.ts";

/** The content of a new file. A string is a local path. */
export type FileContent = Uint8Array | ArrayBuffer | Blob | string;

/** Describes a new file. */
export interface FileOptions {
  /** The file's name. It is required unless the content is a path or a `Blob`. */
  name?: string;
  /** By default the cluster derives it from the bytes and the name. */
  mediaType?: string;
}

/** A file to upload, with its bytes as `data` or at a local `path`. */
export type NewFile = FileOptions & ({ data: Exclude<FileContent, string> } | { path: string });

/** A `File`, a local path, an `upload:ID`, a `Blob` or a web `File`, `{ name, data }`, or `{ name, path }`. */
export type FileInput = FileReference | string | Blob | NewFile;

/** A checked `NewFile`. */
export interface Upload {
  name: string;
  mediaType: string | undefined;
  data: Uint8Array | Blob | { path: string };
}

/** What a request's `files` can have. */
export type StoredFile = FileReference | string;

export const UPLOAD_HEADERS = { "content-type": UNKNOWN_TYPE };

const MOST_FILES = 100;

/** Checks all elements before any is uploaded. */
export function checkFiles(files: Iterable<FileInput> | undefined): (StoredFile | Upload)[] {
  if (files === undefined || files === null) return [];
  if (typeof files !== "object" || !(Symbol.iterator in files) || ArrayBuffer.isView(files)) {
    throw new TypeError('files must be a list, such as ["bag.jpg"]');
  }
  const checked = Array.from(files, checkFile);
  if (checked.length <= MOST_FILES) return checked;
  throw new RangeError(`files has ${checked.length} elements; the limit is ${MOST_FILES}`);
}

function checkFile(file: FileInput): StoredFile | Upload {
  if (typeof file === "string") return file.startsWith("upload:") || isFileId(file) ? file : uploadOf(file);
  if (isReference(file)) return file;
  if (isBlob(file)) return uploadOf(file);
  const { data, path }: { data?: unknown; path?: unknown } = { ...file };
  // Text in `data` may be untrusted, so it never names a local file.
  if (data && typeof data !== "string") return uploadOf(data as FileContent, file);
  if (typeof path === "string") return uploadOf(path, file);
  throw new TypeError("an element of files must be a File, a path, an upload:ID, a Blob, or { name, data } with bytes");
}

export function isUpload(file: StoredFile | Upload): file is Upload {
  return typeof file !== "string" && "data" in file;
}

export function uploadOf(content: FileContent, options: FileOptions = {}): Upload {
  const data = dataOf(content);
  const own: FileOptions = isBlob(data) ? { name: (data as File).name ?? "", mediaType: data.type } : {};
  const name = options.name ?? (typeof content === "string" ? content : own.name);
  if (typeof name !== "string") throw new TypeError('a new file needs a name, such as { name: "claim.pdf" }');
  // The name becomes part of a URL, whose length is limited.
  return { name: cleanName(name), mediaType: specificType(options.mediaType ?? own.mediaType), data };
}

function dataOf(content: FileContent): Upload["data"] {
  if (typeof content === "string") return { path: content };
  if (isBlob(content)) return content;
  // The caller may change its bytes before they are sent, or between two tries.
  if (ArrayBuffer.isView(content)) {
    return new Uint8Array(content.buffer, content.byteOffset, content.byteLength).slice();
  }
  if (content instanceof ArrayBuffer) return new Uint8Array(content.slice(0));
  throw new TypeError("the content of a file must be bytes, a Blob or a path");
}

/** It also recognises the `Blob` of another frame or of a library. */
export function isBlob(value: unknown): value is Blob {
  return typeof (value as Blob | undefined)?.arrayBuffer === "function";
}

export async function bytesOf({ data }: Upload, readPath: (path: string) => Promise<Uint8Array>): Promise<Uint8Array> {
  if (isBlob(data)) return new Uint8Array(await data.arrayBuffer());
  return "path" in data ? readPath(data.path) : data;
}

/** The query of an upload. `URLSearchParams` would write a space as `+`. */
export function uploadQuery({ name, mediaType }: Omit<Upload, "data">, others: object = {}): string {
  const given = Object.entries({ name, media_type: mediaType, ...others }).filter(([, value]) => value !== undefined);
  return `?${given.map(([field, value]) => `${field}=${encodeURIComponent(String(value))}`).join("&")}`;
}

/** Uploads the new files one by one, and returns a request's `files`. An older cluster would reject an empty list. */
export async function storeFiles(
  files: readonly (StoredFile | Upload)[],
  store: (upload: Upload) => Promise<FileReference>,
): Promise<StoredFile[] | undefined> {
  const stored: StoredFile[] = [];
  for (const file of files) stored.push(isUpload(file) ? await store(file) : file);
  return stored.length > 0 ? stored : undefined;
}
