/** Erases the data of a customer. */

import { REQUEST_SECONDS, sleep } from "../transport/http-failover.ts";
import type { Json } from "../values/json.ts";
import { type Connection, now, type WaitOptions } from "./connection.ts";
import { LONG_POLL_SECONDS, query, SHORTEST_POLL_SECONDS } from "./requests.ts";

const CUSTOMER_BYTES = 256;

/** Who owns a customer or a conversation. The default is the caller. */
export interface Owner {
  /** The owner, if that is a team. */
  team?: string;
  /** The owner, if that is another user. */
  user?: string;
}

/** The API's document of an erasure, with the numbers of what it has erased. */
export interface Erasure {
  /** `eraseCustomer` returns only a finished erasure. */
  status: "erasing" | "finished";
  /** In RFC 3339. */
  started_at: string;
  /** In RFC 3339, or null while it runs. */
  finished_at: string | null;
  /** The number of erased conversations. */
  conversations: number;
  /** The number of erased tasks. */
  tasks: number;
  /** The number of erased files. */
  files: number;
  /** The number of revoked conversation tokens. */
  tokens: number;
}

/** Throws for a label that the cluster refuses. A URL's path cannot have the segments `.` and `..`. */
export function checkCustomer(customer: unknown): void {
  const bytes = typeof customer === "string" ? new TextEncoder().encode(customer).length : 0;
  if (bytes < 1 || bytes > CUSTOMER_BYTES || /\p{Cc}|^\.\.?$/u.test(String(customer))) {
    throw new TypeError(
      `a customer must be text of 1 to ${CUSTOMER_BYTES} bytes, without control characters, and not . or ..`,
    );
  }
}

/** Starts the erasure or joins the running one, and returns it when it has finished. */
export async function eraseCustomer(
  connection: Connection,
  customer: string,
  { team, user, timeout = Infinity, signal }: Owner & WaitOptions,
): Promise<Erasure> {
  checkCustomer(customer);
  const path = `/customers/${encodeURIComponent(customer)}${query({ team, user })}`;
  const deadline = now() + timeout;
  function request(method: string): Promise<Json> {
    const wait = Math.floor(Math.max(0, Math.min(LONG_POLL_SECONDS, deadline - now())));
    const headers = { prefer: `wait=${wait}` };
    return connection.call(method, path, { headers, timeoutSeconds: REQUEST_SECONDS + wait, signal });
  }
  let erasure: Erasure = await request("DELETE");
  while (erasure.status !== "finished") {
    if (now() >= deadline) throw new DOMException("the erasure is still running", "TimeoutError");
    await sleep(SHORTEST_POLL_SECONDS, signal);
    erasure = await request("GET");
  }
  return erasure;
}
