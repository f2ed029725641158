import { useRef } from "react";
import { read } from "./client";
import { isFinished, type Task } from "./resources";
import type { Operations, Schemas } from "./schema";
import { type Resource, useResource } from "./useResource";

export type Entry = Schemas["JournalEntry"];
export type Message = Schemas["JournalMessage"];
export type Tool = Schemas["JournalTool"];
type Query = NonNullable<Operations["GET /api/v1/tasks/{task_id}/journal"]["options"]["query"]>;

export interface Journal {
  /** In the order of their start. */
  entries: Entry[];
  messages: Record<string, Message>;
  tools: Record<string, Tool>;
  showsContent: boolean;
  isComplete: boolean;
  /** The node's time at the start of the read. */
  now: string;
  /** Where the entries begin that a long journal has left unread. */
  unreadCursor?: string;
}

/** A page has up to 1,000 entries and about 4 MiB. */
const pagesPerRead = 10;
/** Entries reach PostgreSQL after their time, so each poll reads this far back again. */
const overlapMilliseconds = 10_000;

async function readPages(task_id: string, query: Query): Promise<Journal> {
  const pages: Array<Schemas["Journal"]> = [];
  let cursor = query.cursor;
  do {
    const page = await read("GET /api/v1/tasks/{task_id}/journal", {
      path: { task_id },
      query: { ...query, cursor, limit: 1000 },
    });
    pages.push(page);
    cursor = page.next_cursor ?? undefined;
  } while (cursor && pages.length < pagesPerRead);
  return {
    entries: pages.flatMap((page) => page.entries),
    messages: Object.assign({}, ...pages.map((page) => page.messages)),
    tools: Object.assign({}, ...pages.map((page) => page.tools)),
    showsContent: pages.every((page) => page.shows_content),
    isComplete: pages.every((page) => page.complete),
    now: pages[0]?.now ?? "",
    unreadCursor: cursor,
  };
}

function shortlyBefore(time: string): string {
  return new Date(Date.parse(time) - overlapMilliseconds).toISOString();
}

/** Adds entries, or replaces them by ID. Among entries of the same millisecond, the server's order is kept. */
function merged(journal: Journal, more: Journal): Journal {
  const added = new Set(more.entries.map((entry) => entry.id));
  // A wait gets a new ID when it ends.
  const waitKey = (entry: Entry): string => JSON.stringify([entry.step, entry.name]);
  const waits = new Set(more.entries.filter((entry) => entry.kind === "wait").map(waitKey));
  const isReplaced = (entry: Entry): boolean =>
    added.has(entry.id) || (entry.kind === "wait" && entry.status === "waiting" && waits.has(waitKey(entry)));
  const entries = [...journal.entries.filter((entry) => !isReplaced(entry)), ...more.entries];
  const places = new Map(journal.entries.map((entry, place) => [entry.id, place]));
  const place = (entry: Entry): number => places.get(entry.id) ?? places.size;
  entries.sort((a, b) => Date.parse(a.started_at) - Date.parse(b.started_at) || place(a) - place(b));
  return {
    ...journal,
    entries,
    messages: { ...journal.messages, ...more.messages },
    tools: { ...journal.tools, ...more.tools },
  };
}

/** Of a very long journal, this reads the start, all attempts and decisions, and the end. */
async function readJournal(task: Task): Promise<Journal> {
  const start = await readPages(task.task_id, {});
  if (!start.unreadCursor) return start;
  const outline = await readPages(task.task_id, { kind: "attempt,approval,resume,move,gap" });
  const lastActivity = outline.entries.at(-1)?.status === "awaited" ? outline.entries.at(-1)?.started_at : undefined;
  const end = await readPages(task.task_id, { since: shortlyBefore(task.completed_at ?? lastActivity ?? start.now) });
  return merged(merged(start, outline), end);
}

/** Returns undefined if the journal must be read again from its start. */
async function readChanges(task: Task, known: Journal): Promise<Journal | undefined> {
  const changes = await readPages(task.task_id, { since: shortlyBefore(known.now) });
  const isNewResume = ({ kind, id }: Entry): boolean =>
    kind === "resume" && !known.entries.some((old) => old.id === id);
  // A resume can discard old checkpoints, and PostgreSQL can return with old entries.
  if (changes.unreadCursor || changes.entries.some(isNewResume) || changes.isComplete !== known.isComplete)
    return undefined;
  return { ...merged(known, changes), now: changes.now };
}

/** Reads a task's journal once, and then only its changes. */
export function useJournal(task: Task): Resource<Journal> & { readMore: () => void } {
  const cache = useRef<{ journal: Journal; completedAt: string | null }>();
  const wantsMore = useRef(false);
  async function load(): Promise<Journal> {
    // A task that has finished or was started again has other entries than a poll would find.
    const known = cache.current?.completedAt === task.completed_at ? cache.current.journal : undefined;
    let journal = (known && (await readChanges(task, known))) ?? (await readJournal(task));
    if (wantsMore.current && journal.unreadCursor) {
      const more = await readPages(task.task_id, { cursor: journal.unreadCursor });
      journal = { ...merged(journal, more), unreadCursor: more.unreadCursor };
    }
    wantsMore.current = false;
    cache.current = { journal, completedAt: task.completed_at };
    return journal;
  }
  // No event announces a checkpoint or a log line, and the last lines can arrive after the task's end.
  const endedRecently = Date.now() - Date.parse(task.completed_at ?? "") < overlapMilliseconds;
  const isChanging = task.status === "executing" || endedRecently;
  const resource = useResource(task.task_id, load, {
    channel: `task:${task.task_id}`,
    pollSeconds: isChanging ? 1 : isFinished(task.status) ? 30 : 5,
  });
  function readMore(): void {
    wantsMore.current = true;
    resource.reload();
  }
  return { ...resource, readMore };
}
