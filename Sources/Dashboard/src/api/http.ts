import { filesIn } from "../files";
import { parseExact } from "../json";
import type { Operations, Schemas } from "./schema";

export type Operation = keyof Operations;
export type Options<O extends Operation> = Operations[O]["options"];
export type Reply<O extends Operation> = Operations[O]["response"];

interface AnyOptions {
  path?: Record<string, string | number>;
  query?: Record<string, string | number | boolean | undefined>;
  body?: unknown;
  file?: Blob;
  onProgress?: (share: number) => void;
  idempotencyKey?: string;
  ifMatch?: string;
  signal?: AbortSignal;
}

/** Longer than a node holds a request during an election, plus the load balancer's retry. */
const timeoutMilliseconds = 20_000;

/** Seconds that a slow operation adds to this timeout. `Prefer` makes the load balancer wait too. */
const slowOperations: Partial<Record<Operation, number>> = {
  "POST /api/v1/tasks/{task_id}/move": 45,
  "POST /api/v1/agents/ai-providers/{provider_id}/test": 60,
  "POST /api/v1/mcp/servers": 60,
  "PATCH /api/v1/mcp/servers/{server_name}": 60,
  "POST /api/v1/mcp/servers/{server_name}/refresh": 60,
  "DELETE /api/v1/customers/{customer_id}": 20,
  "GET /api/v1/keyring": 60,
  "POST /api/v1/keyring/reseal": 60,
  "GET /api/v1/tasks/{task_id}/data": 60,
  "GET /api/v1/tasks/{task_id}/stream": 10,
};

/** Seconds that a request with files adds, because the cluster may have to copy them. */
const copySeconds = 60;

/** Their responses hold users' JSON, which is shown with all its digits. */
const exactOperations: Operation[] = [
  "GET /api/v1/agents/{agent_id}/conversations/{key}",
  "GET /api/v1/tasks/{task_id}",
  "GET /api/v1/tasks/{task_id}/progress",
  "GET /api/v1/tasks/{task_id}/journal",
  "GET /api/v1/tasks/{task_id}/stream",
];

/** Their responses are saved as files, so they are returned as unparsed text. */
const downloadOperations: Operation[] = [
  "GET /api/v1/tasks/{task_id}/data",
  "GET /api/v1/usage/export",
  "GET /api/v1/usage/calls/export",
];

/** A problem response, or status 0 if there was no response. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
    readonly fields: NonNullable<Schemas["Problem"]["errors"]> = [],
  ) {
    super(message);
  }

  /** Whether the same request may succeed later. */
  get isTemporary(): boolean {
    return this.status === 0 || this.status === 429 || this.status >= 502;
  }
}

export function asApiError(error: unknown): ApiError {
  return error instanceof ApiError ? error : new ApiError(-1, "client", error instanceof Error ? error.message : "");
}

/** Resolves to null if the resource does not exist. */
export function orMissing<Data>(request: Promise<Data>): Promise<Data | null> {
  return request.catch((error) => {
    if (asApiError(error).status === 404) return null;
    throw error;
  });
}

/** `crypto.randomUUID` is missing on pages without TLS. */
export function newIdempotencyKey(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export function address(template: string, { path = {}, query = {} }: AnyOptions): string {
  const filled = template.replace(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(path[name] ?? ""));
  const items = Object.entries(query).filter(([, value]) => value !== undefined && value !== "");
  return items.length ? `${filled}?${new URLSearchParams(items.map(([name, value]) => [name, `${value}`]))}` : filled;
}

export function problemError(status: number, text: string): ApiError {
  try {
    const problem: Schemas["Problem"] = JSON.parse(text);
    return new ApiError(
      status,
      problem.type.replace("/problems/", ""),
      problem.detail ?? problem.title,
      problem.errors,
    );
  } catch {
    return new ApiError(status, "unreachable", `No node responded (HTTP ${status} from the load balancer)`);
  }
}

/** Not `fetch`, which reports no upload progress. A large file has no time limit. */
export function sendFile(
  url: string,
  headers: Record<string, string>,
  { file, onProgress }: AnyOptions,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open("POST", url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.setRequestHeader("Content-Type", "application/octet-stream");
    request.upload.onprogress = ({ loaded, total }) => onProgress?.(loaded / total);
    request.onerror = () =>
      reject(new ApiError(0, "unreachable", "The upload failed. To upload a directory, pack it as a zip or tar file"));
    request.onload = () =>
      request.status < 300 ? resolve(request.responseText) : reject(problemError(request.status, request.responseText));
    request.send(file);
  });
}

/** Sends one request. Pages use `api`, which adds the credential. */
export async function send<O extends Operation>(operation: O, options: Options<O>, token?: string): Promise<Reply<O>> {
  const [method, template = ""] = operation.split(" ");
  const { body, file, idempotencyKey, ifMatch, signal } = options as AnyOptions;
  const headers: Record<string, string> = { Accept: "application/json" };
  if (token) headers.Authorization = `Bearer ${token}`;
  if (body !== undefined) headers["Content-Type"] = "application/json";
  if (idempotencyKey) headers["Idempotency-Key"] = idempotencyKey;
  if (ifMatch) headers["If-Match"] = ifMatch;
  const url = address(template, options as AnyOptions);
  if (file) return JSON.parse(await sendFile(url, headers, options as AnyOptions));
  let waitSeconds = slowOperations[operation] ?? 0;
  if (waitSeconds) {
    headers.Prefer = `wait=${waitSeconds}`;
  } else if (filesIn(body).length > 0) {
    // A longer wait would be one for the task's end.
    headers.Prefer = "wait=0";
    waitSeconds = copySeconds;
  }
  const abort = new AbortController();
  const cancel = (): void => abort.abort();
  signal?.addEventListener("abort", cancel);
  const timer = setTimeout(cancel, timeoutMilliseconds + waitSeconds * 1000);
  let response: Response;
  let text: string;
  try {
    response = await fetch(url, {
      method,
      headers,
      body: JSON.stringify(body),
      cache: "no-store",
      signal: abort.signal,
    });
    text = await response.text();
  } catch {
    throw new ApiError(0, "unreachable", "The cluster is not reachable");
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", cancel);
  }
  if (!response.ok) throw problemError(response.status, text);
  if (downloadOperations.includes(operation)) return text as Reply<O>;
  return (exactOperations.includes(operation) ? parseExact : JSON.parse)(text || "null");
}

/** The `If-Match` value for a version of an agent or a user. */
export function entityTag({ revision }: { revision?: number }): string {
  return `"${revision}"`;
}
