import type { ReactElement } from "react";
import type { Entry, Journal } from "../../../api/journal";
import type { Task } from "../../../api/resources";
import { count } from "../../../format";
import { isProblem } from "./describe";

export interface Filter {
  view: string;
  text: string;
}

/** With more entries, the timeline would push a completed task's result off the screen. */
const entriesAboveResult = 12;

export function initialFilter(task: Task, journal: Journal): Filter {
  const isOutline = task.status === "completed" && journal.entries.length > entriesAboveResult;
  return { view: isOutline ? "Outline" : "All", text: "" };
}

const views: Record<string, (entry: Entry) => boolean> = {
  All: () => true,
  Problems: isProblem,
  Outline: ({ kind }) => ["attempt", "approval", "resume", "move"].includes(kind),
  Checkpoints: ({ kind }) => kind === "checkpoint",
  "Model calls": ({ kind }) => kind === "model_call",
  "Tool calls": ({ kind }) => kind === "tool_call",
  Waits: ({ kind }) => kind === "wait",
  Messages: ({ kind }) => kind === "message",
  Children: ({ kind }) => kind === "child",
  Logs: ({ kind }) => kind === "log",
};

const searchTexts = new WeakMap<Entry, string>();

/** Everything that an entry shows. Of a prompt, only the last message is new in its call. */
function searchText(entry: Entry, messages: Journal["messages"]): string {
  const { id, prompt, tools, started_at, ended_at, duration_seconds, ...shown } = entry;
  const parts = [...Object.values(shown), messages[prompt?.at(-1) ?? ""]].filter((part) => part != null);
  return parts
    .map((part) => (typeof part === "string" ? part : JSON.stringify(part)))
    .join("\n")
    .toLowerCase();
}

export function filtered(entries: Entry[], messages: Journal["messages"], { view, text }: Filter): Entry[] {
  const wanted = text.trim().toLowerCase();
  function hasText(entry: Entry): boolean {
    const all = searchTexts.get(entry) ?? searchText(entry, messages);
    searchTexts.set(entry, all);
    return all.includes(wanted);
  }
  return entries.filter((entry) => views[view]?.(entry) && (!wanted || hasText(entry)));
}

interface Props {
  entries: Entry[];
  filter: Filter;
  onChange: (filter: Filter) => void;
}

export function EntryFilter({ entries, filter, onChange }: Props): ReactElement {
  const choices = Object.entries(views)
    .map(([view, matches]) => ({ view, total: entries.filter(matches).length }))
    .filter(({ view, total }) => total > 0 || view === filter.view);
  return (
    <div className="row entry-filter">
      <div className="segments">
        {choices.map(({ view, total }) => (
          <button
            key={view}
            type="button"
            aria-pressed={view === filter.view}
            onClick={() => onChange({ ...filter, view })}
          >
            {view} <span className="count">{count(total)}</span>
          </button>
        ))}
      </div>
      <input
        type="search"
        aria-label="Find in the timeline"
        placeholder="Find in the timeline"
        value={filter.text}
        onChange={({ target }) => onChange({ view: filter.text ? filter.view : "All", text: target.value })}
      />
    </div>
  );
}
