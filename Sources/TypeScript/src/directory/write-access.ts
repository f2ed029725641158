import { NonRetryableError } from "../errors.ts";
import type { DirectoryAccess } from "../replay/attempt.ts";
import { store } from "../replay/calls.ts";
import type { Entry } from "../replay/history.ts";
import type { Content } from "../replay/operation.ts";
import type { Call } from "../replay/tree.ts";
import type { Commit } from "./commits.ts";
import type { Verdict } from "./queue.ts";
import type { SharedDirectory } from "./shared-directory.ts";
import { Writer } from "./writer.ts";

/** The use of the directory by a checkpoint without `readOnly`. Its function runs only while it has the turn. */
export class WriteAccess implements DirectoryAccess {
  readonly #shared: SharedDirectory;
  readonly #call: Call;
  readonly #writer: Writer;
  /** The start of the names of its records. */
  readonly #prefix: string;

  constructor(shared: SharedDirectory, call: Call) {
    if (call.branch.lineage.some(({ contest }) => contest)) {
      throw new NonRetryableError(
        `"${call.name}" may change ctx.directory, so it cannot be in a race. ` +
          "Give the checkpoints of contestants { readOnly: true }, and change files after the race.",
      );
    }
    this.#shared = shared;
    this.#call = call;
    this.#writer = new Writer(call, shared.writerAround(call));
    this.#prefix = `${call.name}/(directory) `;
    shared.writers.set(call, this.#writer);
  }

  begin(): Promise<void> {
    const writer = this.#writer;
    const { checkout, commits } = this.#shared;
    const begin = async (): Promise<void> => {
      await this.#redo();
      await this.#take(commits.before(writer.position));
      // In another try, the enclosing functions do not repeat their changes.
      writer.inherited = new Map([...writer.absorbed, ...writer.inherited]);
      if (writer.absorbed.size > 0) await checkout.reset(writer.inherited);
      if (writer.parent) this.#call.notes.hadCleanDirectory = writer.inherited.size > 0 ? undefined : true;
    };
    return this.#shared.run(begin, this.#call, () => this.#mayBegin());
  }

  resume(outcome?: Entry): Promise<void> {
    const writer = this.#writer;
    const { commits, turns } = this.#shared;
    const resume = async (): Promise<void> => {
      writer.ahead = outcome ? writer.ahead.filter((sequence) => sequence > outcome.sequence) : [];
      // The directory must not move under an inner checkpoint that still runs.
      if (turns.rivalsOf(writer).length > 0) turns.noteActivity();
      else await this.#take(commits.before(writer.position));
    };
    return this.#shared.run(resume, this.#call, () => (turns.chain.includes(writer) ? "now" : turns.clearFor(writer)));
  }

  async discard(): Promise<void> {
    const drop = (): Promise<void> => this.#dropOwnChanges();
    await this.#shared.run(drop, this.#call, () => this.#mayEnd(true));
    await this.release();
  }

  end(content: Content): Promise<void> {
    const end = (): Promise<void> => (content.error ? this.#undo() : this.#save(content));
    return this.#shared.run(end, this.#call, () => this.#mayEnd(Boolean(content.error)));
  }

  /** The turn passes on only after the checkpoint is stored, so snapshots are in the order of their sequence numbers. */
  release(content?: Content): Promise<void> {
    const { checkout, commits, queue, turns } = this.#shared;
    return queue.run(async () => {
      if (content?.directory) {
        checkout.commit = commits.add(this.#call.name, content.directory.packs);
        for (const writer of this.#writer.chain) {
          writer.absorb();
          writer.ahead = [];
        }
      }
      turns.release(this.#writer);
    });
  }

  async #mayBegin(): Promise<Verdict> {
    const { attempt, commits, readers, turns } = this.#shared;
    const writer = this.#writer;
    if (attempt.ending) return "stalled";
    const verdict = await turns.clearFor(writer);
    if (verdict !== "now") return verdict;
    writer.ahead = commits.positionsInside(this.#call.name);
    // A replay starts from an earlier snapshot, which a running reader must not see.
    const isReading = ({ inner, isRunning }: Call): boolean =>
      inner !== undefined && isRunning && !this.#call.branch.lineage.includes(inner.root);
    return commits.head.sequence >= writer.position && [...readers].some(isReading) ? "later" : "now";
  }

  /** Waits for the inner writers that still run. One that only waits has been given up, and must leave no changes. */
  async #mayEnd(hasThrown: boolean): Promise<Verdict> {
    const { turns } = this.#shared;
    const verdict = await turns.clearFor(this.#writer);
    const [inner] = turns.rivalsOf(this.#writer);
    if (verdict !== "stalled" || inner?.parent !== this.#writer) return verdict;
    if (!hasThrown) {
      throw new NonRetryableError(
        `"${this.#call.name}" has returned before "${inner.call.name}", which has changed ctx.directory; await it`,
      );
    }
    turns.release(inner);
    return "now";
  }

  async #take(target: Commit): Promise<void> {
    const { checkout, turns } = this.#shared;
    if (turns.chain.length === 0) await checkout.moveTo(target, []);
    await turns.take(this.#writer);
    await checkout.moveTo(target, this.#writer.chain);
  }

  async #save(content: Content): Promise<void> {
    const { checkout, commits } = this.#shared;
    const { name } = this.#call;
    const skipped = commits.inside(name).find((each) => each.sequence >= this.#writer.position && !each.correction);
    if (skipped) {
      throw new NonRetryableError(
        `"${name}" has returned without reaching "${skipped.name}", which has changed ctx.directory in an earlier ` +
          `run of its function; make the same calls in every run, or resume from "${name}"`,
      );
    }
    await this.#take(commits.head);
    content.directory = await checkout.publish();
    // It may have reverted the changes of an enclosing function, whose replay drops them only at a snapshot.
    if (this.#writer.inherited.size > 0) content.directory ??= checkout.unchanged();
    if (content.directory) content.notes.previousSnapshot = commits.headDigest;
  }

  /** The changes of its inner checkpoints stay, because another try replays them. */
  async #dropOwnChanges(): Promise<void> {
    const { checkout, commits } = this.#shared;
    await this.#take(checkout.commit);
    await checkout.reset(this.#writer.inherited);
    await checkout.moveTo(commits.head, this.#writer.chain);
  }

  async #undo(): Promise<void> {
    const { checkout, commits } = this.#shared;
    await this.#dropOwnChanges();
    const [first] = commits.inside(this.#call.name);
    if (!first) return;
    await checkout.undo(this.#writer, first);
    await this.#storeCorrection("undo");
    if (this.#writer.inherited.size > 0) await checkout.reset(this.#writer.inherited);
  }

  /** A function that runs again after its error replays its inner checkpoints, so their changes must come back. */
  async #redo(): Promise<void> {
    const { checkout, commits } = this.#shared;
    const last = commits.inside(this.#call.name).findLast(({ name }) => name.startsWith(this.#prefix));
    if (last?.correction !== "undo") return;
    const { commit } = checkout;
    await this.#take(commit);
    await checkout.redo(this.#writer, last);
    await this.#storeCorrection("redo");
    if (this.#writer.inherited.size > 0) await checkout.reset(this.#writer.inherited, commit);
  }

  /** The snapshot has its own record, because a forgotten error would lose it while later snapshots build on it. */
  async #storeCorrection(correction: "undo" | "redo"): Promise<void> {
    const { attempt, checkout, commits } = this.#shared;
    const directory = await checkout.publish();
    if (!directory) return;
    const name = this.#prefix + commits.inside(this.#call.name).length;
    const notes = { isRecord: true, correction, previousSnapshot: commits.headDigest };
    await store(attempt, name, { value: correction, notes, directory });
    checkout.commit = commits.add(name, directory.packs, correction);
  }
}
