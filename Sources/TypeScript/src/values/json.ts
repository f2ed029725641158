/** JSON as the cluster and other languages read it. This file also runs in browsers. */

import { NonRetryableError } from "../errors.ts";

// biome-ignore lint/suspicious/noExplicitAny: Data from outside has the type that `JSON.parse` gives it.
export type Json = any;

/** Text that is already JSON. */
export class RawJson {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Dates become text, bytes Base64, sets arrays, and maps objects. A big integer keeps all its digits. */
export function stringify(value: unknown, subject = "the value"): string {
  try {
    return write(value);
  } catch (error) {
    throw unstorable(subject, error);
  }
}

export function unstorable(subject: string, error: unknown): NonRetryableError {
  const reason = error instanceof RangeError ? "it is circular or too large" : (error as Error).message;
  return new NonRetryableError(`${subject} cannot be stored as JSON: ${reason}`);
}

function write(value: unknown): string {
  switch (typeof value) {
    case "string":
      // The cluster refuses half a surrogate pair, which `slice` can leave.
      return JSON.stringify(value.toWellFormed());
    case "number":
      if (!Number.isFinite(value)) throw new TypeError(`it contains ${value}`);
      // Without an exponent, `parse` would return a big integer.
      return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value);
    case "bigint":
    case "boolean":
      return String(value);
    case "undefined":
      return "null";
    case "object":
      return value === null ? "null" : writeObject(value);
    case "function":
    case "symbol":
      throw new TypeError(`it contains a ${typeof value}`);
  }
}

function writeObject(value: object): string {
  if (value instanceof RawJson) return value.text;
  if (value instanceof Promise) throw new TypeError("it contains a promise; await it");
  if (value instanceof Uint8Array) return `"${toBase64(value)}"`;
  if (value instanceof ArrayBuffer) return write(new Uint8Array(value));
  if (value instanceof Map) return write(Object.fromEntries(value));
  if ("toJSON" in value && typeof value.toJSON === "function") return write(value.toJSON());
  if (value instanceof Error) return write({ name: value.name, message: value.message });
  if (Symbol.iterator in value) return `[${Array.from(value as Iterable<unknown>, write).join(",")}]`;
  if (Symbol.toStringTag in value) throw new TypeError(`it contains a ${value[Symbol.toStringTag]}`);
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([name, member]) => `${write(name)}:${write(member)}`).join(",")}}`;
}

function toBase64(bytes: Uint8Array): string {
  const pieceBytes = 8_192;
  let binary = "";
  for (let start = 0; start < bytes.length; start += pieceBytes) {
    binary += String.fromCharCode(...bytes.subarray(start, start + pieceBytes));
  }
  return btoa(binary);
}

/** Like `JSON.parse`, but an integer that a number would round becomes a big integer. */
export function parse(text: string): Json {
  if (!/(?:^|[:,[\s])-?\d{16}/.test(text)) return JSON.parse(text);
  const marker = `${Math.random()}:`;
  let isInString = false;
  const quoted = text.replace(/\\.|"|-?\d[\d.eE+-]*/g, (token) => {
    if (token === '"') isInString = !isInString;
    const isRounded = !isInString && /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
    return isRounded ? `"${marker}${token}"` : token;
  });
  return JSON.parse(quoted, (_, value) =>
    typeof value === "string" && value.startsWith(marker) ? BigInt(value.slice(marker.length)) : value,
  );
}

/** Renames options such as `budgetUsd` to the API's `budget_usd`. Their values stay as they are. */
export function snakeCased(options: object): Record<string, unknown> {
  const rename = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [rename(name), value]));
}
