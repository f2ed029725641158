/** Describes tool calls in a task's stream, from which chats in browsers show them. */

import { inspect } from "node:util";
import { parse, RawJson, stringify } from "../values/json.ts";
import { clean, digest } from "../values/text.ts";
import type { Place } from "./place.ts";

/** Escaped once more, a value still fits into one item. */
const VALUE_BYTES = 24 << 10;

export async function describeToolCall<Value>(
  { attempt, branch }: Place,
  name: string,
  input: unknown,
  isPublic: boolean,
  action: () => Value | PromiseLike<Value>,
): Promise<Value> {
  const emit = (item: object): void => attempt.stream.emit(branch.level.part, { ...item, id: digest(branch.prefix) });
  emit({ type: "tool_call", name, ...(isPublic && { arguments: bounded(input), public: true }) });
  attempt.stream.release([branch.level.part]);
  try {
    const result = await action();
    emit({ type: "tool_result", failed: false, ...(isPublic && { result: bounded(result), public: true }) });
    return result;
  } catch (error) {
    emit({ type: "tool_result", failed: true });
    throw error;
  }
}

/** A schema may have turned the input into objects that a checkpoint cannot store. */
export function plainInput(input: unknown): unknown {
  try {
    return parse(stringify(input ?? null));
  } catch {
    return inspect(input, { depth: null, maxArrayLength: null, maxStringLength: null });
  }
}

/** It never throws, because the tool may have had its effect. */
function bounded(value: unknown): unknown {
  try {
    const json = stringify(value);
    return Buffer.byteLength(json) <= VALUE_BYTES ? new RawJson(json) : `${clean(json, VALUE_BYTES)} (truncated)`;
  } catch {
    return `(${typeof value})`;
  }
}
