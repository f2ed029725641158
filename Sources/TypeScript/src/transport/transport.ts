import type { Json } from "../values/json.ts";

/** A request's body that is too large for memory. Each try opens it again. */
export interface BodySource {
  length: number;
  open(): AsyncIterable<Uint8Array>;
}

export interface CallOptions {
  /** A string is JSON. */
  body?: string | Uint8Array;
  /** In place of `body`, only for a worker's `stream`. */
  source?: BodySource;
  headers?: Record<string, string>;
  /** How long an endpoint may be silent. */
  timeoutSeconds?: number;
  /** Asked whenever all endpoints have failed. Without it, each is tried once. */
  retry?: (failure: Error) => boolean;
  signal?: AbortSignal;
}

export interface ModelRequest {
  method: string;
  /** Starts with `/v1/`. */
  path: string;
  headers: Record<string, string>;
  body: Uint8Array;
  signal: AbortSignal;
}

/** How a client reaches a cluster. */
export interface ClientTransport extends Pick<Transport, "call" | "stream"> {
  /** Unfinished and later calls fail. */
  close(): void;
}

/** How a worker reaches a cluster: over HTTP, or in memory in a test. Every call must be safe to repeat. */
export interface Transport {
  /** The endpoint in use. */
  readonly url: string;
  /** `path` follows `/api/v1`. Returns the decoded body or null, and throws `APIError` or `Unavailable`. */
  call(method: string, path: string, options?: CallOptions): Promise<Json>;
  /** Like `call`, but returns as soon as a successful response has begun. */
  stream(method: string, path: string, options?: CallOptions): Promise<Response>;
  /** Returns the response of the model API, whatever its status. */
  callModel(request: ModelRequest): Promise<Response>;
  /** The milliseconds since the epoch on the clock of a test. */
  now?(): number;
  /** Removes the API key from a text. */
  redact(text: string): string;
}
