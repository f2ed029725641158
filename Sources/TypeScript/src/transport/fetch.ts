/** Requests with the standard `fetch`. This file also runs in browsers. */

import type { Json } from "../values/json.ts";
import { decode, EndpointFailure, REQUEST_SECONDS, SLOWEST_BYTES_PER_SECOND } from "./http-failover.ts";
import type { CallOptions } from "./transport.ts";

/** `fetch` with a limit on silence, because a paused node or a changed network closes no connection. */
export async function send(
  method: string,
  url: string,
  token: string,
  options: CallOptions,
  closing?: AbortSignal,
): Promise<Response> {
  const { body } = options;
  const timeoutSeconds = (options.timeoutSeconds ?? REQUEST_SECONDS) + (body?.length ?? 0) / SLOWEST_BYTES_PER_SECOND;
  const silence = new AbortController();
  const timed = <Value>(promise: Promise<Value>): Promise<Value> => {
    const timer = setTimeout(() => silence.abort(new Error("timed out")), timeoutSeconds * 1_000);
    return promise.finally(() => clearTimeout(timer));
  };
  const request: RequestInit = {
    method,
    headers: new Headers({ ...options.headers, authorization: `Bearer ${token}` }),
    body: body as BodyInit,
    signal: either(either(silence.signal, options.signal), closing),
    // With the cache, a browser delays a request until an equal one has its response.
    cache: "no-store",
  };
  const response = await timed(fetch(url, request)).catch(disconnected);
  if (!response.body || response.status === 204) return response;
  const reader = response.body.getReader();
  const pull = async (controller: ReadableStreamDefaultController): Promise<void> => {
    const { value } = await timed(reader.read());
    if (value) controller.enqueue(value);
    else controller.close();
  };
  return new Response(new ReadableStream({ pull, cancel: () => reader.cancel() }), response);
}

export async function readJson(response: Response): Promise<Json> {
  return decode(await response.text().catch(disconnected));
}

export function disconnected(error: Error): never {
  throw new EndpointFailure(error);
}

export function either(own: AbortSignal, other: AbortSignal | undefined): AbortSignal {
  return other ? AbortSignal.any([own, other]) : own;
}
