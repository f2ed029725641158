import { type FileReference, rasterTypes } from "../files";
import { withCredential } from "./client";
import { ApiError, address, asApiError, problemError, sendFile } from "./http";

/** The conversation that gets a file. Without one, the file is for a task that is about to be submitted. */
export interface ConversationName {
  path: { agent_id: string; key: string };
  owner: { team?: string; user?: string };
}

export interface FileContent {
  /** Its type is a raster type that the cluster has verified, or else `application/octet-stream`. */
  blob: Blob;
  /** The stored name, if the response has it. */
  name?: string;
}

const refusals: Partial<Record<number, string>> = {
  403: "You may not read this file",
  404: "This file was deleted, or you may not read it",
  410: "This file is damaged in the cluster's store",
};

function storedName(disposition: string | null): string | undefined {
  const encoded = /filename\*=UTF-8''([^;]+)$/.exec(disposition ?? "")?.[1];
  return encoded && decodeURIComponent(encoded);
}

/** Browsers compute digests only on pages with TLS or on loopback. */
async function hasDigest(bytes: ArrayBuffer, expected: string | null): Promise<boolean> {
  if (!crypto.subtle || !expected) return true;
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
  return Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("") === expected;
}

async function fetchFile(path: string, token: string, signal?: AbortSignal): Promise<FileContent> {
  let response: Response;
  let bytes: ArrayBuffer;
  try {
    const headers = { Authorization: `Bearer ${token}` };
    response = await fetch(path, { headers, cache: "no-store", signal });
    bytes = await response.arrayBuffer();
  } catch {
    throw new ApiError(0, "unreachable", "The download was interrupted. Try it again");
  }
  if (!response.ok) {
    const { status, code, message } = problemError(response.status, new TextDecoder().decode(bytes));
    throw new ApiError(status, code, refusals[status] ?? message);
  }
  if (!(await hasDigest(bytes, response.headers.get("X-Amas-Sha256"))))
    throw new ApiError(0, "unreachable", "The download does not match its digest. Try it again");
  const type = rasterTypes.find((one) => one === response.headers.get("Content-Type")) ?? "application/octet-stream";
  return { blob: new Blob([bytes], { type }), name: storedName(response.headers.get("Content-Disposition")) };
}

export function readFile(id: string, signal?: AbortSignal): Promise<FileContent> {
  return withCredential((token) => fetchFile(`/api/v1/files/${encodeURIComponent(id)}`, token, signal));
}

export function readPack(path: { task_id: string; file_id: string }, step?: string): Promise<FileContent> {
  const url = address("/api/v1/tasks/{task_id}/directory/{file_id}", { path, query: { step } });
  return withCredential((token) => fetchFile(url, token));
}

export async function uploadFile(
  file: File,
  conversation: ConversationName | undefined,
  onProgress: (share: number) => void,
): Promise<FileReference> {
  const route = conversation ? "/api/v1/agents/{agent_id}/conversations/{key}/files" : "/api/v1/files";
  const query = { ...conversation?.owner, name: file.name || "file", media_type: file.type };
  const url = address(route, { path: conversation?.path, query });
  try {
    const text = await withCredential((token) =>
      sendFile(url, { Authorization: `Bearer ${token}` }, { file, onProgress }),
    );
    return JSON.parse(text);
  } catch (cause) {
    const { status, code, message } = asApiError(cause);
    // A browser hides the response to a request that it has not finished sending.
    const reason =
      status === 0 ? "it may be a directory, too large or beyond your quota, or no node responded" : message;
    throw new ApiError(status, code, `The upload of ${file.name} failed: ${reason}`);
  }
}
