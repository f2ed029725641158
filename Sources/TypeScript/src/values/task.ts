import type { File } from "./file.ts";
import type { Json } from "./json.ts";

/** A task as the client and `ctx.join` return it. */
export interface Task<Data = Json> {
  id: string;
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
  title?: string;
  description?: string;
  target?: string;
  priority?: number | string;
  budgetUsd?: number;
  deadlineSeconds?: number;
  onDeadline?: "fail" | "cancel";
  maxAttempts?: number;
  tags?: readonly string[];
  concurrencyKey?: string;
  concurrencyLimit?: number;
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
