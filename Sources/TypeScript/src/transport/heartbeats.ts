/** Renews leases: from the event loop, and from a thread while that is blocked. */

import type * as http from "node:http";
import * as threads from "node:worker_threads";
import { APIError } from "../errors.ts";
import { stringify } from "../values/json.ts";
import type { Lease } from "./lease.ts";
import type { Transport } from "./transport.ts";

export const HEARTBEAT_MILLISECONDS = 500;
/** A little longer than the load balancer's, so that it tries another node first. */
const TIMEOUT_SECONDS = 1.25;

/** Sends one heartbeat with any new progress, and ends the leases that the cluster no longer accepts. */
export async function renew(transport: Transport, leases: readonly Lease[]): Promise<void> {
  if (leases.length === 0) return;
  const reports = leases.map((lease) => lease.progress);
  const body = stringify({ leases: leases.map((lease) => ({ lease: lease.job.lease, ...lease.progress })) });
  try {
    const response = await transport.call("POST", "/work/heartbeat", { body, timeoutSeconds: TIMEOUT_SECONDS });
    for (const [index, lease] of leases.entries()) {
      if (response?.cancelling?.includes(index)) lease.isCancelling = true;
      if (lease.progress === reports[index]) lease.progress = undefined;
    }
  } catch (error) {
    if (!(error instanceof APIError && error.code === "stale_lease")) throw error;
    for (const { field, message } of error.problem.errors ?? []) leases[Number(/\d+/.exec(field)?.[0])]?.end(message);
    // That response does not report cancellations.
    const held = leases.filter((lease) => !lease.signal.aborted);
    if (held.length < leases.length) await renew(transport, held);
  }
}

export interface StandbySettings {
  urls: string[];
  token: string;
  tls?: object;
  blockedSeconds: number;
}

/** The thread gets the list of leases as a message at each heartbeat, and renews them when the messages stop. */
export function startStandby(settings: StandbySettings): threads.Worker {
  // A file of its own would be missing from a user's bundle.
  const source = `(${standBy})(require("node:worker_threads"), require("node:http"), require("node:https"))`;
  const workerData = { ...settings, interval: HEARTBEAT_MILLISECONDS, timeout: TIMEOUT_SECONDS * 1_000 };
  const thread = new threads.Worker(source, { eval: true, workerData, execArgv: [], env: {} });
  thread.unref();
  return thread;
}

/** Runs in the thread, where only its arguments and the globals exist. */
function standBy(
  { parentPort, receiveMessageOnPort, workerData }: typeof threads,
  plain: typeof http,
  secure: typeof http,
): void {
  const { urls, token, tls, blockedSeconds, interval, timeout } = workerData;
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  let leases: string[] = [];
  let renewedAt = performance.now();
  const port = parentPort as threads.MessagePort;
  setInterval(() => {
    // A listener would run for each claim, while its steps are starting.
    for (let next = receiveMessageOnPort(port); next; next = receiveMessageOnPort(port)) {
      leases = next.message.leases;
      if (next.message.isRenewed) renewedAt = performance.now();
    }
    const silence = performance.now() - renewedAt;
    if (leases.length === 0 || silence < 1.5 * interval || silence > blockedSeconds * 1_000) return;
    const body = JSON.stringify({ leases: leases.map((lease) => ({ lease })) });
    // It is rare, so every node gets it, in place of a failover.
    for (const url of urls) {
      const options = { method: "POST", headers, signal: AbortSignal.timeout(timeout) };
      (url.startsWith("https:") ? secure : plain)
        .request(`${url}/api/v1/work/heartbeat`, Object.assign(options, tls), (response) => response.resume())
        .on("error", () => {})
        .end(body);
    }
  }, interval);
}
