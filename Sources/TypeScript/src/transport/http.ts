import type { IncomingMessage } from "node:http";
import type { SecureContextOptions } from "node:tls";
import { Unavailable } from "../errors.ts";
import type { Json } from "../values/json.ts";
import { loadBuiltin } from "./builtins.ts";
import { type ConnectionOptions, credentialsOf, type TlsOptions } from "./credentials.ts";
import type { Reply } from "./http-connection.ts";
import { Endpoint, firstPiece, readBody, streamBody } from "./http-endpoint.ts";
import { decode, errorOf, Failover, refusal, retryFor } from "./http-failover.ts";
import type { CallOptions, ModelRequest, Transport } from "./transport.ts";

const MODEL_FAILOVER_SECONDS = 30;
/** With these, another node may serve a model call. Other errors are those of the request or of the providers. */
const NODE_FAULTS = ["no_quorum", "not_ready", "outcome_unknown", "outcome_forgotten", "read_timeout"];
const HOP_HEADER = /^(accept-encoding|connection|content-length|expect|host|keep-alive|te|transfer-encoding|upgrade)$/i;

export class HttpTransport implements Transport {
  readonly #token: string;
  readonly #tls: TlsOptions | undefined;
  readonly #failover: Failover<Endpoint>;

  constructor(options: ConnectionOptions = {}) {
    const { urls, token } = credentialsOf(options, loadBuiltin);
    this.#token = token;
    this.#tls = options.tls;
    this.#failover = new Failover(urls.map((url) => new Endpoint(url, options.tls as SecureContextOptions)));
  }

  get url(): string {
    return this.#failover.current.url;
  }

  /** What another thread needs to connect. */
  credentials(): { urls: string[]; token: string; tls: TlsOptions | undefined } {
    return { urls: this.#failover.endpoints.map((endpoint) => endpoint.url), token: this.#token, tls: this.#tls };
  }

  /** Unfinished and later calls fail. */
  close(): void {
    for (const endpoint of this.#failover.endpoints) endpoint.close();
  }

  redact(text: string): string {
    return text.replaceAll(this.#token, "[key]");
  }

  call(method: string, path: string, options: CallOptions = {}): Promise<Json> {
    return this.#failover.run(async (endpoint) => {
      const reply = await endpoint.exchange(method, `/api/v1${path}`, this.#authorised(options));
      if (reply.status < 300) return decode(reply.body.toString());
      throw this.#refusal(reply);
    }, options);
  }

  stream(method: string, path: string, options: CallOptions = {}): Promise<Response> {
    return this.#failover.run(async (endpoint) => {
      const message = await endpoint.send(method, `/api/v1${path}`, this.#authorised(options));
      const { statusCode: status = 0, statusMessage: reason, headers } = message;
      if (status < 300) return responseOf(message, streamBody(message, options.signal));
      throw this.#refusal({ status, reason, retryAfter: headers["retry-after"], body: await readBody(message) });
    }, options);
  }

  async callModel(request: ModelRequest): Promise<Response> {
    const options = { retry: retryFor(MODEL_FAILOVER_SECONDS), signal: request.signal };
    try {
      return await this.#failover.run((endpoint) => this.#forward(endpoint, request), options);
    } catch (error) {
      if (request.signal.aborted || !(error instanceof Unavailable)) throw error;
      return Response.json(
        { error: { message: error.message, type: "not_ready", code: "not_ready" } },
        { status: 503 },
      );
    }
  }

  #authorised(options: CallOptions): CallOptions {
    const headers: Record<string, string> = {
      authorization: `Bearer ${this.#token}`,
      "user-agent": "amas-typescript",
      "content-type": "application/json",
    };
    for (const [name, value] of Object.entries(options.headers ?? {})) headers[name.toLowerCase()] = value;
    return { ...options, headers };
  }

  #refusal({ status, reason = "", retryAfter, body }: Reply): Error {
    return refusal(errorOf(status, reason, this.redact(body.toString())), retryAfter);
  }

  /** Fails over only while the caller has received nothing. */
  async #forward(endpoint: Endpoint, { method, path, headers, body, signal }: ModelRequest): Promise<Response> {
    const message = await endpoint.send(method, path, {
      headers: withoutHopHeaders(headers),
      body,
      signal,
      timeoutSeconds: Infinity,
      probes: this.#failover.endpoints.length > 1,
    });
    if (message.statusCode === 200 && message.headers["content-type"]?.startsWith("text/event-stream")) {
      const stream = streamBody(message, signal);
      await firstPiece(message);
      return responseOf(message, stream);
    }
    const content = await readBody(message);
    const error = message.statusCode === 503 && errorOf(503, "", content.toString());
    if (error && NODE_FAULTS.includes(error.code)) throw refusal(error, message.headers["retry-after"]);
    return responseOf(message, content as BodyInit);
  }
}

function responseOf({ statusCode: status = 0, headers }: IncomingMessage, body: BodyInit): Response {
  return new Response([204, 205, 304].includes(status) ? null : body, { status, headers: withoutHopHeaders(headers) });
}

function withoutHopHeaders(headers: object): Record<string, string> {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !HOP_HEADER.test(name)));
}
