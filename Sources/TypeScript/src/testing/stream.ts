import type { Json } from "../values/json.ts";

interface Part {
  version: number;
  count: number;
  /** The checkpoints that it depends on, once it has ended. */
  end?: string[];
}

/** The stream of a task in memory, as a reader has it after applying its markers. */
export class MemoryStream {
  readonly #parts = new Map<string, Part>();
  readonly #items: { part: Part; value: Json }[] = [];

  values(): Json[] {
    return this.items().flatMap(([value, isKept]) => (isKept ? [value] : []));
  }

  /** Each written value, and whether its part is still kept. */
  items(): [Json, boolean][] {
    const kept = new Set(this.#parts.values());
    return this.#items.map(({ part, value }) => [value, kept.has(part)]);
  }

  /** Returns the number of accepted values. Those that the part already has are ignored. */
  write({ part: name, version = 0, index, values, end }: Json): number {
    const known = this.#parts.get(name);
    const part: Part = !known || (!known.end && version > known.version) ? { version, count: 0 } : known;
    this.#parts.set(name, part);
    if (!part.end && version === part.version) {
      for (const value of values.slice(part.count - index)) this.#items.push({ part, value });
      part.count = Math.max(part.count, index + values.length);
      part.end = end;
    }
    return values.length;
  }

  discardUnfinished(isStored: (name: string) => boolean): void {
    for (const [name, part] of this.#parts) if (!part.end?.every(isStored)) this.#parts.delete(name);
  }
}
