import type { File } from "./file.ts";
import type { Json } from "./json.ts";

/** A task as the client and `ctx.join` return it. */
export interface Task<Data = Json> {
  /** The ID that the methods of the client take. */
  id: string;
  /** The status when the task was read. It is not updated. */
  status: string;
  /** What a worker's agent has returned; null before that. */
  data: Data;
  /** Why the task has failed, or null. */
  error: string | null;
  /** The files that it was submitted with. A turn has none, because its message is private, and nor has a joined child. */
  files: File[];
  /** The ID of the turn that has taken this steering message and has completed, or null. */
  takenBy: string | null;
  /** The API's whole document, with fields such as `cost_usd`. */
  document: Json;
}

/** The optional fields that tasks, children and turns share. */
export interface TaskFields {
  /** At most 500 characters. A task's default is its type. */
  title?: string;
  /** Context for people and models, at most 10,000 characters. */
  description?: string;
  /** What the agent works on, such as a URL or `upload:ID`. */
  target?: string;
  /** From 1 (most urgent) to 10. The default is 5; a child inherits its parent's. */
  priority?: number | string;
  /** The limit on the cost of its model calls. */
  budgetUsd?: number;
  /** The time that it has to finish, at most 30 days. */
  deadlineSeconds?: number;
  /** `fail` by default. With `cancel`, its agents can compensate. */
  onDeadline?: "fail" | "cancel";
  /** How often a step may fail. The default is the cluster's, initially 3. */
  maxAttempts?: number;
  /** Labels by which it can be found. */
  tags?: readonly string[];
  /** Tasks with the same key share `concurrencyLimit`. */
  concurrencyKey?: string;
  /** How many tasks with that key run at once; 1 by default. */
  concurrencyLimit?: number;
  /** The name of the stored credential for a git or file URL. */
  secret?: string;
}

/** The ID of the turn that has taken this task's message. A token's view of a task has it at the top level. */
export function takerOf(document: Json): string | null {
  return document.execution_metadata?.taken_by ?? document.taken_by ?? null;
}

/** Takes a document from `withFiles`. */
export function taskOf(document: Json): Task {
  return {
    id: document.task_id,
    status: document.status,
    data: document.result?.data ?? null,
    error: document.error_details?.message ?? null,
    files: document.files ?? [],
    takenBy: takerOf(document),
    document,
  };
}
