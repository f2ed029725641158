import type { DirectoryAccess } from "../replay/attempt.ts";
import type { Call } from "../replay/tree.ts";
import type { Verdict } from "./queue.ts";
import { changedElsewhere, type SharedDirectory } from "./shared-directory.ts";
import { changesBetween, type Tree } from "./tree.ts";

/** The use of the directory by a checkpoint with `readOnly`, or by a race. It runs beside the writers. */
export class ReadAccess implements DirectoryAccess {
  readonly #shared: SharedDirectory;
  readonly #call: Call;
  readonly #isRace: boolean;
  /** In a test or a race: the files at the start, unless a writer was running beside it. */
  #found: { tree: Tree; turnCount: number } | undefined;

  constructor(shared: SharedDirectory, call: Call, isRace: boolean) {
    this.#shared = shared;
    this.#call = call;
    this.#isRace = isRace;
  }

  begin(): Promise<void> {
    const shared = this.#shared;
    const begin = async (): Promise<void> => {
      await this.#restore();
      await shared.noteCleanliness(this.#call);
      shared.readers.add(this.#call);
      const isAlone = shared.turns.rivalsOf(shared.writerAround(this.#call)).length === 0;
      const isWatched = isAlone && (shared.isTest || this.#isRace);
      this.#found = isWatched ? { tree: await shared.copy.scan(), turnCount: shared.turns.count } : undefined;
    };
    return shared.run(begin, this.#call, () => this.#mayRead());
  }

  resume(): Promise<void> {
    const restore = (): Promise<void> => this.#restore();
    return this.#shared.queue.run(restore, this.#call, () => this.#mayRead());
  }

  discard(): Promise<void> {
    return this.end();
  }

  async end(): Promise<void> {
    if (this.#found) await this.#shared.queue.run(() => this.#checkUnchanged());
    this.#shared.readers.delete(this.#call);
  }

  async release(): Promise<void> {}

  /** A reader waits only for a writer whose replay is at an earlier snapshot. */
  #mayRead(): Verdict {
    const { checkout, commits, turns } = this.#shared;
    if (checkout.commit === commits.head) return "now";
    return turns.rivalsOf(this.#shared.writerAround(this.#call)).every((each) => turns.isIdle(each)) ? "now" : "later";
  }

  #restore(): Promise<void> {
    const { checkout, commits, turns, readPosition } = this.#shared;
    return checkout.moveTo(commits.before(readPosition), turns.chain);
  }

  async #checkUnchanged(): Promise<void> {
    const { turns, copy } = this.#shared;
    // A change may be that of a writer that has run meanwhile.
    if (this.#found?.turnCount !== turns.count) return;
    const [path] = changesBetween(this.#found.tree, await copy.scan()).keys();
    if (path === undefined) return;
    const { name } = this.#call;
    throw changedElsewhere(
      path,
      this.#isRace ? `by a contestant of "${name}"` : `during "${name}", which has readOnly`,
    );
  }
}
