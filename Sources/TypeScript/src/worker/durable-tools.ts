/** Makes the tools of Vercel's AI SDK durable. It relies only on the shape of a tool. */

import { Cancelled, NonRetryableError, Rejected, RetryLater } from "../errors.ts";
import { RECORDED_AS, type RetryPolicy, TOOL_CALL, type ToolStepOptions } from "../replay/steps.ts";
import type { Branch } from "../replay/tree.ts";
import type { Json } from "../values/json.ts";
import { digestOfValue } from "../values/text.ts";
import type { Context } from "./context.ts";
import { toModelOutput } from "./file-parts.ts";
import { checkOptions } from "./operations.ts";
import { branchOf } from "./place.ts";
import { approvalStatus, type ToolApproval, type ToolCall } from "./tool-approvals.ts";
import { describeToolCall, plainInput } from "./tool-calls.ts";

/** The options of `durableTools`. */
export interface DurableToolsOptions<Name = string> {
  /** The tools whose input and result the holder of a conversation token sees. */
  public?: readonly Name[];
  /** The tools whose approval requests that holder may decide. */
  publicApprovals?: readonly Name[];
  /** The tools without effects, which a backtest may call. */
  readOnly?: readonly Name[];
  /** The arguments that identify a tool's call, so that the run of a backtest goes on if only others differ. */
  keys?: { [Tool in Name & string]?: readonly string[] };
  /** The tools that never start twice. An unknown outcome fails the step, and the model does not get it. */
  once?: readonly Name[];
  /** The AI SDK's option of this name. Pass it here, so that `user-approval` creates an approval request. */
  toolApproval?: ToolApproval;
  /** Applies to every tool, as for `ctx.step`. */
  retry?: RetryPolicy;
}

/** How often each branch has requested each approval. */
const approvalCounts = new WeakMap<Branch, Map<string, number>>();

/**
 * Returns the tools with each call as a checkpoint. The model gets the files in a tool's result. The agent needs
 * `replayModelCalls`.
 * @param ctx The context of the code that runs the model.
 * @param tools The AI SDK's tools, by name.
 * @param options Which tools are read-only, run once or are public.
 */
