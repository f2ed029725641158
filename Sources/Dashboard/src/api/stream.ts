import { useEffect, useRef, useState } from "react";
import { type FileReference, filesIn, isOnlyFiles } from "../files";
import { exactText } from "../json";
import { read } from "./client";
import { type ApiError, asApiError } from "./http";
import type { Schemas } from "./schema";
import { pause } from "./useResource";

/** Consecutive strings or reasoning of one part, one other value, or a message that the user has sent from this page. */
export interface Block {
  key: string;
  kind: "text" | "reasoning" | "value" | "sent";
  text: string;
  /** The value, if it names files. */
  withFiles?: unknown;
  part?: number;
  step?: string;
}

interface Transcript {
  blocks: Block[];
  /** Whether earlier items are missing. */
  isCut: boolean;
}

export interface Stream extends Transcript {
  error?: ApiError;
  /** Shows a message, and returns a function that removes it again. */
  addSent: (key: string, text: string, files: FileReference[]) => () => void;
}

const mostBlocks = 500;
const mostCharacters = 200_000;
const pollMilliseconds = 40;
const retryMilliseconds = 1000;

function bounded({ blocks, isCut }: Transcript): Transcript {
  const kept: Block[] = [];
  let room = mostCharacters;
  for (const block of blocks.slice(-mostBlocks).reverse()) {
    if (room <= 0) break;
    kept.unshift({ ...block, text: block.text.slice(-room) });
    room -= block.text.length;
  }
  return { blocks: kept, isCut: isCut || room < 0 || kept.length < blocks.length };
}

function valueBlock(value: unknown): Pick<Block, "kind" | "text" | "withFiles"> {
  const withFiles = filesIn(value).length > 0 ? value : undefined;
  return { kind: "value", text: isOnlyFiles(value) ? "" : exactText(value), withFiles };
}

/** Returns nothing for a value that is not a piece of a longer text. */
function pieceOf(value: unknown): Pick<Block, "kind" | "text"> | undefined {
  if (typeof value === "string") return { kind: "text", text: value };
  const { type, text } = (value ?? {}) as { type?: unknown; text?: unknown };
  return type === "amas.reasoning" && typeof text === "string" ? { kind: "reasoning", text } : undefined;
}

function withPage(old: Transcript, { items, reset }: Schemas["StreamPage"]): Transcript {
  let blocks = reset ? [] : old.blocks.map((block) => ({ ...block }));
  for (const { offset, part, step, value, discard } of items) {
    // The steps of a plan run side by side, and each continues its own text.
    const last = blocks.filter((block) => block.step === step || block.kind === "sent").at(-1);
    const place = { key: `${offset}`, part, step };
    const piece = pieceOf(value);
    if (discard) blocks = blocks.filter((block) => block.part !== part);
    else if (!piece) blocks.push({ ...place, ...valueBlock(value) });
    else if (last?.kind === piece.kind && last.part === part) last.text += piece.text;
    else blocks.push({ ...place, ...piece });
  }
  return bounded({ blocks, isCut: reset ? reset === "truncated" : old.isCut });
}

/**
 * Follows a task's stream until the task finishes. It pauses in a hidden tab.
 *
 * @param attempt a new value continues a stream that had ended; `undefined` reads nothing.
 */
export function useStream(taskID: string, attempt: number | undefined): Stream {
  const [transcript, setTranscript] = useState<Transcript>({ blocks: [], isCut: false });
  const [error, setError] = useState<ApiError>();
  const cursor = useRef("0");

  useEffect(() => {
    if (attempt === undefined) return;
    const abort = new AbortController();
    const { signal } = abort;

    /** Resolves to the delay before the next page, or to nothing if there is none. */
    async function readPage(): Promise<number | undefined> {
      try {
        const options = { path: { task_id: taskID }, query: { from: cursor.current }, signal };
        const page = await read("GET /api/v1/tasks/{task_id}/stream", options);
        if (signal.aborted) return undefined;
        cursor.current = page.cursor;
        setError(undefined);
        if (page.items.length > 0 || page.reset) setTranscript((old) => withPage(old, page));
        if (page.status) return undefined;
        return page.items.length > 0 ? pollMilliseconds : retryMilliseconds / 4;
      } catch (cause) {
        const failure = asApiError(cause);
        if (!signal.aborted) setError(failure);
        return failure.isTemporary ? retryMilliseconds : undefined;
      }
    }

    async function follow(): Promise<void> {
      while (!signal.aborted) {
        const delay = document.hidden ? retryMilliseconds : await readPage();
        if (delay === undefined) return;
        await pause(delay);
      }
    }

    void follow();
    return () => abort.abort();
  }, [taskID, attempt]);

  function addSent(key: string, text: string, files: FileReference[]): () => void {
    const withFiles = files.length > 0 ? files : undefined;
    setTranscript((old) => ({ ...old, blocks: [...old.blocks, { key, kind: "sent", text, withFiles }] }));
    return () => setTranscript((old) => ({ ...old, blocks: old.blocks.filter((block) => block.key !== key) }));
  }

  return { ...transcript, error, addSent };
}
