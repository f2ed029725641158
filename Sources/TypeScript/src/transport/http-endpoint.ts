/** Requests to one node, over pooled connections. */

import { setMaxListeners } from "node:events";
import http, { type ClientRequest, type IncomingMessage } from "node:http";
import https from "node:https";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { AmasError } from "../errors.ts";
import { EndpointFailure, REQUEST_SECONDS } from "./http-failover.ts";
import type { CallOptions } from "./transport.ts";

interface SendOptions extends CallOptions {
  /** Ends a silent call if the node does not respond to a probe either. */
  probes?: boolean;
}

const CONNECT_SECONDS = 3;
const TICK_SECONDS = 0.25;
/** The silence before a probe, and the probe's timeout. */
const PROBE_SECONDS = 5;
const SLOWEST_BYTES_PER_SECOND = 100_000;
const BUFFERED_PIECES = 16;

class Silence extends Error {}

export class Endpoint {
  readonly url: string;
  readonly #address: URL;
  readonly #root: string;
  readonly #host: string;
  readonly #agent: http.Agent;
  #probe: Promise<boolean> | undefined;
  #isClosed = false;

  constructor(url: string, tls: SecureContextOptions | undefined) {
    if (!/^https?:\/\/[^@/]+(\/|$)/i.test(url)) {
      throw new TypeError("an endpoint must be a URL without credentials, such as https://amas.example.org");
    }
    this.url = url;
    this.#address = new URL(url);
    this.#root = this.#address.pathname.replace(/\/$/, "");
    this.#host = this.#address.hostname.replace(/^\[|\]$/g, "");
    this.#agent =
      this.#address.protocol === "https:"
        ? new https.Agent({ keepAlive: true, secureContext: createSecureContext(tls) })
        : new http.Agent({ keepAlive: true });
  }

  close(): void {
    this.#isClosed = true;
    this.#agent.destroy();
  }

  /** Returns when the response has begun. The timeout and the signal also apply to its body. */
  send(method: string, path: string, options: SendOptions): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) throw new AmasError("the client is closed");
      options.signal?.throwIfAborted();
      const request = this.#request(method, path, options);
      let response: IncomingMessage | undefined;
      request.on("response", (message) => {
        response = message;
        resolve(message);
      });
      request.on("error", (error: NodeJS.ErrnoException) => {
        const isStale = request.reusedSocket && !response && (error.code === "ECONNRESET" || error.code === "EPIPE");
        if (isStale) resolve(this.send(method, path, options));
        else reject(new EndpointFailure(error));
      });
      this.#watch(request, options, (error) => (response ?? request).destroy(error));
      request.end(options.body);
    });
  }

  #request(method: string, path: string, { headers = {}, body = "" }: SendOptions): ClientRequest {
    const { protocol, host, port } = this.#address;
    // Node writes a list of headers without indexing them first.
    const list = ["host", host, "content-length", String(Buffer.byteLength(body))];
    for (const [name, value] of Object.entries(headers)) list.push(name, value);
    return http.request({
      agent: this.#agent,
      protocol,
      host: this.#host,
      port,
      method,
      path: this.#root + path,
      headers: list as unknown as http.OutgoingHttpHeaders,
    });
  }

  /** Counts silence in ticks of a timer, so that a blocked event loop adds one tick however long it lasts. */
  #watch(request: ClientRequest, options: SendOptions, fail: (error: Error) => void): void {
    const { signal, body = "", timeoutSeconds = REQUEST_SECONDS } = options;
    const limit = timeoutSeconds + Math.floor(body.length / SLOWEST_BYTES_PER_SECOND);
    let bytesRead = 0;
    let silentSeconds = 0;
    const timer = setInterval(async () => {
      const socket = request.socket;
      // The socket is paused while the caller is behind with reading.
      const isActive = socket && (socket.bytesRead > bytesRead || socket.isPaused());
      bytesRead = socket?.bytesRead ?? 0;
      silentSeconds = isActive ? TICK_SECONDS : silentSeconds + TICK_SECONDS;
      const isOverdue = silentSeconds > limit || (socket?.connecting && silentSeconds > CONNECT_SECONDS);
      const needsProbe = options.probes && silentSeconds % PROBE_SECONDS === 0;
      if (isOverdue || (needsProbe && (await this.#isPaused()) && silentSeconds >= PROBE_SECONDS)) {
        fail(new Silence(`timed out after ${Math.min(silentSeconds, limit)} s without a response`));
      }
    }, TICK_SECONDS * 1_000).unref();
    const abort = (): void => fail(new Error("the call was aborted"));
    // Any number of calls may share a signal.
    if (signal) setMaxListeners(0, signal);
    signal?.addEventListener("abort", abort);
    request.on("close", () => {
      silentSeconds = 0;
      clearInterval(timer);
      signal?.removeEventListener("abort", abort);
    });
  }

  /** A paused node closes no connections. One that refuses the probe shuts down, and finishes its calls. */
  #isPaused(): Promise<boolean> {
    this.#probe ??= this.send("GET", "/api/v1/ready", { timeoutSeconds: PROBE_SECONDS })
      .then(readBody)
      .then(() => false)
      .catch((failure) => failure.cause instanceof Silence || /UNREACH/.test(failure.cause?.code))
      .finally(() => {
        this.#probe = undefined;
      });
    return this.#probe;
  }
}

export function readBody(message: IncomingMessage): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const pieces: Buffer[] = [];
    message.on("data", (piece) => pieces.push(piece));
    message.on("end", () => resolve(Buffer.concat(pieces)));
    onBreak(message, (error) => reject(new EndpointFailure(error)));
  });
}

/** Waits for the first piece of a body that is already being read. */
export function firstPiece(message: IncomingMessage): Promise<unknown> {
  return new Promise((resolve, reject) => {
    message.once("data", resolve).once("end", resolve);
    onBreak(message, (error) => reject(new EndpointFailure(error)));
  });
}

export function streamBody(message: IncomingMessage, signal?: AbortSignal): ReadableStream<Uint8Array> {
  const source: UnderlyingDefaultSource<Uint8Array> = {
    start: (controller) => {
      message.on("data", (piece) => {
        if (message.destroyed) return;
        controller.enqueue(piece);
        if (!controller.desiredSize) message.pause();
      });
      message.on("end", () => message.destroyed || controller.close());
      onBreak(message, (error) => controller.error(signal?.aborted ? signal.reason : error));
    },
    pull: () => void message.resume(),
    cancel: () => void message.destroy(),
  };
  return new ReadableStream(source, { highWaterMark: BUFFERED_PIECES });
}

function onBreak(message: IncomingMessage, listener: (error: Error) => void): void {
  message.on("error", listener);
  if (message.destroyed) listener(new Error("the connection has closed"));
}
