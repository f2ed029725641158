/** The directory of one attempt, from its path to its removal. */

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { NonRetryableError } from "../errors.ts";
import type { Attempt, DirectoryAccess, DirectoryHooks, DirectoryUse } from "../replay/attempt.ts";
import type { Entry } from "../replay/history.ts";
import type { Call } from "../replay/tree.ts";
import type { TurnStart } from "../transport/protocol.ts";
import { Commits } from "./commits.ts";
import { Location } from "./location.ts";
import type { DirectorySettings } from "./options.ts";
import type { Snapshot } from "./pack-store.ts";
import { ReadAccess } from "./read-access.ts";
import { SharedDirectory } from "./shared-directory.ts";
import { WriteAccess } from "./write-access.ts";

const CLOSE_POLL_MILLISECONDS = 10;

export class AttemptDirectory implements DirectoryHooks {
  readonly #shared: SharedDirectory;
  readonly #accesses = new WeakMap<Call, ReadAccess | WriteAccess>();

  constructor(attempt: Attempt, settings: DirectorySettings, start: TurnStart | undefined) {
    const { job } = attempt.lease;
    if (!job.features?.includes("directories")) {
      throw new NonRetryableError(
        "ctx.directory needs state machine version 14; finish the cluster's upgrade, and resume the task",
      );
    }
    const key = job.backtest ? `backtest-${randomUUID()}` : (start?.directory?.key ?? `${job.task_id}-${job.step}`);
    const commits = new Commits(attempt.history, start?.directory?.packs ?? []);
    if (!job.dry_replay) commits.check();
    this.#shared = new SharedDirectory(attempt, settings, new Location(key, attempt.host.testDirectoryRoot), commits);
  }

  get path(): string {
    return this.#shared.location.files;
  }

  get newSnapshot(): Snapshot | undefined {
    const { head, base } = this.#shared.commits;
    return head === base ? undefined : head.packs;
  }

  accessFor(call: Call, use: DirectoryUse): DirectoryAccess {
    const shared = this.#shared;
    const access = use === "write" ? new WriteAccess(shared, call) : new ReadAccess(shared, call, use === "race");
    this.#accesses.set(call, access);
    return access;
  }

  async resume(call: Call, outcome?: Entry): Promise<void> {
    await this.#accesses.get(call)?.resume(outcome);
  }

  async beforeTaking(wait: Call): Promise<void> {
    const writer = this.#shared.writerAround(wait);
    if (!writer) return;
    await this.resume(writer.call);
    await this.#shared.queue.run(() => this.#shared.noteCleanliness(wait));
  }

  noteRecord({ sequence }: Entry): void {
    this.#shared.readPosition = Math.max(this.#shared.readPosition, sequence + 1);
  }

  async checkUnchanged(): Promise<void> {
    const shared = this.#shared;
    if (shared.isTest && !shared.attempt.lease.job.dry_replay) await shared.run(async () => {});
  }

  /** A function cannot be stopped, so one that still runs keeps the path from the next attempt on this machine. */
  async close(): Promise<void> {
    const { attempt, location, queue, turns } = this.#shared;
    await queue.drain();
    const isWriting = (): boolean => turns.chain.some(({ call }) => call.inner && !call.inner.root.isBlocked);
    if (isWriting()) await location.killProcesses();
    const end = performance.now() + attempt.host.settleSeconds * 1_000;
    while (isWriting() && performance.now() < end) await sleep(CLOSE_POLL_MILLISECONDS);
    if (!isWriting()) return location.release();
    const releaseLater = async (): Promise<void> => {
      while (isWriting()) await sleep(CLOSE_POLL_MILLISECONDS, undefined, { ref: false });
      await location.release();
    };
    releaseLater().catch((error) => attempt.host.warn(`cannot remove ctx.directory: ${error}`));
  }
}
