/** The cluster's rules for the names and the types of files. This file also runs in browsers. */

export const UNKNOWN_TYPE = "application/octet-stream";

const NAME_BYTES = 255;
const EXTENSION = /(?<=.)\.[^.]{1,16}$/;
const HIDDEN_CHARACTERS = /[\p{Cc}\p{Bidi_Control}]/gu;
const SIGNATURE_BYTES = 64;
/** HTTP clients send these when their user has named no type. */
const GENERIC_TYPES = [UNKNOWN_TYPE, "application/x-www-form-urlencoded", "binary/octet-stream"];

/** The first bytes of the types that models read, as Latin-1. */
const SIGNATURES: Record<string, (start: string) => boolean> = {
  "image/png": (start) => start.startsWith("\x89PNG\r\n\x1a\n"),
  "image/jpeg": (start) => start.startsWith("\xff\xd8\xff"),
  "image/gif": (start) => start.startsWith("GIF87a") || start.startsWith("GIF89a"),
  "image/webp": (start) => start.startsWith("RIFF") && start.slice(8).startsWith("WEBP"),
  // Some generators write a byte order mark or white space first.
  "application/pdf": (start) => /^[\xef\xbb\xbf \t\r\n]*%PDF-/.test(start),
};

/** Keeps the part after the last separator, without invisible characters, and cuts it before its extension. */
export function cleanName(name: string, bytes = NAME_BYTES): string {
  const last = name.toWellFormed().split(/[/\\]/).at(-1) ?? "";
  const [stem, extension] = splitExtension(last.replace(HIDDEN_CHARACTERS, "").trim());
  const encoder = new TextEncoder();
  const { read } = encoder.encodeInto(stem, new Uint8Array(bytes - encoder.encode(extension).length));
  const cleaned = stem.slice(0, read) + extension;
  return /^\.*$/.test(cleaned) ? "file" : cleaned;
}

/** The extension has its dot, or is empty. */
export function splitExtension(name: string): [stem: string, extension: string] {
  const start = name.match(EXTENSION)?.index ?? name.length;
  return [name.slice(0, start), name.slice(start)];
}

/** Returns the type without its parameters, or nothing if it is malformed or generic. */
export function specificType(given: string | undefined): string | undefined {
  const type = given?.split(";")[0]?.trim().toLowerCase() ?? "";
  return /^[\w.+-]{1,63}\/[\w.+-]{1,127}$/.test(type) && !GENERIC_TYPES.includes(type) ? type : undefined;
}

/** Recognises PNG, JPEG, GIF, WebP and PDF. */
export function detectedType(bytes: Uint8Array): string | undefined {
  const start = String.fromCharCode(...bytes.subarray(0, SIGNATURE_BYTES));
  return Object.keys(SIGNATURES).find((type) => SIGNATURES[type]?.(start));
}

export function isDetectable(type: string): boolean {
  return Object.hasOwn(SIGNATURES, type);
}

export function isRasterImage(type: string): boolean {
  return isDetectable(type) && type.startsWith("image/");
}
