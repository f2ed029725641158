/** An item of a history that was too large, and is kept in a file. This is a stored format. */

import { type FileReference, type FileSource, isReference } from "./file.ts";
import { type Json, parse } from "./json.ts";

export const MOVED_ITEM = "amas.history_item";

const PARALLEL_TRANSFERS = 8;

export function isMovedItem(item: Json): item is { file: FileReference } {
  return item?.type === MOVED_ITEM && isReference(item.file);
}

/** Returns the items with the JSON of each moved one in its place. */
export function restoreItems(items: Json[], source: FileSource): Promise<Json[]> {
  return transferEach(items, async (item) =>
    isMovedItem(item) ? parse(new TextDecoder().decode(await source.read(item.file))) : item,
  );
}

/** Like `Promise.all` over a map, with a limit on the parallel transfers. */
export async function transferEach<Item, Value>(
  items: readonly Item[],
  transfer: (item: Item) => Promise<Value>,
): Promise<Value[]> {
  const values: Value[] = [];
  for (let start = 0; start < items.length; start += PARALLEL_TRANSFERS) {
    values.push(...(await Promise.all(items.slice(start, start + PARALLEL_TRANSFERS).map(transfer))));
  }
  return values;
}
