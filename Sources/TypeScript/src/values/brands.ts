/** Lets `instanceof` recognise the objects of another copy of the package. This file also runs in browsers. */

type Class = abstract new (...parameters: never[]) => object;

/** The key under which a branded prototype has its name. */
export const BRAND = Symbol.for("amas.class");

/** The names are given as keys, because a minifier renames the classes. */
export function brand(classes: Record<string, Class>): void {
  for (const [name, branded] of Object.entries(classes)) {
    const mark = Symbol.for(`amas.${name}`);
    Object.defineProperties(branded.prototype, { [mark]: { value: true }, [BRAND]: { value: name } });
    Object.defineProperty(branded, Symbol.hasInstance, {
      value(this: Class, value: unknown): boolean {
        // A user's subclass inherits this method, and is compared as usual.
        if (this !== branded) return Function.prototype[Symbol.hasInstance].call(this, value);
        return typeof value === "object" && value !== null && mark in value;
      },
    });
  }
}
