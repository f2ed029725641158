/** Missing in older browsers, and in the type checker's library. */
const { rawJSON } = JSON as { rawJSON?: (text: string) => unknown };

/**
 * Parses users' JSON. An integer beyond 2^53, such as an account ID, becomes an opaque value that `JSON.stringify`
 * writes with all its digits.
 */
export function parseExact(text: string): unknown {
  if (!rawJSON || !/\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value: unknown, { source = "" }: { source?: string } = {}) =>
    typeof value === "number" && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? rawJSON(source) : value,
  );
}

/** Escapes the characters that are invisible or reorder text, so that a reviewer sees what a program would read. */
export function revealed(text: string): string {
  return text.replace(/[\p{Cf}\p{Default_Ignorable_Code_Point}]|(?!\t|\r?\n)\p{Cc}/gu, (character) =>
    character
      .split("")
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`)
      .join(""),
  );
}

/** Indented JSON for a user to review. */
export function exactText(value: unknown): string {
  return revealed(JSON.stringify(value, null, 2));
}
