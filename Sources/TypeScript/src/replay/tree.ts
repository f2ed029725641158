/** An attempt is a tree: a level has branches, a branch has calls, and a checkpoint's function is another level. */

import type { Entry, Notes } from "./history.ts";
import { Names, type Use } from "./names.ts";
import { Order, type Surroundings } from "./order.ts";
import type { StoredPath } from "./stored-path.ts";
import { Part } from "./stream.ts";
import { isIgnored, type Origin, Trigger } from "./triggers.ts";

let lastTick = 0;

/** A clock that only orders events. */
export function tick(): number {
  return ++lastTick;
}

export type Outcome = { value: unknown } | { error: unknown };

/** The top of the agent, or one call of a checkpoint's function. */
export class Level {
  readonly id = tick();
  readonly call: Call | undefined;
  readonly root: Branch;
  readonly order: Order;
  readonly part: Part;
  /** Whether a retry policy may run this level again within the attempt. */
  readonly isRetried: boolean;
  /** Writes that are needed only if the level goes on to another call. */
  readonly deferred: (() => Promise<unknown>)[] = [];
  deferredStored?: Promise<unknown>;
  /** The promises of calls and branches that have thrown, with that error. */
  readonly rejections = new Map<Promise<unknown>, unknown>();
  latest: Trigger;
  isOpen = true;
  callCount = 0;
  unfinishedCount = 0;
  /** Identifies its model requests that have no response yet. */
  readonly requests = new Set<string>();
  /** True while its code runs in the same turn of the event loop as its start or its last outcome. */
  isReacting = false;

  constructor(call: Call | undefined, path: StoredPath, surroundings: Surroundings) {
    const outer = call?.branch.level;
    this.call = call;
    this.latest = new Trigger(this.id, 0, "", call?.isCompensating);
    this.order = new Order(path, { ...surroundings, isOpen: () => this.admitsCalls && surroundings.isOpen() });
    this.root = new Branch(this, call?.branch, call ? `${call.name}/` : "", call?.awaitable);
    this.part = new Part(outer?.call && outer.part);
    this.isRetried = Boolean(call?.hasRetryPolicy || outer?.isRetried);
  }

  /** Call it when the level's code gets control. The callback of `nextTick` runs after all microtasks. */
  beginReaction(): void {
    this.isReacting = true;
    queueMicrotask(() =>
      process.nextTick(() => {
        this.isReacting = false;
      }),
    );
  }

  /** A function may outlive the checkpoint around it, as the loser of a race. It then starts nothing new. */
  get admitsCalls(): boolean {
    return this.root.lineage.every(({ level }) => level.isOpen);
  }
}

/** The root of a level, or the function of a `ctx.branch`. */
export class Branch {
  readonly level: Level;
  /** This branch and all that enclose it, through the levels. */
  readonly lineage: Branch[];
  readonly prefix: string;
  readonly openedAt: number;
  readonly callNames: Names;
  readonly branchNames: Names;
  readonly patchCounts = new Map<string, number>();
  /** The patches that have first returned true in this attempt, with the count of that call. */
  readonly newPatches = new Map<string, number>();
  /** The unfinished ones. */
  readonly calls = new Set<Call>();
  readonly branches = new Set<Branch>();
  /** What it has started and not yet left behind. */
  readonly awaitables = new Set<Awaitable>();
  /** This branch, or the checkpoint of a root, as its parent awaits it. The top of the agent has none. */
  readonly awaitable: Awaitable | undefined;
  /** The synchronous run of code that has made its last call. */
  lastSyncRun?: Trigger;
  /** An outcome that no call has followed yet. */
  lastOutcome?: Trigger;
  /** The digest of the last message that the branch has received. */
  message: string | undefined;
  /**
   * The source text of the keyed checkpoints and branches that have begun before a cancellation. A later call of the same
   * code is the next item behind a semaphore, and no compensation.
   */
  readonly #itemSources = new Set<string>();
  /** True once the branch has got `Cancelled`. */
  isCompensating: boolean;
  /** The name and source text of its last call that has thrown `Cancelled`. */
  cancelledCall?: string;
  /** A cancellation that a framework has got as the error of a tool, and may not pass on. The next call throws it. */
  swallowedCancellation?: unknown;
  /** The names of the tools that a framework has announced and not called, by the IDs of their calls. */
  readonly uncalledTools = new Map<string, string>();
  /** The ID of the last call of a durable tool, until a model request reports it. */
  lastToolCall?: string;
  /** Its model requests whose responses have not ended. */
  openRequests = 0;
  /** The source text of the functions of its checkpoints. */
  readonly functionTexts = new Set<string>();
  /** Only a contestant of `ctx.race` has it. It aborts when the race is over. */
  contest?: AbortController;
  /** True in a contestant once another has ended. */
  isOvertaken = false;

