/** Moves what is large in the new items of a history to files. The items have the form that `toTyped` returns. */

import type { AttemptFiles } from "../replay/attempt-files.ts";
import { type File, placeholderOf } from "../values/file.ts";
import { detectedType } from "../values/file-names.ts";
import { MOVED_ITEM, transferEach } from "../values/history-items.ts";
import { type Json, RawJson, stringify } from "../values/json.ts";

/** The cluster's limit for the state and the new items of one turn. */
const CHANGE_BYTES = 768 << 10;
/** An image or a PDF up to this size stays in its item. */
const INLINE_BYTES = 16 << 10;
/** No item that stands for a file is longer. */
const MOVED_ITEM_BYTES = 288;
const DATA_URL_START = /^data:[^,]{0,255};base64,/;
const MEDIA_PARTS = ["image", "file", "media", "image-data", "file-data", "image-url", "file-url"];

/** The member of an object that has a part's Base64 or data URL. */
interface Content {
  part: Json;
  holder: Json;
  name: string;
}

/** Replaces the images and PDFs in messages of the AI SDK with placeholders, in place. */
export async function moveMedia(items: Json[], files: AttemptFiles): Promise<void> {
  const created = new Map<string, Promise<File>>();
  await transferEach(items.flatMap(mediaPartsOf).flatMap(contentOf), async ({ part, holder, name }) => {
    const text: string = holder[name];
    const prefix = text.match(DATA_URL_START)?.[0] ?? "";
    const base64 = text.slice(prefix.length);
    const data = Buffer.from(base64, "base64");
    // The gateway would refuse any other file, in every later turn.
    const mediaType = detectedType(data);
    if (!mediaType || data.length <= INLINE_BYTES) return;
    // The name is part of a file's ID, so with a fixed one, equal bytes are stored once.
    const upload = created.get(base64) ?? files.create({ name: mediaType.replace("/", "."), mediaType, data });
    created.set(base64, upload);
    const file = await upload;
    holder[name] = prefix ? file.url : placeholderOf(file);
    // The SDK can no longer detect the type from the bytes.
    part.mediaType = file.mediaType;
  });
}

/** Only the parts that reach a model as files: those of a user's message, and those of tools' results. */
function mediaPartsOf(message: Json): Json[] {
  const parts = message?.content ?? message?.parts;
  if (typeof message?.role !== "string" || !Array.isArray(parts)) return [];
  const results = parts.filter((part) => part?.type === "tool-result" && part.output?.type === "content");
  const all = [...(message.role === "user" ? parts : []), ...results.flatMap((result) => result.output.value)];
  return all.filter((part) => MEDIA_PARTS.includes(part?.type));
}

/** The text may be inside the SDK's `{ type: "data", data }`, and inside the stored form of bytes or of a `URL`. */
function contentOf(part: Json): Content[] {
  for (let holder = part; holder && typeof holder === "object"; ) {
    const name = "$type" in holder ? "value" : ["image", "data", "url"].find((each) => each in holder);
    if (!name) break;
    if (typeof holder[name] === "string") return holder[name].length > INLINE_BYTES ? [{ part, holder, name }] : [];
    holder = holder[name];
  }
  return [];
}

/** Returns the items to send. If they exceed the limit together with the state, the largest ones become files. */
export async function moveLargestItems(items: Json[], stateBytes: number, files: AttemptFiles): Promise<unknown[]> {
  const encoded = items.map((item) => new RawJson(stringify(item, "an item of ctx.history")));
  const sizes = encoded.map((item) => ({ item, bytes: Buffer.byteLength(item.text) }));
  let excess = sizes.reduce((sum, { bytes }) => sum + bytes, stateBytes) - CHANGE_BYTES;
  if (excess <= 0) return encoded;
  const moved = new Set<RawJson>();
  for (const { item, bytes } of sizes.sort((first, second) => second.bytes - first.bytes)) {
    if (excess <= 0 || bytes <= MOVED_ITEM_BYTES) break;
    moved.add(item);
    excess -= bytes - MOVED_ITEM_BYTES;
  }
  return transferEach(encoded, async (item) => {
    if (!moved.has(item)) return item;
    const upload = { name: "history-item.json", mediaType: "application/json", data: Buffer.from(item.text) };
    return { type: MOVED_ITEM, file: await files.create(upload) };
  });
}
