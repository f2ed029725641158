import type { Call } from "../replay/tree.ts";
import { type Changes, NO_CHANGES } from "./tree.ts";

/** A checkpoint whose function may change the directory, through all of its tries. */
export class Writer {
  readonly call: Call;
  readonly parent: Writer | undefined;
  /** The writers that enclose it, from the outside, and then itself. */
  readonly chain: readonly Writer[];
  /** The sequence numbers of inner calls that its replay has not passed. It sees the snapshot before the first. */
  ahead: number[] = [];
  /** The changes of enclosing functions that no snapshot has yet. Its rollback keeps them. */
  inherited: Changes = NO_CHANGES;
  /** The changes of enclosing functions that a snapshot inside it has taken in. Its rollback keeps them too. */
  absorbed: Changes = NO_CHANGES;

  constructor(call: Call, parent: Writer | undefined) {
    this.call = call;
    this.parent = parent;
    this.chain = [...(parent?.chain ?? []), this];
  }

  get position(): number {
    return this.ahead[0] ?? Infinity;
  }

  /** Call it when the directory moves to a snapshot that a checkpoint inside this one has stored. */
  absorb(): void {
    this.absorbed = new Map([...this.absorbed, ...this.inherited]);
    this.inherited = NO_CHANGES;
  }
}
