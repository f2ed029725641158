/** A connection for JSON calls. The usual response bypasses `node:http`, which takes longer than the rest of a call. */

import type * as nodeHttp from "node:http";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import { loadBuiltin } from "./builtins.ts";

/** An `import` would also load and compile Node's `fetch`. */
export const http = loadBuiltin<typeof nodeHttp>("node:http");

export interface Reply {
  status: number;
  body: Buffer;
  reason?: string;
  retryAfter?: string;
}

export class HttpConnection {
  readonly socket: Socket;
  #call?: { resolve(reply: Reply): void; reject(error: Error): void };
  /** Feeds any other response to Node's parser. */
  #parser?: Duplex;

  constructor(socket: Socket) {
    this.socket = socket.setNoDelay().setKeepAlive(true);
    socket.on("data", (piece) => this.#receive(piece));
    socket.on("error", (error) => this.#call?.reject(error));
    socket.on("close", () => {
      if (this.#parser) this.#parser.push(null);
      else this.#call?.reject(Object.assign(new Error("the connection has closed"), { code: "ECONNRESET" }));
    });
  }

  exchange(head: string, body: string | Uint8Array): Promise<Reply> {
    return new Promise((resolve, reject) => {
      this.#call = { resolve, reject };
      this.socket.ref().write(typeof body === "string" ? head + body : head);
      if (typeof body !== "string") this.socket.write(body);
    });
  }

  #receive(piece: Buffer): void {
    const reply = this.#parser ? undefined : plainReply(piece);
    // Bytes that no call has asked for must not become the next call's response.
    if (!this.#call) this.socket.destroy();
    else if (reply) this.#finish(reply, true);
    else (this.#parser ?? this.#startParser()).push(piece);
  }

  #startParser(): Duplex {
    const parser = new Duplex({ read: () => {}, write: (_piece, _encoding, done) => done() });
    const fail = (error: Error): void => {
      if (this.#parser !== parser) return;
      this.#call?.reject(error);
      this.socket.destroy();
    };
    const read = async (message: nodeHttp.IncomingMessage): Promise<void> => {
      const { statusCode: status = 0, statusMessage: reason, headers, httpVersion } = message;
      const reply = { status, reason, retryAfter: headers["retry-after"], body: await buffer(message) };
      this.#finish(reply, httpVersion === "1.1" && !/close/i.test(headers.connection ?? ""));
    };
    http.get({ createConnection: () => parser as Socket }, (message) => read(message).catch(fail)).on("error", fail);
    this.#parser = parser;
    return parser;
  }

  #finish(reply: Reply, isKeptAlive: boolean): void {
    this.#call?.resolve(reply);
    this.#call = undefined;
    this.#parser = undefined;
    // A server may refuse a large body before it has read all of it.
    if (isKeptAlive && this.socket.writableLength === 0) this.socket.unref();
    else this.socket.destroy();
  }
}

/** A successful keep-alive response that has arrived whole. */
function plainReply(piece: Buffer): Reply | undefined {
  const headEnd = piece.indexOf("\r\n\r\n");
  const head = piece.toString("latin1", 0, Math.max(headEnd, 0));
  const status = Number(/^HTTP\/1\.1 (20[0-4]) /.exec(head)?.[1]);
  if (!status || /^(transfer-encoding:|connection:.*close)/im.test(head)) return undefined;
  const body = piece.subarray(headEnd + "\r\n\r\n".length);
  const length = status === 204 ? 0 : Number(/^content-length: (\d+)$/im.exec(head)?.[1]);
  return body.length === length ? { status, body } : undefined;
}
