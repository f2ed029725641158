/** Values that come back with their types. What JSON lacks is stored as `{"$type": NAME, "value": …}`. */

import { isDate, isMap, isSet, isUint8Array } from "node:util/types";
import { NonRetryableError } from "../errors.ts";
import { File, type FileSource, isReference } from "./file.ts";
import { type Json, unstorable } from "./json.ts";

const TAG = "$type";

const restorers: Record<string, (value: Json) => unknown> = {
  undefined: () => undefined,
  number: Number,
  bigint: BigInt,
  datetime: (text) => new Date(text ?? Number.NaN),
  url: (text) => new URL(text),
  buffer: (text) => Buffer.from(text, "base64"),
  bytes: (text) => new Uint8Array(Buffer.from(text, "base64")),
  set: (items) => new Set(items),
  map: (pairs) => new Map(pairs),
  pairs: Object.fromEntries,
  array: ({ items, fields }) => Object.defineProperties(items, Object.getOwnPropertyDescriptors(fields)),
};

export function toTyped(value: unknown, subject: string): Json {
  try {
    return convert(value);
  } catch (error) {
    throw unstorable(subject, error);
  }
}

/** The result shares no object with its argument. */
export function fromTyped(stored: Json, files: FileSource): Json {
  if (stored === null || typeof stored !== "object") return stored;
  if (Array.isArray(stored)) return stored.map((item) => fromTyped(item, files));
  if (isReference(stored)) return new File(stored, files);
  if (!(TAG in stored)) {
    return Object.fromEntries(Object.entries(stored).map(([name, member]) => [name, fromTyped(member, files)]));
  }
  if (!Object.hasOwn(restorers, stored[TAG])) {
    throw new NonRetryableError(`a stored value has the type ${stored[TAG]}, which TypeScript cannot restore`);
  }
  return restorers[stored[TAG]]?.(fromTyped(stored.value, files));
}

/** Another stored form of a plain object from `toTyped`, for one whose members would be mistaken for a marker. */
export function escaped(stored: object): Json {
  return { [TAG]: "pairs", value: Object.entries(stored) };
}

function tagged(type: string, value: unknown): Json {
  return { [TAG]: type, value: convert(value) };
}

function convert(value: unknown): Json {
  switch (typeof value) {
    case "string":
      return value.toWellFormed();
    case "boolean":
      return value;
    case "number":
      // The addition turns -0 into 0, as JSON does.
      return Number.isFinite(value) ? value + 0 : tagged("number", String(value));
    case "bigint":
      return tagged("bigint", String(value));
    case "undefined":
      return tagged("undefined", null);
    case "object":
      return value === null ? null : convertObject(value);
    case "function":
    case "symbol":
      throw new TypeError(`it contains a ${typeof value}`);
  }
}

function convertObject(value: object): Json {
  if (Array.isArray(value)) return convertArray(value);
  if (value instanceof File) return { ...value };
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null || Object.getPrototypeOf(prototype) === null) {
    const members = Object.entries(value).filter(([, member]) => member !== undefined);
    if (TAG in value) return tagged("pairs", members);
    return Object.fromEntries(members.map(([name, member]) => [name.toWellFormed(), convert(member)]));
  }
  checkStandardClass(value);
  if (isDate(value)) return tagged("datetime", value.toJSON());
  if (isUint8Array(value)) {
    return tagged(Buffer.isBuffer(value) ? "buffer" : "bytes", Buffer.from(value).toString("base64"));
  }
  if (isSet(value)) return tagged("set", [...value]);
  if (isMap(value)) return tagged("map", [...value]);
  if (value instanceof URL) return tagged("url", value.href);
  throw notRestorable(value);
}

/** The result of a regular expression has further fields, such as `groups`. */
function convertArray(array: unknown[]): Json {
  if (!isDirectInstance(array)) throw notRestorable(array);
  // The indices come first, and then `length`.
  const names = Object.getOwnPropertyNames(array);
  const fields = names.slice(names.lastIndexOf("length") + 1).map((name) => [name, Reflect.get(array, name)]);
  if (fields.length === 0) return Array.from(array, convert);
  return tagged("array", { items: [...array], fields: Object.fromEntries(fields) });
}

/** A subclass, or a field that was added to a map, would not come back. */
function checkStandardClass(value: object): void {
  if (isUint8Array(value)) {
    const prototype = Object.getPrototypeOf(value);
    if (prototype !== Buffer.prototype && !Object.hasOwn(prototype, "BYTES_PER_ELEMENT")) throw notRestorable(value);
  } else if (!isDirectInstance(value) || Object.keys(value).length > 0) {
    throw notRestorable(value);
  }
}

/** Whether its class extends only `Object`, also if that is of another realm, as in a test runner. */
function isDirectInstance(value: object): boolean {
  const base = Object.getPrototypeOf(Object.getPrototypeOf(value) ?? {});
  return base !== null && Object.getPrototypeOf(base) === null;
}

function notRestorable(value: object): TypeError {
  return new TypeError(`a replay could not restore this instance of ${value.constructor?.name}; use plain data`);
}
