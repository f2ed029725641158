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

/** An emoji with its variation selector, and with the joiner to the next emoji. */
const emoji = /\p{Extended_Pictographic}\p{Emoji_Modifier}?\uFE0F?(?:\u200D(?=\p{Extended_Pictographic}))?/u;
const invisible = /[\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]|(?!\t|\r?\n)\p{Cc}/u;
const emojiOrInvisible = new RegExp(`(${emoji.source})|${invisible.source}`, "gu");

/** Escapes the characters that are invisible or reorder text, so that a reviewer sees what a program would read. */
export function revealed(text: string): string {
  return text.replace(
    emojiOrInvisible,
    (character, visible?: string) =>
      visible ??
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