export function durableTools<Tools extends Record<string, object>>(
  ctx: Context,
  tools: Tools,
  options: DurableToolsOptions<keyof Tools> = {},
): Tools {
  const own = (ctx.place.durableTools ?? durableTools) as typeof durableTools;
  if (own !== durableTools) return own(ctx, tools, options);
  check(ctx, tools, options);
  const { attempt } = ctx.place;
  let cancellation: Cancelled | undefined;

  async function approve(call: ToolCall, label: string): Promise<void> {
    const { name, input } = call;
    const decide = approvalStatus(call, tools, options.toolApproval);
    // A function may decide otherwise in a replay.
    const stepOptions: ToolStepOptions = { readOnly: true, background: true, [TOOL_CALL]: { id: undefined } };
    const status = typeof decide === "function" ? await ctx.step(`${label} check`, decide, stepOptions) : decide;
    if (status.type === "denied") throw new Error(`The call was denied${status.reason ? `: ${status.reason}` : "."}`);
    if (status.type !== "user-approval") return;
    const counts = approvalCounts.get(branchOf(ctx.place)) ?? new Map();
    approvalCounts.set(branchOf(ctx.place), counts.set(label, (counts.get(label) ?? 0) + 1));
    await ctx.approval(label, {
      subject: `Call ${name}`,
      details: { tool: name, arguments: plainInput(input) },
      public: options.publicApprovals?.includes(name),
      key: counts.get(label),
    });
  }

  async function execute(call: ToolCall): Promise<unknown> {
    const { name, tool, input, details } = call;
    branchOf(ctx.place).uncalledTools.delete(details?.toolCallId);
    branchOf(ctx.place).lastToolCall = details?.toolCallId;
    if (cancellation) throw cancellation;
    // Some providers use the same IDs in every response, so equal calls are counted.
    const label = `${name} ${digestOfValue([details?.toolCallId, input], `the input of ${name}`)}`;
    const isPublic = options.public?.includes(name) ?? false;
    const run = (): Promise<unknown> => lastOf(tool.execute(input, details));
    const described = ({ place }: Context): Promise<unknown> => describeToolCall(place, name, input, isPublic, run);
    const stepOptions: ToolStepOptions = {
      tool: name,
      retry: options.retry,
      input: plainInput(input),
      readOnly: options.readOnly?.includes(name),
      once: options.once?.includes(name),
      // The SDK starts the tools of a response one after another, and awaits them all.
      background: true,
      [TOOL_CALL]: { id: details?.toolCallId && String(details.toolCallId) },
      [RECORDED_AS]: { action: tool.execute, identity: identityOf(plainInput(input), options.keys?.[name]) },
    };
    try {
      if (tool.needsApproval || options.toolApproval) await approve(call, label);
      return await ctx.step(label, ctx.isPublic ? described : run, stepOptions);
    } catch (error) {
      // The SDK gives every error to the model, and goes on.
      if (error instanceof Cancelled) {
        cancellation = error;
        branchOf(ctx.place).swallowedCancellation = error;
      } else if (error instanceof RetryLater || (error instanceof NonRetryableError && !(error instanceof Rejected))) {
        attempt.fail(error);
        // This call is refused, and so keeps an enclosing checkpoint from finishing without the tool's result.
        return ctx.step(label, run, stepOptions);
      }
      throw error;
    } finally {
      // The open promises of the SDK's streams are no work that should keep a waiting agent in memory.
      branchOf(ctx.place).lastOutcome = undefined;
    }
  }

  const wrapped = Object.entries<Json>(tools).map(([name, tool]) => {
    if (!tool?.execute) return [name, tool];
    const durable = {
      ...tool,
      needsApproval: undefined,
      toModelOutput: tool.toModelOutput ?? toModelOutput,
      execute: (input: unknown, details: unknown) => execute({ name, tool, input, details }),
      onInputAvailable(details: Json): unknown {
        const { uncalledTools } = branchOf(ctx.place);
        uncalledTools.set(details.toolCallId, name);
        details.abortSignal?.addEventListener("abort", () => uncalledTools.delete(details.toolCallId));
        return tool.onInputAvailable?.(details);
      },
    };
    return [name, durable];
  });
  return Object.fromEntries(wrapped);
}

function check(ctx: Context, tools: Record<string, Json>, options: DurableToolsOptions<PropertyKey>): void {
  if (!ctx.place.attempt.lease.job.replay_model_calls) {
    throw new NonRetryableError(
      `durableTools needs the same model responses in a replay; register ${ctx.agent} with replayModelCalls: true`,
    );
  }
  checkOptions("durableTools", options, [
    "public",
    "publicApprovals",
    "readOnly",
    "once",
    "keys",
    "toolApproval",
    "retry",
  ]);
  // A misspelt name would silently let the tool run twice.
  const { once = [] } = options;
  if (!Array.isArray(once)) throw new NonRetryableError("the option once must be an array of tool names");
  const unknown = once.find((name) => !tools[name]?.execute);
  if (unknown !== undefined) {
    throw new NonRetryableError(`the option once has "${String(unknown)}", which is no tool with execute`);
  }
  for (const [name, keys] of Object.entries(options.keys ?? {})) {
    if (tools[name] && Array.isArray(keys)) continue;
    throw new NonRetryableError(
      `the option keys must map tools to arrays of their arguments' names, but has "${name}"`,
    );
  }
}

function identityOf(input: Json, keys: readonly string[] | undefined): unknown {
  return keys?.map((name) => input?.[name] ?? null);
}

/** A tool may yield preliminary results before its last one. */
async function lastOf(result: Json): Promise<unknown> {
  if (!result?.[Symbol.asyncIterator]) return result;
  let last: unknown;
  for await (const item of result) last = item;
  return last;
}
