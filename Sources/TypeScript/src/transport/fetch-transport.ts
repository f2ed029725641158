/** The transport of `amas/client`, for runtimes and bundles without Node's sockets. */

import { AmasError } from "../errors.ts";
import type { Json } from "../values/json.ts";
import { type ConnectionOptions, credentialsOf } from "./credentials.ts";
import type { Loader } from "./dev-node.ts";
import { disconnected, readJson, send } from "./fetch.ts";
import { errorOf, Failover, refusal } from "./http-failover.ts";
import type { CallOptions, ClientTransport } from "./transport.ts";

/** A bundler does not see this as an import. It returns nothing if the runtime lacks the module. */
export const loadIfPresent: Loader = (name) => (globalThis as Json).process?.getBuiltinModule?.(name);

export class FetchTransport implements ClientTransport {
  readonly #token: string;
  readonly #failover: Failover<{ url: string }>;
  readonly #closing = new AbortController();

  constructor(options: ConnectionOptions) {
    if (options.tls) throw new TypeError('amas/client has no option tls; import the client from "amas"');
    const { urls, token } = credentialsOf(options, loadIfPresent);
    this.#token = token;
    this.#failover = new Failover(urls.map((url) => ({ url })));
  }

  close(): void {
    this.#closing.abort(new AmasError("the client is closed"));
  }

  call(method: string, path: string, options: CallOptions = {}): Promise<Json> {
    return this.#request(method, path, options, readJson);
  }

  stream(method: string, path: string, options: CallOptions = {}): Promise<Response> {
    return this.#request(method, path, options, async (response) => response);
  }

  #request<Value>(
    method: string,
    path: string,
    options: CallOptions,
    read: (response: Response) => Promise<Value>,
  ): Promise<Value> {
    const headers = { "content-type": "application/json", ...options.headers };
    const closing = this.#closing.signal;
    return this.#failover.run(async ({ url }) => {
      closing.throwIfAborted();
      const response = await send(method, `${url}/api/v1${path}`, this.#token, { ...options, headers }, closing);
      if (response.ok) return read(response);
      const body = (await response.text().catch(disconnected)).replaceAll(this.#token, "[key]");
      throw refusal(errorOf(response.status, response.statusText, body), response.headers.get("retry-after"));
    }, options);
  }
}
