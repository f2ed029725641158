/** Emits a reply of the AI SDK's `streamText`, which reports a broken stream as a part instead of throwing. */

import type { StepOptions } from "../replay/steps.ts";
import type { Json } from "../values/json.ts";
import type { Context } from "./context.ts";

/** A stream that has broken off has none of these. */
const FINISH_REASONS = ["stop", "tool-calls", "length", "content-filter"];

/** What `streamText` returns. */
interface StreamedText {
  /** The stream of all its parts. */
  fullStream: AsyncIterable<{ type: string }>;
}

/** The options of `streamReply`. */
export interface StreamReplyOptions extends Pick<StepOptions, "key" | "retry" | "readOnly" | "input"> {
  /** Also emits the model's reasoning, which a chat's visitor then sees. */
  reasoning?: boolean;
  /** Also emits the URLs that the model cites. */
  sources?: boolean;
}

/**
 * A checkpoint that emits the text as it arrives, and returns all of it. If the stream fails or breaks off, it throws,
 * and the next attempt replaces what it has emitted.
 * @param ctx The caller's context.
 * @param name The checkpoint's name.
 * @param start Calls the AI SDK's `streamText` with the checkpoint's context.
 * @param options What else to emit, and the checkpoint's options.
 */
export function streamReply(
  ctx: Context,
  name: string,
  start: (ctx: Context) => StreamedText | PromiseLike<StreamedText>,
  { reasoning, sources, ...options }: StreamReplyOptions = {},
): Promise<string> {
  async function read(ctx: Context): Promise<string> {
    let text = "";
    let finishReason: unknown;
    for await (const part of (await start(ctx)).fullStream as AsyncIterable<Json>) {
      if (part.type === "error") throw part.error;
      if (part.type === "abort") throw new Error("the model's stream was aborted");
      if (part.type === "finish") finishReason = part.finishReason;
      if (part.type === "reasoning-delta" && reasoning) ctx.emitReasoning(part.text);
      if (part.type === "source" && part.url && sources) ctx.emitSource(part.url, { title: part.title ?? undefined });
      if (part.type === "text-delta" && part.text) {
        ctx.emit(part.text);
        text += part.text;
      }
    }
    if (FINISH_REASONS.includes(String(finishReason))) return text;
    throw new Error(`the model's stream has broken off, with the finish reason ${finishReason}`);
  }
  return ctx.step(name, read, options);
}
