export { type EnvironmentOptions, ReplayError } from "./driver.ts";
export { type Conversation, Environment } from "./environment.ts";
export type { ApprovalRequest, Run } from "./run.ts";
