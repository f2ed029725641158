/** Requests to one node, over pooled connections. */

import { setMaxListeners } from "node:events";
import type { Agent, ClientRequest, IncomingMessage } from "node:http";
import https from "node:https";
import { connect, isIP, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { connect as connectTls, createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { AmasError } from "../errors.ts";
import { HttpConnection, http, type Reply } from "./http-connection.ts";
import { EndpointFailure, REQUEST_SECONDS, SLOWEST_BYTES_PER_SECOND } from "./http-failover.ts";
import type { CallOptions } from "./transport.ts";

interface SendOptions extends CallOptions {
  /** Ends a silent call if the node does not respond to a probe either. */
  probes?: boolean;
}

const CONNECT_SECONDS = 3;
const TICK_SECONDS = 0.25;
/** The silence before a probe, and the probe's timeout. */
const PROBE_SECONDS = 5;
const IDLE_CONNECTIONS = 256;
const BUFFERED_PIECES = 16;

class Silence extends Error {}

export class Endpoint {
  readonly url: string;
  readonly #address: URL;
  readonly #root: string;
  readonly #host: string;
  readonly #secureContext: SecureContext | undefined;
  /** The pool for streamed responses. */
  readonly #agent: Agent;
  readonly #connections = new Set<HttpConnection>();
  readonly #idle: HttpConnection[] = [];
  #probe: Promise<boolean> | undefined;
  #isClosed = false;

  constructor(url: string, tls: SecureContextOptions | undefined) {
    this.url = url;
    this.#address = new URL(url);
    this.#root = this.#address.pathname.replace(/\/$/, "");
    this.#host = this.#address.hostname.replace(/^\[|\]$/g, "");
    this.#secureContext = this.#address.protocol === "https:" ? createSecureContext(tls) : undefined;
    this.#agent = this.#secureContext
      ? new https.Agent({ keepAlive: true, secureContext: this.#secureContext })
      : new http.Agent({ keepAlive: true });
  }

  close(): void {
    this.#isClosed = true;
    this.#agent.destroy();
    for (const { socket } of this.#connections) socket.destroy();
  }

  /** Returns the whole response. */
  async exchange(method: string, path: string, options: CallOptions): Promise<Reply> {
    if (this.#isClosed) throw new AmasError("the client is closed");
    options.signal?.throwIfAborted();
    const head = this.#head(method, path, options);
    while (this.#idle.at(-1)?.socket.writable === false) this.#idle.pop();
    const connection = this.#idle.pop() ?? this.#connect();
    const { socket } = connection;
    const { bytesRead } = socket;
    const stopWatching = this.#watch(connection, options, (error) => socket.destroy(error));
    try {
      const reply = await connection.exchange(head, options.body ?? "");
      if (this.#idle.length < IDLE_CONNECTIONS) this.#idle.push(connection);
      else socket.destroy();
      return reply;
    } catch (error) {
      const isStale = bytesRead > 0 && socket.bytesRead === bytesRead && isReset(error as Error);
      if (isStale) return this.exchange(method, path, options);
      throw new EndpointFailure(error as Error);
    } finally {
      stopWatching();
    }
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
        const isStale = request.reusedSocket && !response && isReset(error);
        if (isStale) resolve(this.send(method, path, options));
        else reject(new EndpointFailure(error));
      });
      const stopWatching = this.#watch(request, options, (error) => (response ?? request).destroy(error));
      request.on("close", stopWatching);
      if (options.source) pipeline(options.source.open(), request, (error) => error && request.destroy(error));
      else request.end(options.body);
    });
  }

  #connect(): HttpConnection {
    const secureContext = this.#secureContext;
    const address = { host: this.#host, port: Number(this.#address.port) || (secureContext ? 443 : 80) };
    const servername = isIP(this.#host) ? undefined : this.#host;
    const socket = secureContext ? connectTls({ ...address, servername, secureContext }) : connect(address);
    const connection = new HttpConnection(socket);
    this.#connections.add(connection);
    socket.on("close", () => this.#connections.delete(connection));
    return connection;
  }

  #head(method: string, path: string, { headers = {}, body = "" }: CallOptions): string {
    if (/[^!-~]/.test(path)) throw new TypeError("the path of a request must be percent-encoded");
    let head = `${method} ${this.#root}${path} HTTP/1.1\r\nhost: ${this.#address.host}\r\n`;
    for (const [name, value] of Object.entries(headers)) {
      if (/[^ -~]/.test(value)) throw new TypeError(`the value of the header ${name} must be printable ASCII`);
      head += `${name}: ${value}\r\n`;
    }
    return `${head}content-length: ${Buffer.byteLength(body)}\r\n\r\n`;
  }

  #request(method: string, path: string, { headers = {}, body = "", source }: SendOptions): ClientRequest {
    const { protocol, port } = this.#address;
    return http.request({
      agent: this.#agent,
      protocol,
      host: this.#host,
      port,
      method,
      path: this.#root + path,
      headers: { ...headers, "content-length": source?.length ?? Buffer.byteLength(body) },
    });
  }

  /** Counts silence in ticks of a timer, so that a blocked event loop adds one tick however long it lasts. */
  #watch(request: { socket: Socket | null }, options: SendOptions, fail: (error: Error) => void): () => void {
    const { signal, body = "", timeoutSeconds = REQUEST_SECONDS } = options;
    const limit = timeoutSeconds + Math.floor((options.source ?? body).length / SLOWEST_BYTES_PER_SECOND);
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
    return () => {
      silentSeconds = 0;
      clearInterval(timer);
      signal?.removeEventListener("abort", abort);
    };
  }

  /** A paused node closes no connections. One that refuses the probe shuts down, and finishes its calls. */
  #isPaused(): Promise<boolean> {
    this.#probe ??= this.exchange("GET", "/api/v1/ready", { timeoutSeconds: PROBE_SECONDS })
      .then(() => false)
      .catch((failure) => failure.cause instanceof Silence || /UNREACH/.test(failure.cause?.code))
      .finally(() => {
        this.#probe = undefined;
      });
    return this.#probe;
  }
}

function isReset({ code }: NodeJS.ErrnoException): boolean {
  return code === "ECONNRESET" || code === "EPIPE";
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
