/** Describes an error as JSON, and creates the copy that the agent gets in every attempt. */

import { inspect } from "node:util";
import { isNativeError } from "node:util/types";
import { NonRetryableError } from "../errors.ts";
import type { ErrorClasses } from "./error-classes.ts";
import type { FileSource } from "./file.ts";
import { type Json, stringify } from "./json.ts";
import { clean } from "./text.ts";
import { fromTyped, toTyped } from "./typed.ts";

export interface StoredError {
  type: string;
  message: string;
  /** The class that the agent has first seen. A replay that saw another could take another branch. */
  restoredAs?: string;
  /** The thrown value, if it was no error. */
  thrown?: Json;
  stack?: string;
  properties: Record<string, Json>;
  /** The properties that are inherited or not enumerable, and those whose keys are from `Symbol.for`. */
  hidden?: Record<string, Json>;
  symbols?: Record<string, Json>;
  /** The properties that were `Headers`. */
  headers?: string[];
  /** The properties that were too large. */
  omitted?: string[];
  cause?: StoredError;
  /** The first errors of an `AggregateError`. */
  members?: StoredError[];
}

/** The cluster's limit is 16 KiB. The rest is for the names of the errors inside the checkpoint. */
const ERROR_BYTES = 12 << 10;
const SMALLEST_CAUSE_BYTES = 1 << 10;
const NAME_BYTES = 128;
const MOST_CAUSES = 8;
const SECRET_NAME =
  /authorization|password|secret|cookie|api.?key|-(key|token)$|(^|access.?|refresh.?|auth.?)token$|^_header$/i;
const SEPARATE_PROPERTIES = ["name", "message", "stack", "cause", "__proto__"];

export function isError(value: unknown): value is Error {
  return value instanceof Error || isNativeError(value);
}

/** The error and its causes, the outermost first. */
export function causesOf(error: unknown): unknown[] {
  const causes = [error];
  for (let last = error; isError(last) && last.cause !== undefined && causes.length < MOST_CAUSES; last = last.cause) {
    causes.push(last.cause);
  }
  return causes;
}

/** The same, with the members of an `AggregateError` and their causes. */
export function leavesOf(error: unknown): unknown[] {
  const members: unknown[] = error instanceof AggregateError ? (error.errors ?? []) : [];
  return [error, ...members].flatMap(causesOf);
}

export function toStored(error: unknown, classes: ErrorClasses, bytes = ERROR_BYTES): StoredError {
  if (!isError(error)) {
    const text = typeof error === "string" ? error : inspect(storable(error, bytes), { depth: 0 });
    return { type: typeof error, message: fitted(text, bytes / 3), properties: {}, thrown: storable(error, bytes / 2) };
  }
  const known = classes.classOf(error);
  const stored: StoredError = {
    type: fitted(error.constructor.name, NAME_BYTES),
    message: fitted(String(error.message), bytes / 3),
    restoredAs: known.name,
    stack: fitted(String(error.stack ?? ""), bytes / 6),
    properties: { name: fitted(String(error.name), NAME_BYTES) },
  };
  for (const [key, value, isHidden] of propertiesOf(error, known.prototype)) {
    const name = typeof key === "string" ? key : (Symbol.keyFor(key) ?? "");
    const isHeaders = typeof key === "string" && isHeadersObject(value);
    const plain = isHeaders ? Object.fromEntries(value) : withoutSecret(name, value);
    const json = storable(plain, bytes - SMALLEST_CAUSE_BYTES - sizeOf(stored) - sizeOf(name));
    const isOmitted = json === undefined && typeof key === "string" && typeof value === "string";
    if (isOmitted && sizeOf(stored) + sizeOf(name) < bytes) stored.omitted = [...(stored.omitted ?? []), name];
    if (json === undefined) continue;
    if (isHeaders) stored.headers = [...(stored.headers ?? []), name];
    const group = typeof key === "symbol" ? "symbols" : isHidden ? "hidden" : "properties";
    stored[group] = { ...stored[group], [name]: json };
  }
  if (error instanceof AggregateError) {
    const count = Math.max(Math.floor((bytes - sizeOf(stored)) / SMALLEST_CAUSE_BYTES), 0);
    stored.members = [...error.errors].slice(0, count).map((each) => toStored(each, classes, SMALLEST_CAUSE_BYTES));
  }
  const rest = bytes - sizeOf(stored);
  if (error.cause !== undefined && rest >= SMALLEST_CAUSE_BYTES) stored.cause = toStored(error.cause, classes, rest);
  return stored;
}

