/** Gives each error class that a worker knows a name, under which another build of its code finds it. */

import * as errors from "../errors.ts";
import { BRAND } from "./brands.ts";
import { digest } from "./text.ts";

export type ErrorClass = abstract new (...parameters: never[]) => Error;

/** A minifier keeps the keys of an object, but renames the classes of a list. */
export type KnownErrors = readonly ErrorClass[] | Readonly<Record<string, ErrorClass>>;

const BUILT_IN = { Error, AggregateError, RangeError, ReferenceError, SyntaxError, TypeError, URIError, DOMException };
const LONGEST_MINIFIED_NAME = 3;

/**
 * A class with a minified name is identified by its position and by the texts in its source code, so that a changed list
 * fails the step instead of restoring another class.
 */
export function namedClasses(known: KnownErrors): [string, ErrorClass][] {
  if (!Array.isArray(known)) return Object.entries(known);
  return known.map((each, index) => {
    if (each.name.length > LONGEST_MINIFIED_NAME) return [each.name, each];
    const texts = [...String(each).matchAll(/(["'`])(.*?)\1/g)].map((match) => match[2]);
    return [`number ${index + 1} of ${known.length} (${digest(JSON.stringify(texts))})`, each];
  });
}

export class ErrorClasses {
  readonly #prototypes = new Map<string, object>();
  readonly #names = new Map<object, string>();
  readonly #reported = new Set<string>();
  readonly #warn: (message: string) => void;

  constructor(classes: readonly [string, ErrorClass][], warn: (message: string) => void) {
    this.#warn = warn;
    for (const [name, known] of Object.entries(BUILT_IN)) this.#add(name, known.prototype);
    // A library may have classes of the same names, such as `APIError`.
    for (const [name, known] of Object.entries(errors)) this.#add(`amas.${name}`, known.prototype);
    for (const [name, known] of classes) this.#add(name, known.prototype);
  }

  /** Returns the name and the prototype of the nearest known class. */
  classOf(error: Error): { name: string; prototype: object } {
    let prototype = Object.getPrototypeOf(error);
    while (prototype && !this.#nameOf(prototype)) prototype = Object.getPrototypeOf(prototype);
    const name = (prototype && this.#nameOf(prototype)) ?? "Error";
    const actual = error.constructor.name;
    if (prototype?.constructor !== error.constructor && actual !== name && !this.#reported.has(actual)) {
      this.#reported.add(actual);
      this.#warn(`checkpoints throw ${actual} as ${name}; for instanceof, add it to the worker's option errors`);
    }
    return { name, prototype };
  }

  /** `errorName` is the `name` of the stored error. */
  prototypeOf(name: string, errorName: string): object {
    const prototype = this.#prototypes.get(name) ?? this.#withOwnName(name, errorName);
    if (prototype) return prototype;
    throw new errors.Diverged(
      `a stored error named ${errorName} has the class ${name}; add it to the worker's errors. A minified build needs ` +
        "them as an object, such as { CardDeclined }.",
    );
  }

  /** Finds a class that was stored under the name that it had in its build, unless that is now another class's. */
  #withOwnName(name: string, errorName: string): object | undefined {
    const fits = ({ constructor: known }: object): boolean =>
      known.name === name && (errorName === name || errorName === "Error" || String(known).includes(errorName));
    return [...this.#names.keys()].find(fits);
  }

  #nameOf(prototype: object): string | undefined {
    const branded = Object.hasOwn(prototype, BRAND) ? `amas.${Reflect.get(prototype, BRAND)}` : "";
    return this.#names.get(prototype) ?? (this.#prototypes.has(branded) ? branded : undefined);
  }

  #add(name: string, prototype: object): void {
    if (this.#names.has(prototype)) return;
    if (this.#prototypes.has(name)) throw new TypeError(`errors has two classes with the name ${name}`);
    this.#prototypes.set(name, prototype);
    this.#names.set(prototype, name);
  }
}
