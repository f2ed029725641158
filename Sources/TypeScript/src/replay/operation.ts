/** What a checkpoint, a wait and a command each implement. `calls.ts` has the part that they share. */

import type { Json } from "../values/json.ts";
import type { Entry } from "./history.ts";
import type { Key } from "./names.ts";
import type { Call, Outcome } from "./tree.ts";

export type Content = Pick<Entry, "value" | "error" | "notes" | "once" | "directory">;

/** A kind of call. */
export interface Operation {
  label: string;
  key?: Key;
  /** The name and source text of a keyed checkpoint. */
  source?: string;
  /** The source text of a checkpoint's function. */
  functionText?: string;
  /** Whether its function must not run twice. */
  isOnce?: boolean;
  isWait?: boolean;
  /** Whether equal calls are interchangeable, so that parallel chains may share the name. */
  isInterchangeable?: boolean;
  /** The digest of a checkpoint's option `input`. */
  input?: string;
  /** What a backtest shows of a call without a record. */
  arguments?: unknown;
  /** The stored value that a backtest assumes for a call without a record, instead of diverging. */
  valueWithoutRecord?: Json;
  /** Whether the next call of this name may begin before this one has finished. */
  mayOverlap?: boolean;
  /** Whether the waits for a message in its function stay open when its branch goes on. */
  isBackground?: boolean;
  /** Whether the agent declares that it runs after a cancellation too. */
  isCompensation?: boolean;
  /** Called synchronously, unless the call is replayed. */
  prepare?(call: Call): void;
  /** Stores the outcome of a call that has none, and delivers it. */
  run(call: Call): Promise<unknown>;
  /** Turns a stored value into what the agent gets. */
  outcomeOf(content: Content, call: Call): Outcome;
}