  constructor(level: Level, parent: Branch | undefined, prefix: string, awaitable: Awaitable | undefined) {
    const call = parent?.level === level ? undefined : level.call;
    this.level = level;
    this.lineage = [this, ...(parent?.lineage ?? [])];
    this.prefix = prefix;
    this.awaitable = awaitable;
    this.openedAt = call?.beganAt ?? tick();
    this.callNames = new Names(
      prefix,
      level.order.path,
      "Give each call a key, as in ctx.step(name, fn, { key: item.id }), " +
        "or run each chain in ctx.branch(item.id, async (ctx) => …).",
    );
    this.branchNames = new Names(prefix, level.order.path, "Give each ctx.branch its own name.");
    this.message = call ? call.notes.message : parent?.message;
    this.isCompensating = (call ?? parent)?.isCompensating ?? false;
  }

  /** Whether its code has started work outside of checkpoints since its last outcome. */
  get isWorking(): boolean {
    return (this.lastOutcome?.openPromises ?? 0) > 0;
  }

  /** Takes each keyed checkpoint and branch. Returns whether it follows `Cancelled` only as the next item of a loop. */
  isNextItem(source: string, isCompensating: boolean): boolean {
    if (!isCompensating) this.#itemSources.add(source);
    return isCompensating && this.#itemSources.has(source);
  }

  hasItemSource(source: string | undefined): boolean {
    return source !== undefined && this.#itemSources.has(source);
  }

  /** Whether it belongs to a contestant that can no longer win. */
  get hasLost(): boolean {
    return this.lineage.some(({ isOvertaken }) => isOvertaken);
  }

  /** Returns the swallowed cancellation of this branch or one around it, and forgets it. */
  takeSwallowedCancellation(): unknown {
    const owner = this.lineage.find(({ swallowedCancellation }) => swallowedCancellation);
    const cancellation = owner?.swallowedCancellation;
    if (owner) owner.swallowedCancellation = undefined;
    return cancellation;
  }

  /** Whether its code only awaits calls. */
  get isBlocked(): boolean {
    if (this.isWorking || this.calls.size + this.branches.size === 0) return false;
    return [...this.branches].every((branch) => branch.isBlocked);
  }
}

/** A call or an inner branch, as something that its owner has started and can await. `races.ts` has the rules. */
export class Awaitable {
  readonly owner: Branch;
  readonly origin: Origin;
  /** How many outcomes the owner's level had returned when it began. */
  readonly position: number;
  /** The open waits for a message inside it, at any depth. */
  readonly messageWaits = new Set<Call>();
  /** The last wait that has taken a message, with the position that the next outcome of the owner's level then got. */
  lastReceived?: { wait: Call; position: number };
  /** The promise that the agent has got for it. A wait has none here, so it counts as awaited. */
  promise?: Promise<unknown>;
  /** The error of a wait in it that was given up, or of one that has led to it. */
  givenUpError: Error | undefined;
  isLeftBehind = false;
  /** How many outcomes the owner's level had returned when it ended, with its own. */
  endPosition = Infinity;
  readonly #isBackground: boolean;

  constructor(owner: Branch, origin: Origin, isBackground: boolean) {
    this.owner = owner;
    this.origin = origin;
    this.position = owner.level.latest.position;
    this.givenUpError = origin.syncRun.givenUpError;
    this.#isBackground = isBackground;
  }

