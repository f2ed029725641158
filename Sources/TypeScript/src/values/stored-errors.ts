/** Describes an error as JSON, and creates the copy that the agent gets in every attempt. */

import { inspect } from "node:util";
import { isNativeError } from "node:util/types";
import * as errors from "../errors.ts";
import { type Json, stringify } from "./json.ts";
import { clean } from "./text.ts";
import { fromTyped, toTyped } from "./typed.ts";

export type ErrorClass = abstract new (...parameters: never[]) => Error;

export interface StoredError {
  type: string;
  message: string;
  /** The class that the agent has first seen. A replay that saw another could take another branch. */
  restoredAs?: string;
  /** The thrown value, if it was no error. */
  thrown?: Json;
  stack?: string;
  properties: Record<string, Json>;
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
const BUILT_IN = { Error, AggregateError, RangeError, ReferenceError, SyntaxError, TypeError, URIError, DOMException };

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

export class ErrorClasses {
  readonly #prototypes = new Map<string, object>();
  readonly #names = new Map<object, string>();
  readonly #reported = new Set<string>();
  readonly #warn: (message: string) => void;

  constructor(classes: readonly ErrorClass[], warn: (message: string) => void) {
    this.#warn = warn;
    for (const [name, known] of Object.entries(BUILT_IN)) this.#add(name, known.prototype);
    // A library may have classes of the same names, such as `APIError`.
    for (const [name, known] of Object.entries(errors)) this.#add(`amas.${name}`, known.prototype);
    for (const known of classes) this.#add(known.name, known.prototype);
  }

  describe(error: unknown, bytes = ERROR_BYTES): StoredError {
    if (!isError(error)) {
      const message = fitted(
        typeof error === "string" ? error : inspect(storable(error, bytes), { depth: 0 }),
        bytes / 3,
      );
      return { type: typeof error, message, properties: {}, thrown: storable(error, bytes / 2) };
    }
    const stored: StoredError = {
      type: fitted(error.constructor.name, NAME_BYTES),
      message: fitted(String(error.message), bytes / 3),
      restoredAs: this.#knownClassOf(error),
      stack: fitted(String(error.stack ?? ""), bytes / 6),
      properties: { name: fitted(String(error.name), NAME_BYTES) },
    };
    const properties = { code: Reflect.get(error, "code"), ...error };
    for (const [name, value] of Object.entries(properties)) {
      if (value === undefined || ["name", "message", "stack", "cause", "__proto__"].includes(name)) continue;
      const json = storable(withoutSecret(name, value), bytes - SMALLEST_CAUSE_BYTES - sizeOf(stored) - sizeOf(name));
      if (json !== undefined) stored.properties[name] = json;
    }
    if (error instanceof AggregateError) {
      const count = Math.max(Math.floor((bytes - sizeOf(stored)) / SMALLEST_CAUSE_BYTES), 0);
      stored.members = [...error.errors].slice(0, count).map((member) => this.describe(member, SMALLEST_CAUSE_BYTES));
    }
    const rest = bytes - sizeOf(stored);
    if (error.cause !== undefined && rest >= SMALLEST_CAUSE_BYTES) stored.cause = this.describe(error.cause, rest);
    return stored;
  }

  restore(stored: StoredError): unknown {
    if (!stored.restoredAs) return stored.thrown === undefined ? stored.message : fromTyped(stored.thrown);
    const prototype = this.#prototypes.get(stored.restoredAs);
    if (!prototype) {
      throw new errors.Diverged(`a stored error has the class ${stored.restoredAs}; add it to the worker's errors`);
    }
    const error = new Error(stored.message, stored.cause && { cause: this.restore(stored.cause) });
    error.stack = stored.stack;
    if (stored.members)
      Reflect.set(
        error,
        "errors",
        stored.members.map((member) => this.restore(member)),
      );
    for (const [name, value] of Object.entries(stored.properties)) Reflect.set(error, name, fromTyped(value));
    return Object.setPrototypeOf(error, prototype);
  }

  #add(name: string, prototype: object): void {
    if (this.#names.has(prototype)) return;
    if (this.#prototypes.has(name)) throw new TypeError(`errors has two classes with the name ${name}`);
    this.#prototypes.set(name, prototype);
    this.#names.set(prototype, name);
  }

  #knownClassOf(error: Error): string {
    let prototype = Object.getPrototypeOf(error);
    while (prototype && !this.#names.has(prototype)) prototype = Object.getPrototypeOf(prototype);
    const known = this.#names.get(prototype) ?? "Error";
    const actual = error.constructor.name;
    if (prototype?.constructor !== error.constructor && actual !== known && !this.#reported.has(actual)) {
      this.#reported.add(actual);
      this.#warn(`checkpoints throw ${actual} as ${known}; for instanceof, add it to the worker's option errors`);
    }
    return known;
  }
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
