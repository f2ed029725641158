import { loadBuiltin } from "../transport/builtins.ts";
import type { Loader } from "../transport/dev-node.ts";
import { HttpTransport } from "../transport/http.ts";
import type { ClientTransport } from "../transport/transport.ts";
import { Client as FetchClient } from "./client.ts";
import type { ClientOptions } from "./connection.ts";

/** Submits and follows tasks. Unlike the client of `amas/client`, it uses Node's sockets, and has the option `tls`. */
export class Client extends FetchClient {
  /** @internal */
  protected override createTransport(options: ClientOptions): ClientTransport {
    return new HttpTransport(options);
  }

  /** @internal */
  protected override get loader(): Loader {
    return loadBuiltin;
  }
}
