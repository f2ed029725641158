/** What a recorded task has emitted, in a form that a backtest can compare. The stream itself expires. */

import { type Json, parse, stringify } from "../values/json.ts";
import { isReasoning } from "../values/parts.ts";
import { clean, digestOfValue } from "../values/text.ts";

/** Of one outermost checkpoint. */
const MOST_LENGTH = 1 << 20;
const SHOWN_BYTES = 16 << 10;
const CONTEXT_LENGTH = 200;

/** Takes the JSON of a checkpoint's items. Returns nothing if they are too long. */
export function transcriptOf(encoded: string[]): Json[] | undefined {
  if (encoded.reduce((sum, item) => sum + item.length, 0) > MOST_LENGTH) return undefined;
  return merged(encoded.map((item) => withoutCallId(parse(item))));
}

/** The `stream` of a run's report. Each list has the transcripts of the outermost checkpoints, in their order. */
export function compareTranscripts(before: Json[][], after: Json[][], isParallel: boolean): object {
  const digestOf = (items: Json[]): string => digestOfValue(items, "an emitted item");
  const unordered = (lists: Json[][]): string =>
    String(
      lists
        .filter((items) => items.length > 0)
        .map(digestOf)
        .sort(),
    );
  const [old, current] = [merged(before.flat()), merged(after.flat())];
  if (digestOf(old) === digestOf(current)) return { same: true };
  if (isParallel && unordered(before) === unordered(after)) return { same: true };
  const [first, second] = [textOf(old), textOf(current)];
  let common = 0;
  while (common < first.length && first[common] === second[common]) common++;
  const start = Math.max(0, common - CONTEXT_LENGTH);
  return {
    same: false,
    before: clean(first.slice(start), SHOWN_BYTES),
    after: clean(second.slice(start), SHOWN_BYTES),
  };
}

/** Adjacent strings count as one text, as does adjacent reasoning, because a model's tokens vary. */
function merged(items: Json[]): Json[] {
  const result: Json[] = [];
  for (const item of items) {
    const last = result.at(-1);
    if (typeof item === "string" && typeof last === "string") result[result.length - 1] += item;
    else if (isReasoning(item) && isReasoning(last))
      result[result.length - 1] = { ...last, text: last.text + item.text };
    else if (item !== "") result.push(item);
  }
  return result;
}

/** The ID of a tool call is made from the one that the model has generated. */
function withoutCallId(item: Json): Json {
  if (item?.type !== "tool_call" && item?.type !== "tool_result") return item;
  const { id: _, ...rest } = item;
  return rest;
}

function textOf(items: Json[]): string {
  return items.map((item) => (typeof item === "string" ? item : stringify(item))).join("\n");
}