  /**
   * A checkpoint or a branch is in no race until the agent awaits it, and never if it runs in the background.
   *
   *     const listener = ctx.branch("listener", (ctx) => ctx.receive("reply"));
   *     await ctx.step("first", work);
   *     await ctx.step("second", work); // "listener" keeps listening
   */
  get mayBeInRace(): boolean {
    return !this.#isBackground && !isIgnored(this.promise);
  }

  /**
   * Whether its owner is working after an outcome that may have won a race against it.
   *
   *     await Promise.race([ctx.receive("reply"), ctx.delay(60)]); // the delay wins
   *     await workOutsideCheckpoints(); // the `receive` is not left behind yet, but should take no message
   */
  get mayHaveLost(): boolean {
    return this.mayBeInRace && this.owner.isWorking;
  }

  get isOpen(): boolean {
    return this.endPosition === Infinity;
  }

  /** If it has taken a message, its owner keeps it, to check at its next call that the message was not lost. */
  end(position: number): void {
    this.endPosition = position;
    if (!this.lastReceived) this.owner.awaitables.delete(this);
  }

  /** Passes on to the code that gets its outcome whether it was left behind, and the error of a given-up wait. */
  annotate(outcome: Trigger): void {
    outcome.leftBehindBy = this.isLeftBehind ? this.owner : undefined;
    outcome.givenUpError ??= this.givenUpError;
  }
}

/** A checkpoint or a wait of this attempt. */
export class Call {
  readonly branch: Branch;
  readonly use: Use;
  readonly origin: Origin;
  readonly notes: Notes;
  readonly beganAt = tick();
  readonly beganTime = performance.now();
  /** Whether no other call of its level has run beside it. */
  isAlone: boolean;
  isOnce = false;
  /** How many outcomes its level had returned when it began. */
  readonly position: number;
  isCompensating: boolean;
  readonly promise: Promise<unknown>;
  settle: (outcome: Outcome) => void = () => {};
  name: string;
  entry?: Entry;
  /** A held call waits for the replay, and a parked one for the cluster. */
  state: "held" | "active" | "parked" | "finished" = "held";
  started?: number;
  /** The level of its function, while that runs. */
  inner?: Level;
  hasRetryPolicy = false;
  hasReadKey = false;
  /** Whether an earlier attempt has given up this wait. */
  wasAbandoned = false;
  /** Only a wait has it. */
  abandon?: (reason: unknown, isStored: boolean) => void;
  /** This call as its branch awaits it. */
  readonly awaitable: Awaitable;
  /** When a delay ends, in the seconds of the lease. Any other call may end at once. */
  dueAt = 0;
  /** True while its function cannot start or continue, because one that only waits keeps the turn at `ctx.directory`. */
  isBehindTurn = false;

  constructor(awaitable: Awaitable, use: Use, notes: Notes) {
    const { owner: branch, origin } = awaitable;
    this.awaitable = awaitable;
    this.branch = branch;
    this.use = use;
    this.name = use.name;
    this.origin = origin;
    this.notes = notes;
    this.position = branch.level.latest.position;
    this.isAlone = branch.level.unfinishedCount === 0;
    const isSwallowed = branch.lineage.some(({ swallowedCancellation }) => swallowedCancellation);
    this.isCompensating = branch.isCompensating && origin.syncRun.followsCancellation && !isSwallowed;
    this.promise = new Promise((resolve, reject) => {
      this.settle = (outcome): void => ("error" in outcome ? reject(outcome.error) : resolve(outcome.value));
    });
  }

  /** Its own awaitable, and then those of the branches and checkpoints around it, from the inside. */
  get enclosingAwaitables(): Awaitable[] {
    return [this, ...this.branch.lineage].flatMap(({ awaitable }) => awaitable ?? []);
  }

  /** Whether its function works, or its outcome is being stored. */
  get isRunning(): boolean {
    return this.state === "active" && !this.inner?.root.isBlocked && !this.isStalled;
  }

  /** Whether it runs, or is about to be replayed or run. */
  get isBusy(): boolean {
    return this.state === "held" ? !this.isStalled : this.isRunning;
  }

  /** Whether it or a checkpoint around it is behind the turn. */
  get isStalled(): boolean {
    return this.isBehindTurn || (this.branch.level.call?.isStalled ?? false);
  }
}
