/** Keeps the disk at one commit, plus the changes of the writers that have the turn. */

import { NonRetryableError } from "../errors.ts";
import { type Commit, type Commits, isInside } from "./commits.ts";
import type { PackStore, Snapshot } from "./pack-store.ts";
import * as trees from "./tree.ts";
import { type Changes, changesBetween, NO_CHANGES, type Tree, withChanges } from "./tree.ts";
import type { WorkingCopy } from "./working-copy.ts";
import type { Writer } from "./writer.ts";

const MOST_LISTED = 50;
const LISTED_BYTES = 2_048;
const EMPTY_DISK: Commit = { name: "", sequence: -1, packs: [] };

/** The field `directory` of a checkpoint. */
export interface NewSnapshot {
  packs: Snapshot;
  changed: string[];
  changed_count: number;
}

export class Checkout {
  commit = EMPTY_DISK;
  readonly #commits: Commits;
  readonly #packs: PackStore;
  readonly #copy: WorkingCopy;

  constructor(commits: Commits, packs: PackStore, copy: WorkingCopy) {
    this.#commits = commits;
    this.#packs = packs;
    this.#copy = copy;
  }

  /** Returns a path that differs from the commit with these changes. */
  async findChange(expected: Changes = NO_CHANGES): Promise<string | undefined> {
    const tree = withChanges(await this.#treeOf(this.commit), expected);
    const [path] = changesBetween(tree, await this.#copy.scan()).keys();
    return path;
  }

  /** The changes that no snapshot has. */
  async capture(): Promise<Changes> {
    return changesBetween(await this.#treeOf(this.commit), await this.#copy.capture());
  }

  /** Drops all changes but these. */
  async reset(changes: Changes, commit = this.commit): Promise<void> {
    await this.#copy.checkOut(withChanges(await this.#treeOf(commit), changes));
    this.commit = commit;
  }

  /**
   * Moves to another commit with the changes of a chain of writers. A writer loses its changes if the move passes a
   * commit inside it: it has only repeated them, and that snapshot has them.
   */
  async moveTo(target: Commit, chain: readonly Writer[]): Promise<void> {
    if (target === this.commit) return;
    const passed = this.#commits
      .after(this.commit)
      .filter((each) => each.sequence <= target.sequence && !each.correction);
    const count = 1 + chain.findLastIndex(({ call }) => passed.some((commit) => isInside(commit, call.name)));
    const others = chain.slice(count);
    let kept = NO_CHANGES;
    if (others[0]) {
      const tree = await this.#treeOf(this.commit);
      const repeated = count > 0 ? withChanges(tree, others[0].inherited) : tree;
      kept = changesBetween(repeated, await this.#copy.capture());
      for (const writer of others) writer.inherited = changesBetween(repeated, withChanges(tree, writer.inherited));
      checkConflict(await this.#treeOf(target), kept, (chain.at(-1) as Writer).call.name);
    }
    for (const writer of chain.slice(0, count)) writer.absorb();
    await this.reset(kept, target);
  }

  /** Uploads the changes from the head, unless there are none. */
  async publish(): Promise<NewSnapshot | undefined> {
    const { head } = this.#commits;
    const scanned = await this.#copy.scan();
    const changes = changesBetween(await this.#treeOf(head), scanned);
    if (changes.size === 0) return undefined;
    const kept = await this.#packs.keptOf(head.packs);
    const id = await this.#packs.upload(await this.#copy.pack(await this.#packs.treeOf(kept), scanned));
    const packs = [...kept, id];
    await this.#packs.evict(head.packs.filter((each) => !packs.includes(each)));
    return { packs, ...listOf(changes) };
  }

  /** A snapshot that equals the head. */
  unchanged(): NewSnapshot {
    return { packs: this.#commits.head.packs, ...listOf(NO_CHANGES) };
  }

  /** Changes the head as if the checkpoints inside a writer had never run. A path that a sibling has changed stays. */
  async undo({ call, absorbed }: Writer, first: Commit): Promise<void> {
    const start = this.#commits.before(first.sequence);
    let result = withChanges(await this.#treeOf(start), absorbed);
    for (const commit of this.#commits.after(start)) {
      if (isInside(commit, call.name)) continue;
      const previous = await this.#treeOf(this.#commits.before(commit.sequence));
      const tree = await this.#treeOf(commit);
      result = withChanges(result, changesBetween(previous, tree), tree);
    }
    await this.#copy.checkOut(result);
  }

  /** Moves to the head with the changes that a record of `undo` has taken back. */
  async redo({ call }: Writer, undone: Commit): Promise<void> {
    const original = await this.#treeOf(this.#commits.before(undone.sequence));
    const changes = changesBetween(await this.#treeOf(undone), original);
    checkConflict(await this.#treeOf(this.#commits.head), changes, call.name);
    await this.reset(changes, this.#commits.head);
  }

  #treeOf({ packs }: Commit): Promise<Tree> {
    return this.#packs.treeOf(packs);
  }
}

function checkConflict(tree: Tree, changes: Changes, name: string): void {
  const path = trees.conflictIn(tree, changes);
  if (path === undefined) return;
  throw new NonRetryableError(
    `"${name}" runs again, and cannot keep its changes to ctx.directory: a parallel checkpoint has also changed ` +
      `${trees.shownPath(path)}. Resume the task from the earlier of the two, or let them change different files.`,
  );
}

function listOf(changes: Changes): Omit<NewSnapshot, "packs"> {
  const paths = [...changes.keys()].filter(trees.isUserPath).sort();
  const changed = paths.slice(0, MOST_LISTED).map(trees.shownPath);
  while (Buffer.byteLength(changed.join("")) > LISTED_BYTES) changed.pop();
  return { changed, changed_count: paths.length };
}
