import type { Entry } from "../../../api/journal";
import type { Tone } from "../../../components/Feedback";
import { count, dateTime, dollars, plural, sentence, size } from "../../../format";
import { revealed } from "../../../json";

/** The text of a closed row. */
export interface Description {
  /** What sort of entry it is. */
  label: string;
  title: string;
  note?: string;
}

const previewCharacters = 200;

const statuses: Record<string, { label: string; tone: Tone }> = {
  running: { label: "running", tone: "info" },
  completed: { label: "completed", tone: "good" },
  approved: { label: "approved", tone: "good" },
  failed: { label: "failed", tone: "bad" },
  rejected: { label: "rejected", tone: "bad" },
  waiting: { label: "paused", tone: "neutral" },
  awaited: { label: "awaited", tone: "warning" },
  lost: { label: "lost", tone: "warning" },
  interrupted: { label: "interrupted", tone: "warning" },
  message: { label: "woken", tone: "good" },
  children: { label: "joined", tone: "good" },
  received: { label: "received", tone: "good" },
  unread: { label: "unread", tone: "info" },
  timeout: { label: "elapsed", tone: "neutral" },
};

export function statusOf({ kind, status, cut_off }: Entry): { label: string; tone: Tone } | undefined {
  if (cut_off) return { label: "cut off", tone: "warning" };
  if (kind === "wait" && status === "waiting") return { label: "waiting", tone: "info" };
  return status ? (statuses[status] ?? { label: status, tone: "neutral" }) : undefined;
}

export function levelTone({ level }: Entry): Tone {
  if (/^(error|critical|fatal)$/i.test(level ?? "")) return "bad";
  return /^warn/i.test(level ?? "") ? "warning" : "neutral";
}

export function isProblem(entry: Entry): boolean {
  if (entry.kind === "log") return levelTone(entry) !== "neutral";
  if (entry.cut_off) return true;
  return entry.kind === "gap" || ["failed", "rejected", "lost", "interrupted"].includes(entry.status ?? "");
}

export function cutOffText({ finish_reason }: Entry): string {
  return `the response was cut off ${finish_reason === "length" ? "at the token limit" : "by the content filter"}`;
}

function preview(value: unknown): string | undefined {
  if (value === undefined) return undefined;
  return revealed((typeof value === "string" ? value : JSON.stringify(value)).slice(0, previewCharacters));
}

function attemptNote({ status, node, error }: Entry, next: Entry | undefined): string | undefined {
  if (status === "waiting") return "Paused to wait without a worker.";
  if (status === "released") return "The worker gave the step back to its queue.";
  if (status === "lost") return error ?? "The worker stopped sending heartbeats.";
  if (!node || !next?.node || status === "completed") return error ?? undefined;
  const move = next.node === node ? `Retried on ${node}.` : `Reassigned from ${node} to ${next.node}.`;
  return status === "interrupted" ? `${move} ${error ?? ""}` : (error ?? undefined);
}

function approvalNote({ status, decided_by, reason }: Entry): string | undefined {
  return decided_by ? `${sentence(`${status} by ${decided_by}`)} ${reason ?? ""}` : undefined;
}

function checkpointNote({ error, value, value_preview, value_bytes }: Entry): string | undefined {
  return error ?? preview(value) ?? preview(value_preview) ?? (value_bytes ? size(value_bytes) : undefined);
}

function usage({ provider, tokens, cost_usd, replayed, changed }: Entry): string {
  const parts = [
    provider,
    tokens && `${count(tokens.input)} + ${count(tokens.output)} tokens`,
    cost_usd !== undefined && dollars(cost_usd),
    replayed && "replayed",
    changed && "request changed and paid again",
  ];
  return parts.filter(Boolean).join(" · ");
}

function waitTitle({ topics = [], children = 0, approval }: Entry): string {
  if (approval) return `For the approval ${revealed(approval)}`;
  const awaited = [
    topics.length > 0 && `a message on ${revealed(topics.join(", "))}`,
    children > 0 && plural(children, "child task"),
  ].filter(Boolean);
  return awaited.length > 0 ? `For ${awaited.join(" or ")}` : "Delay";
}

/** @param next the following attempt of the same step, if the entry is an attempt */
export function describeEntry(entry: Entry, next?: Entry): Description {
  const name = revealed(entry.name ?? "");
  switch (entry.kind) {
    case "attempt":
      return {
        label: `Attempt ${entry.attempt}`,
        title: `${entry.step} on ${entry.worker ?? entry.node ?? "a worker"}${entry.version ? `, version ${entry.version}` : ""}`,
        note: attemptNote(entry, next),
      };
    case "approval":
      return {
        label: "Approval",
        title: revealed(entry.subject ?? entry.name ?? `Run step ${entry.step}`),
        note: approvalNote(entry),
      };
    case "checkpoint":
      return { label: "Checkpoint", title: name, note: checkpointNote(entry) };
    case "model_call":
      return { label: "Model", title: name, note: entry.error ?? usage(entry) };
    case "tool_call":
      return { label: "Tool", title: name, note: entry.error ?? undefined };
    case "log":
      return { label: "Log", title: preview(entry.message) ?? name };
    case "resume":
      return {
        label: "Resume",
        title: `Resumed by ${entry.resumed_by}${name && !entry.settled ? ` from ${name}` : ""}`,
        note: settlementText(entry) ?? (entry.discarded ? `Discarded: ${count(entry.discarded)}` : undefined),
      };
    case "move":
      return {
        label: "Move",
        title: `Moved to version ${entry.version} by ${entry.moved_by}`,
        note: entry.forced ? "Without a dry replay." : undefined,
      };
    case "wait":
      return {
        label: "Wait",
        title: waitTitle(entry),
        note: entry.until ? `Until ${dateTime(entry.until)}` : undefined,
      };
    case "child":
      return { label: "Child", title: name.replace("(spawn) ", ""), note: entry.error ?? entry.task_id };
    case "message":
      return { label: "Message", title: `${name} from ${entry.sent_by}`, note: checkpointNote(entry) };
    case "stream":
      return { label: "Stream", title: plural(entry.count ?? 0, "item") };
    case "gap":
      return { label: "Gap", title: `${plural(entry.count ?? 0, "record")} missing`, note: entry.reason ?? undefined };
  }
}

/** What a resume has decided on an unknown outcome. */
function settlementText({ name, settled }: Entry): string | undefined {
  return settled && `${name} ${settled === "happened" ? "has happened" : "runs again"}.`;
}
