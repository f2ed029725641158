/** Gives files to the models of Vercel's AI SDK. A part has only the placeholder, which the gateway replaces. */

import { type FileReference, filesIn, idOfPlaceholder, PLACEHOLDER_SCHEME, placeholderOf } from "../values/file.ts";
import { isDetectable, isRasterImage } from "../values/file-names.ts";
import { type Json, parse, stringify } from "../values/json.ts";

/** A file in a message of the AI SDK. */
export interface FilePart {
  /** The kind of part. */
  type: "file";
  /** The Base64 of a placeholder. */
  data: string;
  /** That of an image, and otherwise `application/pdf`. The gateway uses the file's real type. */
  mediaType: string;
  /** The file's name. */
  filename: string;
}

/** Text in a message of the AI SDK. */
interface TextPart {
  /** The kind of part. */
  type: "text";
  /** The user's text, or the description of a file. */
  text: string;
}

/** A user's message for the AI SDK. */
export interface UserMessage {
  /** Who has written it. */
  role: "user";
  /** The text, and then a part for each file. */
  content: (TextPart | FilePart)[];
}

const PLACEHOLDER_START = btoa(PLACEHOLDER_SCHEME);
/** Only some providers read these, and only in a user's message. */
const OPTIONAL_TYPES = ["image/heic", "image/heif", "audio/mpeg", "audio/mp3", "audio/wav", "audio/x-wav"];

/**
 * A part of a message of the AI SDK, for a model at `ctx.baseUrl`.
 * @param file A file of this task or conversation.
 */
export function filePart(file: FileReference): FilePart {
  // The SDK's providers refuse other types, such as text. The gateway goes by the file's real type.
  const mediaType = isRasterImage(file.media_type) ? file.media_type : "application/pdf";
  return { type: "file", data: placeholderOf(file), mediaType, filename: file.name };
}

/**
 * A user's message for the AI SDK, as in `userMessage(ctx.message, ctx.files)`. It is small enough for `ctx.history`.
 * @param text It may be empty if there are files.
 * @param files Files of this task or conversation. One that no model reads, such as an archive, is described in text.
 */
export function userMessage(text: string, files: readonly FileReference[] = []): UserMessage {
  const parts = files.map((file) =>
    isReadable(file) || OPTIONAL_TYPES.includes(file.media_type) ? filePart(file) : descriptionOf(file),
  );
  return { role: "user", content: text || parts.length === 0 ? [{ type: "text", text }, ...parts] : parts };
}

function descriptionOf({ name, media_type, size }: FileReference): TextPart {
  return {
    type: "text",
    text: `[The attached file ${stringify(name)} (${media_type}, ${size} bytes) cannot be shown.]`,
  };
}

/**
 * The `toModelOutput` of a tool that has none. The model gets the result's JSON, and then those of its files that a
 * model can read. A result without files gets the SDK's default.
 */
export function toModelOutput(call: Json): Json {
  // Version 5 of the SDK passes only the result.
  const output = call?.toolCallId !== undefined && "output" in call ? call.output : call;
  if (typeof output === "string") return { type: "text", value: output };
  const files = filesIn(output);
  if (files.length === 0) return { type: "json", value: output ?? null };
  const parts = files.filter(isReadable).map(filePart);
  const tagged = parts.map((part) => ({ ...part, data: { type: "data", data: part.data } }));
  return { type: "content", value: [{ type: "text", text: stringify(output) }, ...tagged] };
}

function isReadable({ media_type: type }: FileReference): boolean {
  return isDetectable(type) || type.startsWith("text/") || /^application\/.*(json|xml|yaml)$/.test(type);
}

/** The SDK's `openai.chat(model)` sends the parts of a tool's result as one JSON text. This makes them parts again. */
export function withToolFiles(path: string, body: Uint8Array): Uint8Array {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.length);
  if (path !== "/v1/chat/completions" || !bytes.includes(`\\"${PLACEHOLDER_START}`)) return body;
  const request = parsed(bytes.toString());
  if (!Array.isArray(request?.messages)) return body;
  for (const message of request.messages) {
    const parts = message?.role === "tool" && typeof message.content === "string" && parsed(message.content);
    if (!Array.isArray(parts) || !parts.some(isPlaceholderPart)) continue;
    message.content = parts.map(chatPart);
  }
  return new TextEncoder().encode(stringify(request));
}

function isPlaceholderPart(part: Json): boolean {
  return part?.type === "file" && idOfPlaceholder(part.data?.data) !== undefined;
}

function chatPart(part: Json): Json {
  if (!isPlaceholderPart(part)) return { type: "text", text: part?.type === "text" ? part.text : stringify(part) };
  return { type: "image_url", image_url: { url: `data:${part.mediaType};base64,${part.data.data}` } };
}

function parsed(text: string): Json {
  try {
    return parse(text);
  } catch {
    return undefined;
  }
}
