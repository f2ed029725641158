/** Failover between endpoints. This file also runs in browsers. */

import { AmasError, type APIError, apiError, Unavailable } from "../errors.ts";
import { type Json, parse } from "../values/json.ts";
import type { CallOptions } from "./transport.ts";

/** A node holds a request for up to 5 s during an election. */
export const REQUEST_SECONDS = 7;
/** A large request gets more time. */
export const SLOWEST_BYTES_PER_SECOND = 100_000;
const RETRIED_STATUSES = [408, 429, 502, 503, 504];
const FIRST_BACKOFF_SECONDS = 0.05;
const LONGEST_BACKOFF_SECONDS = 1;

/** A failure after which another endpoint, or a later try, may serve the call. */
export class EndpointFailure extends Error {
  declare readonly cause: Error;
  readonly delaySeconds: number;

  constructor(cause: Error & { code?: unknown }, delaySeconds = 0) {
    super(cause.message || String(cause.code), { cause });
    this.delaySeconds = delaySeconds;
  }
}

/** Uses one endpoint until it fails, then the next. */
export class Failover<Endpoint extends { url: string }> {
  readonly endpoints: Endpoint[];
  current: Endpoint;

  constructor(endpoints: Endpoint[]) {
    if (!endpoints[0]) throw new TypeError("no endpoint: pass url");
    this.endpoints = endpoints;
    this.current = endpoints[0];
  }

  async run<Value>(attempt: (endpoint: Endpoint) => Promise<Value>, options: CallOptions): Promise<Value> {
    let endpoint = this.current;
    let backoffSeconds = FIRST_BACKOFF_SECONDS;
    for (let tries = 1; ; tries++) {
      options.signal?.throwIfAborted();
      try {
        return await attempt(endpoint);
      } catch (failure) {
        options.signal?.throwIfAborted();
        if (!(failure instanceof EndpointFailure)) throw failure;
        const failed = endpoint;
        endpoint = this.endpoints[(this.endpoints.indexOf(failed) + 1) % this.endpoints.length] as Endpoint;
        if (this.current === failed) this.current = endpoint;
        if (tries % this.endpoints.length > 0) continue;
        await backOff(backoffSeconds * (1 - Math.random() / 2), failed.url, failure, options);
        backoffSeconds = Math.min(2 * backoffSeconds, LONGEST_BACKOFF_SECONDS);
        endpoint = this.current;
      }
    }
  }
}

async function backOff(seconds: number, url: string, failure: EndpointFailure, options: CallOptions): Promise<void> {
  const { cause, message, delaySeconds } = failure;
  // The caller's time may end within a long Retry-After.
  for (let left = Math.max(seconds, delaySeconds); left > 0; left -= LONGEST_BACKOFF_SECONDS) {
    if (!options.retry?.(cause)) {
      throw new Unavailable(`no endpoint served the call; the last was ${url}: ${message}`, { cause });
    }
    await sleep(Math.min(left, LONGEST_BACKOFF_SECONDS), options.signal);
  }
}

export function errorOf(status: number, title: string, body: string): APIError {
  try {
    return apiError(status, { title, ...JSON.parse(body) });
  } catch {
    // A proxy may respond with a web page.
    return apiError(status, { title });
  }
}

/** Marks an error response for another try, if its status allows one. */
export function refusal(error: APIError, retryAfter?: string | null): Error {
  return RETRIED_STATUSES.includes(error.status) ? new EndpointFailure(error, Number(retryAfter) || 0) : error;
}

export function decode(body: string): Json {
  try {
    return body ? parse(body) : null;
  } catch {
    throw new AmasError("the response is not JSON; check that the URL is that of an AMAS cluster");
  }
}

/** A link to a page of the dashboard names its cluster too. */
export function splitUrls(urls: string | readonly string[]): string[] {
  return (typeof urls === "string" ? urls.split(",") : urls)
    .map((url) => url.trim().replace(/^(\w+:\/\/.+?)(\/ui(\/.*)?|\/+)$/, "$1"))
    .filter(Boolean);
}

/** A `retry` option that lasts this long from the first failure. */
export function retryFor(seconds: number): () => boolean {
  let deadline: number | undefined;
  return () => {
    deadline ??= performance.now() + seconds * 1_000;
    return performance.now() < deadline;
  };
}

export async function sleep(seconds: number, signal?: AbortSignal): Promise<void> {
  signal?.throwIfAborted();
  await new Promise<void>((resolve) => {
    const wake = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", wake);
      resolve();
    };
    const timer = setTimeout(wake, Math.max(0, seconds * 1_000));
    signal?.addEventListener("abort", wake);
  });
  signal?.throwIfAborted();
}
