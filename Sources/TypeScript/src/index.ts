export * from "./client/index.ts";
export {
  AccessDenied,
  AmasError,
  APIError,
  Cancelled,
  Interrupted,
  NonRetryableError,
  Rejected,
  RetryLater,
  Unavailable,
} from "./errors.ts";
export type { BranchOptions } from "./replay/branches.ts";
export type { Key } from "./replay/names.ts";
export type { RetryPolicy, StepOptions } from "./replay/steps.ts";
export type { Task, TaskFields } from "./values/task.ts";
export { Result } from "./worker/completion.ts";
export { type Action, Context, current } from "./worker/context.ts";
export type { ConversationHistory, UnfinishedTurn } from "./worker/conversation.ts";
export type { AgentOptions } from "./worker/definitions.ts";
export { durableTools } from "./worker/durable-tools.ts";
export type { Logger } from "./worker/log.ts";
export type { Approval, ApprovalOptions, Selected, SpawnOptions, When } from "./worker/operations.ts";
export { Worker, type WorkerOptions } from "./worker/worker.ts";
