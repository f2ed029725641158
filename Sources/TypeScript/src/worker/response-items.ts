/**
 * The AI SDK's `openai(model)` refers to the items of earlier responses by their IDs, as if the vendor stored them. The
 * cluster refuses such references, because another provider may serve the next call. They are replaced by the items.
 */

import { type Json, parse, stringify } from "../values/json.ts";

const PATH = "/v1/responses";

export class ResponseItems {
  /** The output items of this attempt's responses, by their IDs. */
  readonly #items = new Map<string, Json>();

  /** Leaves an unknown reference as it is, so that the cluster names it in its error. */
  inlined(path: string, body: Uint8Array): Uint8Array {
    const text = path === PATH ? Buffer.from(body).toString() : "";
    const request = text.includes('"item_reference"') ? parsed(text) : undefined;
    if (!Array.isArray(request?.input)) return body;
    request.input = request.input.flatMap((item: Json) => {
      const known = item?.type === "item_reference" ? this.#items.get(item.id) : undefined;
      if (!known) return [item];
      // Without its encrypted content, only the vendor's store has the reasoning.
      if (known.type === "reasoning") return known.encrypted_content ? [known] : [];
      return [known.type === "message" ? { role: known.role, content: known.content } : known];
    });
    return new TextEncoder().encode(stringify(request));
  }

  /** Passes a response's body on, and keeps its items before the caller gets them. */
  reader(path: string): Transformer<Uint8Array, Uint8Array> {
    if (path !== PATH) return {};
    const decoder = new TextDecoder();
    let text = "";
    return {
      transform: (piece, controller) => {
        text += decoder.decode(piece, { stream: true });
        if (!text.trimStart().startsWith("{")) text = this.#readEvents(text);
        controller.enqueue(piece);
      },
      flush: () => this.#keep(parsed(text)?.output),
    };
  }

  /** Returns the incomplete last line. */
  #readEvents(text: string): string {
    const lines = text.split("\n");
    for (const line of lines.slice(0, -1)) {
      if (line.startsWith("data:") && line.includes("response.output_item.done")) {
        this.#keep([parsed(line.slice("data:".length))?.item]);
      }
    }
    return lines.at(-1) ?? "";
  }

  #keep(items: Json): void {
    for (const item of Array.isArray(items) ? items : []) if (item?.id) this.#items.set(item.id, item);
  }
}

function parsed(text: string): Json {
  try {
    return parse(text);
  } catch {
    return undefined;
  }
}
