/** The stream items that chats show as reasoning, sources and data parts. This file also runs in browsers. */

import { NonRetryableError } from "../errors.ts";
import type { Json } from "./json.ts";

export const REASONING = "amas.reasoning";
const SOURCE = "amas.source";
const DATA = "amas.data";
const DATA_NAME = /^[A-Za-z0-9_-]{1,64}$/;
/** Pages show a source as a link, and a model may have chosen it, so it must not be able to run a script. */
const LINK = /^(https?:\/\/|\/)/i;

/** A page that a reply cites. */
export interface Source {
  /** Starts with `http://`, `https://` or `/`. */
  url: string;
  /** The link's text. */
  title?: string;
}

/** Typed data of a reply. A later part with the same name and ID replaces it. */
export interface DataPart {
  /** Its type, as the agent gave it to `ctx.emitData`. */
  name: string;
  /** Distinguishes the parts of one name. */
  id?: string;
  /** The emitted value. */
  data: Json;
}

/** What a reply has besides its text. */
export interface ReplyParts {
  /** The emitted reasoning, with an empty line between its blocks. */
  reasoning: string;
  /** The pages that it cites. */
  sources: Source[];
  /** The latest data of each part, in the order in which the parts first appeared. */
  parts: DataPart[];
}

export function reasoningItem(text: string): object {
  return { type: REASONING, text };
}

export function sourceItem(url: string, title: string | undefined): object {
  if (typeof url !== "string" || !url) throw new NonRetryableError("the URL of a source must be non-empty text");
  checkOptionalText("the title of a source", title);
  return { type: SOURCE, url, title };
}

export function dataItem(name: string, data: unknown, id: string | undefined): object {
  if (typeof name !== "string" || !DATA_NAME.test(name)) {
    throw new NonRetryableError(
      `the name "${name}" of a data part must be 1 to 64 characters of A-Z, a-z, 0-9, _ and -`,
    );
  }
  checkOptionalText("the ID of a data part", id);
  return { type: DATA, name, id, data: data ?? null };
}

function checkOptionalText(subject: string, value: unknown): void {
  if (value !== undefined && typeof value !== "string") throw new NonRetryableError(`${subject} must be text`);
}

export function isReasoning(value: Json): boolean {
  return value?.type === REASONING && typeof value.text === "string";
}

/** Collects the parts among the values of a stream. */
export function partsOf(values: readonly Json[]): ReplyParts {
  let reasoning = "";
  const sources: Source[] = [];
  // A part without an ID has its position as the key, so nothing replaces it.
  const parts = new Map<string | number, DataPart>();
  let isInBlock = false;
  for (const [position, value] of values.entries()) {
    if (isReasoning(value)) {
      if (value.text === "") continue;
      reasoning += reasoning === "" || isInBlock ? value.text : `\n\n${value.text}`;
      isInBlock = true;
      continue;
    }
    // As in the chat protocols, only a new part ends a block of reasoning.
    let isNewPart = value !== "" && value?.type !== "tool_result";
    if (value?.type === SOURCE && typeof value.url === "string" && LINK.test(value.url)) {
      const { type: _, ...source } = value;
      sources.push(source);
    } else if (value?.type === DATA && typeof value.name === "string") {
      const { type: _, ...part } = value;
      const key = typeof part.id === "string" ? `${part.name} ${part.id}` : position;
      isNewPart = !parts.has(key);
      parts.set(key, part);
    }
    if (isNewPart) isInBlock = false;
  }
  return { reasoning, sources, parts: [...parts.values()] };
}
