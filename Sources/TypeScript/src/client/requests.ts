/** What the requests of all clients share. This file also runs in browsers. */

import { type FileReference, isReference } from "../values/file.ts";

export const LONG_POLL_SECONDS = 10;
/** A node that has too many waiting requests responds at once. */
export const SHORTEST_POLL_SECONDS = 0.2;
export const CONVERSATION_KEY_BYTES = 256;

export function isFinished(status: string): boolean {
  return status === "completed" || status === "failed" || status === "cancelled";
}

export function taskPath(taskId: string): string {
  if (typeof taskId !== "string" || !taskId) throw new TypeError("the ID of a task must be text, such as task.id");
  return `/tasks/${encodeURIComponent(taskId)}`;
}

/** The query of a read from a node that may not be the one that accepted the write. */
export function strongQuery(fields: object = {}): string {
  return query({ consistency: "strong", ...fields });
}

export function query(fields: object): string {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  return given.length > 0 ? `?${new URLSearchParams(given)}` : "";
}

export function filePath(file: FileReference): string {
  if (!isReference(file)) throw new TypeError("a download needs a File, or its JSON");
  return `/files/${file.id}`;
}

export function conversationPath(agent: string, key: string): string {
  const bytes = typeof key === "string" ? new TextEncoder().encode(key).length : 0;
  if (bytes < 1 || bytes > CONVERSATION_KEY_BYTES) {
    throw new TypeError(`the key of a conversation must be text of 1 to ${CONVERSATION_KEY_BYTES} bytes`);
  }
  return `/agents/${encodeURIComponent(agent)}/conversations/${encodeURIComponent(key)}`;
}
