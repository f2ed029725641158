/** Makes the tools of Vercel's AI SDK durable. It relies only on their `execute` method. */

import { Cancelled, NonRetryableError, Rejected, RetryLater } from "../errors.ts";
import type { RetryPolicy } from "../replay/steps.ts";
import type { Json } from "../values/json.ts";
import { digestOfValue } from "../values/text.ts";
import type { Context } from "./context.ts";
import { branchOf } from "./place.ts";
import { describeToolCall, plainInput } from "./tool-calls.ts";

export interface DurableToolsOptions<Name = string> {
  /** The tools whose input and result the holder of a conversation token sees. */
  public?: readonly Name[];
  /** The tools without effects, which a backtest may call. */
  readOnly?: readonly Name[];
  retry?: RetryPolicy;
}

/** Returns the tools with each call as a checkpoint. The agent needs `replayModelCalls`. */
export function durableTools<Tools extends Record<string, object>>(
  ctx: Context,
  tools: Tools,
  options: DurableToolsOptions<keyof Tools> = {},
): Tools {
  const { attempt, models } = ctx.place;
  if (!attempt.lease.job.replay_model_calls) {
    throw new NonRetryableError(
      `durableTools needs the same model responses in a replay; register ${ctx.agent} with replayModelCalls: true`,
    );
  }
  let cancellation: Cancelled | undefined;

  async function execute(name: string, tool: Json, input: unknown, details: Json): Promise<unknown> {
    if (cancellation) throw cancellation;
    // Some providers use the same IDs in every response, so equal calls are counted.
    const label = `${name} ${digestOfValue([details?.toolCallId, input], `the input of ${name}`)}`;
    const isPublic = options.public?.includes(name) ?? false;
    const run = (): Promise<unknown> => lastOf(tool.execute(input, details));
    const described = ({ place }: Context): Promise<unknown> => describeToolCall(place, name, input, isPublic, run);
    try {
      return await ctx.step(label, ctx.isPublic ? described : run, {
        tool: name,
        retry: options.retry,
        input: plainInput(input),
        readOnly: options.readOnly?.includes(name),
        // The SDK starts the tools of a response one after another, and awaits them all.
        background: true,
      });
    } catch (error) {
      // The SDK gives every error to the model, and goes on.
      if (error instanceof Cancelled) {
        cancellation = error;
        models.cancellation = error;
      } else if (error instanceof RetryLater || (error instanceof NonRetryableError && !(error instanceof Rejected))) {
        attempt.fail(error);
        // This call is refused, and so keeps an enclosing checkpoint from finishing without the tool's result.
        return ctx.step(label, run);
      }
      throw error;
    } finally {
      // The open promises of the SDK's streams are no work that should keep a waiting agent in memory.
      branchOf(ctx.place).lastOutcome = undefined;
    }
  }

  const wrapped = Object.entries<Json>(tools).map(([name, tool]) => {
    if (!tool?.execute) return [name, tool];
    return [name, { ...tool, execute: (input: unknown, details: unknown) => execute(name, tool, input, details) }];
  });
  return Object.fromEntries(wrapped);
}

/** A tool may yield preliminary results before its last one. */
async function lastOf(result: Json): Promise<unknown> {
  if (!result?.[Symbol.asyncIterator]) return result;
  let last: unknown;
  for await (const item of result) last = item;
  return last;
}