export function fromStored(stored: StoredError, classes: ErrorClasses, files: FileSource): unknown {
  if (!stored.restoredAs) return stored.thrown === undefined ? stored.message : fromTyped(stored.thrown, files);
  const prototype = classes.prototypeOf(stored.restoredAs, stored.properties.name);
  const error = new Error(stored.message, stored.cause && { cause: fromStored(stored.cause, classes, files) });
  error.stack = stored.stack;
  const define = (key: PropertyKey, value: unknown, enumerable: boolean): void =>
    void Object.defineProperty(error, key, { value, enumerable, writable: true, configurable: true });
  const members = stored.members?.map((member) => fromStored(member, classes, files));
  if (members) define("errors", members, true);
  for (const [name, value] of Object.entries(stored.properties)) define(name, fromTyped(value, files), true);
  for (const [name, value] of Object.entries(stored.hidden ?? {})) define(name, fromTyped(value, files), false);
  for (const [name, value] of Object.entries(stored.symbols ?? {}))
    define(Symbol.for(name), fromTyped(value, files), false);
  for (const name of stored.headers ?? []) Reflect.set(error, name, new Headers(Reflect.get(error, name)));
  for (const name of stored.omitted ?? []) {
    const get = (): never => {
      const remedy = "catch the error inside the checkpoint's function";
      throw new NonRetryableError(`the property ${name} of the error ${stored.type} was too large to store; ${remedy}`);
    };
    Object.defineProperty(error, name, { get, configurable: true });
  }
  return Object.setPrototypeOf(error, prototype);
}

/** Reading the global `Headers` would load all of `fetch`. */
function isHeadersObject(value: unknown): value is Iterable<[string, string]> {
  return Object.prototype.toString.call(value) === "[object Headers]";
}

/**
 * All that a copy with the `known` prototype would lack, with whether it is hidden from `Object.keys`. The marks by which
 * libraries recognise their errors come first, so that no large property displaces them.
 */
function propertiesOf(error: Error, known: object): [string | symbol, unknown, boolean][] {
  const found = new Map<string | symbol, boolean>([["code", false]]);
  let isInherited = false;
  for (let owner: object | null = error; owner && !isBuiltIn(owner); owner = Object.getPrototypeOf(owner)) {
    isInherited ||= owner === known;
    for (const key of Reflect.ownKeys(owner)) {
      const { get, value, enumerable } = Object.getOwnPropertyDescriptor(owner, key) ?? {};
      if (typeof key === "symbol" && !Symbol.keyFor(key)) {
        if (owner === error && enumerable && value === true) throw privateMark(error, key);
      } else if (!found.has(key) && (get || !isInherited)) {
        // A getter is read now, because a copy has no private fields.
        found.set(key, !(owner === error && enumerable));
      }
    }
  }
  for (const key of [...SEPARATE_PROPERTIES, ...(error instanceof AggregateError ? ["errors"] : [])]) found.delete(key);
  return [...found]
    .map(([key, isHidden]): [string | symbol, unknown, boolean] => [key, read(error, key), isHidden])
    .filter(([, value]) => value !== undefined && typeof value !== "function")
    .sort(([, first], [, second]) => Number(second === true) - Number(first === true));
}

function isBuiltIn(prototype: object): boolean {
  return [Error.prototype, DOMException.prototype].includes(prototype as Error) || !Object.getPrototypeOf(prototype);
}

function read(error: Error, key: PropertyKey): unknown {
  try {
    return Reflect.get(error, key);
  } catch {
    return undefined;
  }
}

function privateMark(error: Error, key: symbol): NonRetryableError {
  return new NonRetryableError(
    `a replay could not restore the mark ${String(key)} of the error ${error.name}. Catch the error inside the ` +
      "checkpoint's function, or create the mark with Symbol.for.",
    { cause: error },
  );
}

/** The error of an HTTP client often has the credentials of its request. */
function withoutSecret(name: string, value: unknown): unknown {
  return typeof value === "string" && SECRET_NAME.test(name) ? "[redacted]" : value;
}

function sizeOf(value: unknown): number {
  return Buffer.byteLength(stringify(value));
}

/** Escapes can make the JSON of a text six times as long. */
function fitted(text: string, bytes: number): string {
  const cut = clean(text, Math.floor(bytes));
  return sizeOf(cut) <= bytes * 1.25 ? cut : clean(text, Math.floor(bytes / 6));
}

/** Of an object that cannot be stored, such as an HTTP response, it keeps the short strings and the numbers. */
function storable(value: unknown, bytes: number): Json | undefined {
  for (const select of [(): unknown => value, (): unknown => primitivesOf(value)]) {
    try {
      const json = JSON.parse(JSON.stringify(toTyped(select(), "the property"), withoutSecret));
      if (sizeOf(json) <= bytes) return json;
    } catch {
      // The error is stored without it.
    }
  }
  return undefined;
}

function primitivesOf(value: unknown): unknown {
  if (value === null || typeof value !== "object" || Array.isArray(value)) return value;
  const primitives: Record<string, unknown> = {};
  for (const name in value) {
    const member = Reflect.get(value, name);
    const isShort = typeof member === "string" && member.length <= NAME_BYTES;
    if (isShort || typeof member === "number" || typeof member === "boolean") primitives[name] = member;
  }
  return primitives;
}
