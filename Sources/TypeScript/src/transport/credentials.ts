/** Decides which cluster a client or a worker uses. It needs nothing of Node. */

import { type Loader, runningNode } from "./dev-node.ts";
import { splitUrls } from "./http-failover.ts";

/** Certificates and keys in PEM. */
export interface TlsOptions {
  /** The authorities to trust, in place of the default ones. */
  ca?: string | Uint8Array | (string | Uint8Array)[];
  /** The client's certificate. */
  cert?: string | Uint8Array;
  /** Its private key. */
  key?: string | Uint8Array;
}

export interface ConnectionOptions {
  /** One endpoint, a comma-separated list or an array. The default is AMAS_URL, or a running `amas dev`. */
  url?: string | readonly string[];
  /** The key. The default is AMAS_TOKEN, or that of `amas dev`. */
  token?: string;
  /** Not in `amas/client`, which uses the runtime's `fetch`. */
  tls?: TlsOptions;
}

export function credentialsOf(options: ConnectionOptions, load: Loader): { urls: string[]; token: string } {
  let urls = splitUrls(options.url || globalThis.process?.env?.AMAS_URL || "");
  let token = (options.token || globalThis.process?.env?.AMAS_TOKEN || "").trim();
  const dev = urls.length > 0 && token ? undefined : runningNode(load);
  if (dev && urls.every((url) => url === dev.url)) {
    urls = [dev.url];
    token ||= dev.key;
  }
  if (urls.length === 0) throw new TypeError("no endpoint: start amas dev, set AMAS_URL or pass url");
  if (urls.some((url) => !/^https?:\/\/[^@/]+(\/|$)/i.test(url))) {
    throw new TypeError("an endpoint must be a URL without credentials, such as https://amas.example.org");
  }
  if (!token) throw new TypeError("no API key: set AMAS_TOKEN or pass token");
  if (/[^ -~]/.test(token)) throw new TypeError("the API key must be printable ASCII");
  return { urls, token };
}
