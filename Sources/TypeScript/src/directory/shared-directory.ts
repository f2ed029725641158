/** What the readers and the writers of one attempt share. */

import { NonRetryableError } from "../errors.ts";
import type { Attempt } from "../replay/attempt.ts";
import type { Call } from "../replay/tree.ts";
import { Checkout } from "./checkout.ts";
import type { Commits } from "./commits.ts";
import type { Location } from "./location.ts";
import type { DirectorySettings } from "./options.ts";
import { PackStore } from "./pack-store.ts";
import { type Condition, Queue } from "./queue.ts";
import { isExcluded, shownPath } from "./tree.ts";
import { Turns } from "./turns.ts";
import { WorkingCopy } from "./working-copy.ts";
import type { Writer } from "./writer.ts";

export class SharedDirectory {
  readonly attempt: Attempt;
  readonly location: Location;
  readonly commits: Commits;
  readonly copy: WorkingCopy;
  readonly checkout: Checkout;
  readonly turns: Turns;
  readonly queue: Queue;
  readonly writers = new WeakMap<Call, Writer>();
  /** The read-only checkpoints that have started and not ended. */
  readonly readers = new Set<Call>();
  /** A test also looks for changes that no checkpoint would store. */
  readonly isTest: boolean;
  /** What a reader sees precedes this sequence number. Only a backtest, which follows its record, has a finite one. */
  readPosition: number;
  #acquired?: Promise<void>;

  constructor(attempt: Attempt, settings: DirectorySettings, location: Location, commits: Commits) {
    const packs = new PackStore(attempt.lease, location.packs, (path) => isExcluded(settings, path));
    this.attempt = attempt;
    this.location = location;
    this.commits = commits;
    this.copy = new WorkingCopy(location.base, settings, packs);
    this.checkout = new Checkout(commits, packs, this.copy);
    this.turns = new Turns(attempt, this.checkout);
    this.queue = new Queue(attempt);
    this.isTest = attempt.host.testDirectoryRoot !== undefined;
    this.readPosition = attempt.backtest ? 0 : Infinity;
  }

  /** Like `Queue.run`, but it first creates the directory. In a test it fails if files have changed without a turn. */
  run(action: () => Promise<void>, call?: Call, condition?: Condition): Promise<void> {
    const checked = async (): Promise<void> => {
      this.#acquired ??= this.location.acquire(this.attempt.lease.signal);
      await this.#acquired;
      const path = this.isTest && this.turns.chain.length === 0 && (await this.checkout.findChange());
      if (path) throw changedElsewhere(path, "outside of a checkpoint, or in one with readOnly");
      await action();
    };
    return this.queue.run(checked, call, condition);
  }

  writerAround({ branch }: Call): Writer | undefined {
    return branch.lineage.map(({ level }) => level.call && this.writers.get(level.call)).find(Boolean);
  }

  /** Sets `hadCleanDirectory` for a reader or a wait. */
  async noteCleanliness(call: Call): Promise<void> {
    const writer = this.writerAround(call);
    if (!writer) return;
    const hasChanges = this.turns.chain.includes(writer) && (await this.checkout.findChange());
    call.notes.hadCleanDirectory = hasChanges ? undefined : true;
  }
}

export function changedElsewhere(path: string, where: string): NonRetryableError {
  return new NonRetryableError(
    `${shownPath(path)} in ctx.directory was changed ${where}, so a replay would lose the change. ` +
      "Make it in a checkpoint without readOnly, or exclude the path.",
  );
}
