/** Reads the AI SDK's two ways to declare that a tool needs an approval: `toolApproval`, and else `needsApproval`. */

import { NonRetryableError } from "../errors.ts";
import type { Json } from "../values/json.ts";

export interface ToolCall {
  name: string;
  tool: Json;
  input: unknown;
  /** The second argument of `execute`. */
  details: Json;
}

/** A function for all tools, or a status or a function for each. */
export type ToolApproval = ((options: Json) => unknown) | Readonly<Record<string, unknown>>;

interface Status {
  type: string;
  reason?: string;
}

const TYPES = ["not-applicable", "approved", "denied", "user-approval"];

/** Returns a function if the application's code must decide. */
export function approvalStatus(
  { name, tool, input, details }: ToolCall,
  tools: object,
  toolApproval: ToolApproval | undefined,
): Status | (() => Promise<Status>) {
  const { toolCallId, messages, context } = details ?? {};
  if (typeof toolApproval === "function") {
    const toolCall = { type: "tool-call", toolCallId, toolName: name, input };
    return async () => normalized(await toolApproval({ toolCall, tools, messages, toolsContext: { [name]: context } }));
  }
  const given = toolApproval && Object.hasOwn(toolApproval, name) ? toolApproval[name] : undefined;
  if (typeof given === "function") {
    return async () => normalized(await given(input, { toolCallId, messages, toolContext: context }));
  }
  if (given !== undefined && given !== null) return normalized(given);
  const statusFor = (isNeeded: unknown): Status => ({ type: isNeeded ? "user-approval" : "not-applicable" });
  if (typeof tool.needsApproval !== "function") return statusFor(tool.needsApproval);
  return async () => statusFor(await tool.needsApproval(input, details));
}

/** An unknown status must not let the tool run. */
function normalized(given: Json): Status {
  const { type, reason } = typeof given === "object" && given !== null ? given : { type: given, reason: undefined };
  if (given === undefined) return { type: "not-applicable" };
  if (TYPES.includes(type)) return { type, reason };
  throw new NonRetryableError(`toolApproval has given ${String(type)}; it must be one of ${TYPES.join(", ")}`);
}
