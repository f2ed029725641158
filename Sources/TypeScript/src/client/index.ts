export {
  type BacktestOptions,
  Client,
  type DecisionOptions,
  type ResumeOptions,
  type SubmitOptions,
} from "./client.ts";
export { type ClientOptions, TaskFailed, type WaitOptions } from "./connection.ts";
export type { Conversation, TokenLimits, TurnOptions } from "./conversation.ts";
export { type Stream, type StreamItem, Transcript } from "./streams.ts";
