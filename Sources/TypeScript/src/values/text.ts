import { createHash } from "node:crypto";
import { parse, stringify } from "./json.ts";

const URL_NAMESPACE = Buffer.from("6ba7b8119dad11d180b400c04fd430c8", "hex");

/** Cuts a text to a number of bytes, and replaces the characters that the API rejects. */
export function clean(text: string, bytes: number): string {
  const valid = text.slice(0, bytes).replaceAll("\0", "?").toWellFormed();
  if (Buffer.byteLength(valid) <= bytes) return valid;
  return valid.slice(0, new TextEncoder().encodeInto(valid, new Uint8Array(bytes)).read);
}

export function digest(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest("hex").slice(0, 16);
}

/** The digest of a value's JSON, whatever the order of its members. */
export function digestOfValue(value: unknown, subject: string): string {
  return digest(stringify(sorted(parse(stringify(value, subject)))));
}

function sorted(value: unknown): unknown {
  if (value === null || typeof value !== "object") return value;
  if (Array.isArray(value)) return value.map(sorted);
  const members = Object.entries(value).sort(([first], [second]) => (first < second ? -1 : 1));
  return Object.fromEntries(members.map(([name, member]) => [name, sorted(member)]));
}

/** A UUID of version 5. */
export function uuidOf(text: string): string {
  const bytes = createHash("sha1").update(URL_NAMESPACE).update(text).digest();
  bytes[6] = (bytes.readUInt8(6) & 0x0f) | 0x50;
  bytes[8] = (bytes.readUInt8(8) & 0x3f) | 0x80;
  return bytes.toString("hex", 0, 16).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
