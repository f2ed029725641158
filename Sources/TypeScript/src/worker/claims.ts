/** Asks the cluster for steps: with a request that waits, or as a part of a flush. */

import { setTimeout as sleep } from "node:timers/promises";
import type { Claimant } from "../transport/flusher.ts";
import type { Job } from "../transport/protocol.ts";
import type { Transport } from "../transport/transport.ts";
import { stringify } from "../values/json.ts";
import type { Runner } from "./runner.ts";

/** Below the lease, so that a dead worker's last claim ends before its leases expire. */
export const CLAIM_WAIT_SECONDS = 2;
export const MOST_LEASES = 1_024;
/** A load balancer gives up on a paused node after 4 s, and the claim then waits again on another. */
const TIMEOUT_SECONDS = 7;
const JOBS_PER_CLAIM = 64;
const CROWDED_MILLISECONDS = 5;
/** A response that is read later than this may have waited for a blocked event loop. */
const LATE_MILLISECONDS = 2_250;

export class Claims implements Claimant {
  readonly #transport: Transport;
  readonly #runner: Runner;
  readonly #fields: object;
  readonly #onJobs: () => void;
  /** Only one claim is open at a time, so that no slot is promised twice. */
  #openedAt?: number;
  #isStopped = false;
  #wake?: () => void;

  constructor(transport: Transport, runner: Runner, fields: object, onJobs: () => void) {
    this.#transport = transport;
    this.#runner = runner;
    this.#fields = fields;
    this.#onJobs = onJobs;
    runner.flusher.claimant = this;
    runner.host.slots.onFree = (): void => this.#wake?.();
  }

  get isOpen(): boolean {
    return this.#openedAt !== undefined;
  }

  stop(): void {
    this.#isStopped = true;
    this.#wake?.();
  }

  /** Returns false if the cluster had no step. */
  async poll(): Promise<boolean> {
    // The flushes then bring the steps, without further log entries.
    while (this.#runner.flusher.isCrowded) await sleep(CROWDED_MILLISECONDS);
    if (this.#isStopped) return true;
    const body = this.beginClaim(0);
    if (!body) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      return true;
    }
    let jobs: Job[] = [];
    try {
      // The first writes of the last claim's steps go ahead, so the node handles this claim during their commit.
      await sleep(1);
      const options = { body, headers: { prefer: `wait=${CLAIM_WAIT_SECONDS}` }, timeoutSeconds: TIMEOUT_SECONDS };
      jobs = (await this.#transport.call("POST", "/work/claim", options))?.jobs ?? [];
    } finally {
      this.endClaim(jobs);
    }
    return jobs.length > 0;
  }

  beginClaim(freedSlots: number): string | undefined {
    const { host, attempts } = this.#runner;
    const max = Math.min(host.slots.free + freedSlots, MOST_LEASES - attempts.size, JOBS_PER_CLAIM);
    if (this.isOpen || this.#isStopped || max <= 0) return undefined;
    this.#openedAt = performance.now();
    return stringify({ ...this.#fields, protocol: 3, max });
  }

  endClaim(jobs: Job[]): void {
    const isLate = performance.now() > (this.#openedAt ?? 0) + LATE_MILLISECONDS;
    this.#openedAt = undefined;
    for (const job of jobs) void this.#runner.run(job, isLate);
    if (jobs.length > 0) this.#onJobs();
    for (const attempt of this.#isStopped ? this.#runner.attempts : []) {
      if (jobs.some(({ lease }) => lease === attempt.lease.job.lease)) attempt.end({ kind: "release" });
    }
    this.#wake?.();
  }
}
