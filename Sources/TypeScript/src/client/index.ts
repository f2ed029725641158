/** `amas/client`. It imports none of Node's modules, and needs only `fetch`. */

export { AccessDenied, AmasError, APIError, Unavailable } from "../errors.ts";
export type { FileContent, FileInput, FileOptions } from "../transport/file-inputs.ts";
export { File, type FileReference } from "../values/file.ts";
export type { Task, TaskFields } from "../values/task.ts";
export {
  type BacktestOptions,
  Client,
  type DecisionOptions,
  type ResumeOptions,
  type Settlement,
  type SubmitOptions,
  type TaskFilters,
} from "./client.ts";
export { type ClientOptions, type CustomerOptions, TaskFailed, type WaitOptions } from "./connection.ts";
export type {
  Conversation,
  ConversationChange,
  ConversationOptions,
  TokenLimits,
  TurnOptions,
} from "./conversation.ts";
export type { Erasure } from "./customers.ts";
export { type Stream, type StreamItem, Transcript } from "./streams.ts";
