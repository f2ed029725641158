/** A stored file as a value names it. Only `id` is verified; the value's author chose the rest. */
export interface FileReference {
  type: "amas.file";
  id: string;
  name: string;
  media_type: string;
  size: number;
  sha256: string;
}

/** A placeholder has neither a name nor a size. */
export type NamedFile = Pick<FileReference, "id" | "media_type"> & Partial<FileReference>;

/** The only types that are displayed. None of them can run script. */
export const rasterTypes: readonly string[] = ["image/png", "image/jpeg", "image/gif", "image/webp"];

const idPattern = /^file_[0-9a-f]{32}$/;
const placeholderPrefix = "amas-file://";
/** A file's `url`, which is the Base64 of the prefix and the ID. */
const placeholderPattern = new RegExp(`^data:([\\w.+/-]+);base64,(${btoa(placeholderPrefix)}[A-Za-z0-9+/]{50}==)$`);
/** A reference inside a text, such as JSON that was cut off. */
const referencePattern = /\{(?:\s*"\w+"\s*:\s*(?:"(?:[^"\\]|\\.){0,2000}"|\d+)\s*,?){6}\s*\}/g;

export function isFileReference(value: unknown): value is FileReference {
  if (typeof value !== "object" || !value) return false;
  const { type, id, name, media_type, size } = value as Record<string, unknown>;
  const hasID = typeof id === "string" && idPattern.test(id);
  return (
    type === "amas.file" &&
    hasID &&
    typeof name === "string" &&
    typeof media_type === "string" &&
    typeof size === "number"
  );
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function filesInText(text: string): NamedFile[] {
  const [, media_type, encoded] = placeholderPattern.exec(text) ?? [];
  if (media_type && encoded) {
    const id = atob(encoded).slice(placeholderPrefix.length);
    return idPattern.test(id) ? [{ id, media_type }] : [];
  }
  if (!text.includes('"amas.file"')) return [];
  return (text.match(referencePattern) ?? []).map(parsed).filter(isFileReference);
}

/** The files that a value names at any depth, in order and each once. */
export function filesIn(value: unknown): NamedFile[] {
  const files = new Map<string, NamedFile>();
  function add(file: NamedFile): void {
    if (files.get(file.id)?.name === undefined) files.set(file.id, file);
  }
  function visit(part: unknown): void {
    if (isFileReference(part)) add(part);
    else if (typeof part === "string") filesInText(part).forEach(add);
    else if (typeof part === "object" && part) Object.values(part).forEach(visit);
  }
  visit(value);
  return [...files.values()];
}

/** Whether the value is a file or a list of files, so that its JSON would add nothing. */
export function isOnlyFiles(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 && value.every(isFileReference) : isFileReference(value);
}
