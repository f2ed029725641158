/** The checkpoints of a step that have a snapshot, in the order of storing. */

import { NonRetryableError } from "../errors.ts";
import type { History, Notes } from "../replay/history.ts";
import { digest } from "../values/text.ts";
import type { Snapshot } from "./pack-store.ts";

export interface Commit {
  name: string;
  sequence: number;
  packs: Snapshot;
  /** Only in a record that takes back the inner changes of a function that has thrown, or that brings them back. */
  correction?: Notes["correction"];
}

export class Commits {
  readonly #history: History;
  /** The first is the snapshot that the step starts from. */
  readonly #all: [Commit, ...Commit[]];
  readonly #unfounded: Commit | undefined;

  constructor(history: History, base: Snapshot) {
    this.#history = history;
    this.#all = [{ name: "", sequence: 0, packs: base }];
    for (const { name, sequence, directory, notes } of history.inside("")) {
      if (!directory) continue;
      const commit = { name, sequence, packs: directory.packs, correction: notes.correction };
      if (notes.previousSnapshot !== this.headDigest) this.#unfounded ??= commit;
      this.#all.push(commit);
    }
  }

  get base(): Commit {
    return this.#all[0];
  }

  get head(): Commit {
    return this.#all.at(-1) as Commit;
  }

  get headDigest(): string {
    return digest(this.head.packs.join());
  }

  /** A resume from a checkpoint discards those inside it, but not a sibling that has been stored between them. */
  check(): void {
    if (!this.#unfounded) return;
    throw new NonRetryableError(
      `the snapshot of "${this.#unfounded.name}" has changes to ctx.directory that a resume has discarded; ` +
        "resume from that checkpoint",
    );
  }

  add(name: string, packs: Snapshot, correction?: Commit["correction"]): Commit {
    this.#all.push({ name, sequence: this.#history.takeSequence(), packs, correction });
    return this.head;
  }

  /** The last commit with a lower sequence number. */
  before(sequence: number): Commit {
    return this.#all.findLast((commit) => commit.sequence < sequence) ?? this.base;
  }

  after({ sequence }: Commit): Commit[] {
    return this.#all.filter((commit) => commit.sequence > sequence);
  }

  inside(name: string): Commit[] {
    return this.#all.filter((commit) => isInside(commit, name));
  }

  /**
   * The sequence numbers at which the replay of a function moves to a later snapshot, in order. Changes that no snapshot
   * has were lost with their attempt, so the function must repeat those on top of what siblings have stored since.
   */
  positionsInside(name: string): number[] {
    const entries = this.#history
      .inside(`${name}/`)
      .filter(({ pending, notes }) => !pending && notes.hadCleanDirectory);
    const commits = this.inside(name).filter(({ correction }) => !correction);
    return [...entries, ...commits].map(({ sequence }) => sequence).sort((first, second) => first - second);
  }
}

export function isInside(commit: Commit, name: string): boolean {
  return commit.name.startsWith(`${name}/`);
}
