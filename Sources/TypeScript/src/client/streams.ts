/** Reads what a task's agents emit. This file also runs in browsers. */

import { AmasError } from "../errors.ts";
import { sleep } from "../transport/http-failover.ts";
import { type FileSource, withFiles } from "../values/file.ts";
import { type Json, parse } from "../values/json.ts";
import { SHORTEST_POLL_SECONDS } from "./requests.ts";

/** An emitted value, or a marker, whose value is the empty string. */
export interface StreamItem {
  /**
   * A `discard` withdraws the earlier items of its `part`, and `restarted` all earlier items. After `truncated`, the
   * items before its offset are no longer kept.
   */
  kind: "value" | "discard" | "restarted" | "truncated";
  /** Its position in the stream. */
  offset: number;
  /** The emitted JSON. */
  value: Json;
  /** Groups the items that a `discard` withdraws together. */
  part?: number;
  /** The step that has emitted it. */
  step?: string;
}

/** The values of a stream so far, with its markers applied. */
export class Transcript {
  /** The items that no marker has withdrawn. */
  items: StreamItem[] = [];
  /** Whether the start of the stream is no longer kept. */
  isTruncated = false;

  /**
   * Keeps a value, or applies a marker.
   * @param item The stream's next item.
   */
  add(item: StreamItem): void {
    if (item.kind === "value") {
      this.items.push(item);
    } else if (item.kind === "discard") {
      this.items = this.items.filter((kept) => kept.part !== item.part);
    } else {
      this.items = [];
      this.isTruncated = item.kind === "truncated";
    }
  }

  /** The values of `items`. */
  get values(): Json[] {
    return this.items.map((item) => item.value);
  }

  /** The strings among the values, joined. */
  get text(): string {
    return this.values.filter((value) => typeof value === "string").join("");
  }
}

/** Yields items until the task finishes. Leaving a loop closes the connection, and the next loop continues. */
export class Stream implements AsyncIterable<StreamItem> {
  /** The task's final status, once the last page has arrived. */
  status: string | undefined;
  readonly #open: (cursor: string) => Promise<Response>;
  readonly #files: FileSource | undefined;
  #cursor: string;
  #unread: IterableIterator<StreamItem> = [].values();

  constructor(open: (cursor: string) => Promise<Response>, offset = 0, files?: FileSource) {
    this.#files = files;
    this.#open = open;
    this.#cursor = String(offset);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<StreamItem> {
    for await (const page of this.pages()) for (const item of page) yield item;
  }

  /** Yields the items that have arrived together. */
  async *pages(): AsyncGenerator<Iterable<StreamItem>> {
    yield this.#unread;
    while (!this.status) {
      for await (const { data: page } of readEvents(await this.#open(this.#cursor))) {
        if (!page.items) continue;
        this.#cursor = page.cursor;
        this.status = page.status;
        this.#unread = itemsOf(this.#files ? withFiles(page, this.#files) : page).values();
        yield this.#unread;
      }
      if (!this.status) await sleep(SHORTEST_POLL_SECONDS);
    }
  }

  /** Reads the rest of the stream, and returns the values that were not discarded. */
  async values(): Promise<Json[]> {
    return (await this.#whole()).values;
  }

  /** Like `values`, but joins the strings among them. */
  async text(): Promise<string> {
    return (await this.#whole()).text;
  }

  async #whole(): Promise<Transcript> {
    const transcript = new Transcript();
    for await (const page of this.pages()) for (const item of page) transcript.add(item);
    if (!transcript.isTruncated) return transcript;
    throw new AmasError("the start of the stream is no longer kept; read the rest with a Transcript");
  }
}

function itemsOf(page: Json): StreamItem[] {
  const items = page.items.map(({ discard, ...item }: Json) => ({
    kind: discard ? "discard" : "value",
    value: "",
    ...item,
  }));
  return page.reset ? [{ kind: page.reset, offset: items[0]?.offset ?? 0, value: "" }, ...items] : items;
}

/** Parses server-sent events. A broken connection ends them, without an incomplete last one. */
export async function* readEvents(response: Response): AsyncGenerator<{ id: string | undefined; data: Json }> {
  const reader = response.body?.getReader();
  const decoder = new TextDecoder();
  let rest = "";
  let data = "";
  let id: string | undefined;
  try {
    if (!reader || !response.headers.get("content-type")?.startsWith("text/event-stream")) {
      throw new AmasError("the response is not an event stream; check that the URL is that of an AMAS cluster");
    }
    while (true) {
      const piece = await reader.read().catch(() => undefined);
      if (!piece?.value) return;
      const lines = (rest + decoder.decode(piece.value, { stream: true })).split(/\r?\n/);
      rest = lines.pop() ?? "";
      for (const line of lines) {
        if (line.startsWith("id:")) id = line.slice("id:".length).trim();
        if (line.startsWith("data:")) data += line.slice("data:".length);
        if (line) continue;
        yield { id, data: parse(data || "{}") };
        data = "";
      }
    }
  } finally {
    await reader?.cancel().catch(() => {});
  }
}
