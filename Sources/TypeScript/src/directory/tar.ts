/** Writes and reads the pax form of tar, as far as packs use it. Names are Latin-1 text, as in `tree.ts`. */

import type { Item } from "./tree.ts";

const BLOCK = 512;
/** The offset and length of each field of a header. */
const FIELDS = {
  name: [0, 100],
  mode: [100, 8],
  uid: [108, 8],
  gid: [116, 8],
  size: [124, 12],
  mtime: [136, 12],
  checksum: [148, 8],
  type: [156, 1],
  target: [157, 100],
  magic: [257, 8],
  prefix: [345, 155],
} as const;
const MAGIC = "ustar\x0000";
const TYPES = { file: "0", link: "2", directory: "5" } as const;
const PAX_TYPE = "x";
const LARGEST_NUMBER = 8 ** 11 - 1;
const PAX_BYTES = 1 << 20;

export const END_OF_ARCHIVE = Buffer.alloc(2 * BLOCK);

type Field = keyof typeof FIELDS;

export interface Member {
  path: string;
  /** Only a link has its `content`. */
  item: Item;
  /** The bytes of a file. They are skipped unless they are read before the next member. */
  chunks(): AsyncGenerator<Buffer>;
}

export class InvalidArchive extends Error {}

/** The blocks that precede a member's bytes. */
export function headerOf(path: string, { kind, mode, microseconds, size, content }: Item): Buffer {
  const target = kind === "link" ? (content ?? "") : "";
  const isPlain = (text: string): boolean => /^[ -~]{0,100}$/.test(text);
  let records = isPlain(path) && isPlain(target) ? "" : recordOf("hdrcharset", "BINARY");
  if (!isPlain(path)) records += recordOf("path", path);
  if (!isPlain(target)) records += recordOf("linkpath", target);
  if (size > LARGEST_NUMBER) records += recordOf("size", String(size));
  records += recordOf("mtime", (microseconds / 1e6).toFixed(6));
  return Buffer.concat([
    blockOf({ name: "././@PaxHeader", type: PAX_TYPE, size: records.length }),
    Buffer.from(records, "latin1"),
    paddingOf(records.length),
    blockOf({ name: path, type: TYPES[kind], mode, size, mtime: Math.floor(microseconds / 1e6), target }),
  ]);
}

export function paddingOf(size: number): Buffer {
  return END_OF_ARCHIVE.subarray(0, (BLOCK - (size % BLOCK)) % BLOCK);
}

/** A record starts with its own length, which includes the digits of that length. */
function recordOf(key: string, value: string): string {
  const text = ` ${key}=${value}\n`;
  const digits = String(text.length + String(text.length).length).length;
  return text.length + digits + text;
}

function blockOf(values: Partial<Record<Field, string | number>>): Buffer {
  const block = Buffer.alloc(BLOCK);
  const write = (field: Field, value: string | number): void => {
    const [offset, length] = FIELDS[field];
    const octal = (number: number): string => (number < 0 || number > LARGEST_NUMBER ? 0 : number).toString(8);
    block.write(typeof value === "string" ? value : octal(value).padStart(length - 1, "0"), offset, length, "latin1");
  };
  for (const [field, value] of Object.entries({ mode: 0, uid: 0, gid: 0, mtime: 0, magic: MAGIC, ...values })) {
    write(field as Field, value);
  }
  write("checksum", checksumOf(block));
  return block;
}

/** The field of the checksum counts as spaces. */
function checksumOf(block: Buffer): number {
  const [start, length] = FIELDS.checksum;
  let sum = length * " ".charCodeAt(0);
  for (let index = 0; index < BLOCK; index++) if (index < start || index >= start + length) sum += block[index] ?? 0;
  return sum;
}

function textIn(block: Buffer, field: Field): string {
  const [offset, length] = FIELDS[field];
  return block.toString("latin1", offset, offset + length).split("\0", 1)[0] ?? "";
}

function numberIn(block: Buffer, field: Field): number {
  return Number.parseInt(textIn(block, field), 8);
}

export async function* membersOf(archive: AsyncIterable<Buffer>): AsyncGenerator<Member> {
  const input = new Input(archive[Symbol.asyncIterator]());
  let records = new Map<string, string>();
  for (let block = await input.read(BLOCK); block.some(Boolean); block = await input.read(BLOCK)) {
    if (numberIn(block, "checksum") !== checksumOf(block)) throw new InvalidArchive("a header has a wrong checksum");
    const size = Number(records.get("size") ?? numberIn(block, "size"));
    if (!Number.isSafeInteger(size) || size < 0) throw new InvalidArchive("a header has an invalid size");
    const end = input.position + size;
    if (textIn(block, "type") === PAX_TYPE && size <= PAX_BYTES) {
      records = recordsIn((await input.read(size)).toString("latin1"));
    } else {
      yield { ...describe(block, records, size), chunks: () => input.chunksUntil(end) };
      records = new Map();
    }
    for await (const _ of input.chunksUntil(end + paddingOf(size).length));
  }
}

function describe(block: Buffer, records: Map<string, string>, size: number): Omit<Member, "chunks"> {
  const prefix = textIn(block, "magic") === "ustar" ? textIn(block, "prefix") : "";
  const path = (records.get("path") ?? (prefix && `${prefix}/`) + textIn(block, "name")).replace(/\/$/, "");
  const kind = (["file", "link", "directory"] as const).find((each) => TYPES[each] === textIn(block, "type"));
  if (!kind) throw new InvalidArchive(`${JSON.stringify(path)} is not a file, a directory or a symbolic link`);
  const microseconds = Math.round(Number(records.get("mtime") ?? numberIn(block, "mtime")) * 1e6);
  const content = kind === "link" ? (records.get("linkpath") ?? textIn(block, "target")) : undefined;
  return { path, item: { kind, mode: numberIn(block, "mode") & 0o777, microseconds, size, content } };
}

function recordsIn(text: string): Map<string, string> {
  const records = new Map<string, string>();
  for (let rest = text; rest; ) {
    const length = Number.parseInt(rest, 10);
    const [, key, value] = /^\d+ ([^=]+)=(.*)\n$/s.exec(rest.slice(0, length)) ?? [];
    if (key === undefined || value === undefined) throw new InvalidArchive("a pax header has an invalid record");
    records.set(key, value);
    rest = rest.slice(length);
  }
  return records;
}

class Input {
  position = 0;
  readonly #source: AsyncIterator<Buffer>;
  #unread: Buffer = Buffer.alloc(0);

  constructor(source: AsyncIterator<Buffer>) {
    this.#source = source;
  }

  async read(length: number): Promise<Buffer> {
    const chunks: Buffer[] = [];
    for await (const chunk of this.chunksUntil(this.position + length)) chunks.push(chunk);
    return Buffer.concat(chunks);
  }

  async *chunksUntil(end: number): AsyncGenerator<Buffer> {
    while (this.position < end) {
      if (this.#unread.length === 0) {
        const { done, value } = await this.#source.next();
        if (done) throw new InvalidArchive("it ends too early");
        this.#unread = value;
      }
      const chunk = this.#unread.subarray(0, end - this.position);
      this.#unread = this.#unread.subarray(chunk.length);
      this.position += chunk.length;
      yield chunk;
    }
  }
}
