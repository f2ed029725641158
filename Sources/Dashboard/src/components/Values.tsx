import type { ReactElement } from "react";
import type { Schemas } from "../api/schema";
import { dateTime, none, relativeTime, words } from "../format";
import { Link, taskPath } from "../router";
import { Store, useStore } from "../store";
import { announce, toneOf } from "./Feedback";

export function Badge({ status, label }: { status: string; label?: string }): ReactElement {
  return <span className={`badge ${toneOf(status)}`}>{label ?? words(status)}</span>;
}

const suspensionLabels: Partial<Record<Schemas["Waiting"]["reason"], string>> = {
  message: "waiting for a message",
  children: "waiting for children",
  delay: "sleeping",
};

/** The status of a task or a step. The API also calls one pending that has started and is suspended. */
export function TaskBadge({ status, waiting }: { status: string; waiting?: Schemas["Waiting"] | null }): ReactElement {
  return (
    <Badge status={status} label={status === "pending" && waiting ? suspensionLabels[waiting.reason] : undefined} />
  );
}

export function Tags({ tags = [] }: { tags?: string[] }): ReactElement | null {
  if (tags.length === 0) return null;
  return (
    <span className="tags">
      {tags.map((tag) => (
        <Link key={tag} to={`/tasks?tag=${encodeURIComponent(tag)}`} title="Tasks with this tag">
          {tag}
        </Link>
      ))}
    </span>
  );
}

const clock = new Store(0);
setInterval(() => clock.set(Date.now()), 1000);

/** The current time; the component renders again every second. */
export function useNow(): number {
  useStore(clock);
  return Date.now();
}

export function Time({ value }: { value?: string | null }): ReactElement {
  const now = useNow();
  if (!value) return <>{none}</>;
  return (
    <time dateTime={value} title={dateTime(value)}>
      {relativeTime(value, now)}
    </time>
  );
}

export function TaskLink({ task }: { task: { task_id: string; title?: string | null } }): ReactElement {
  return (
    <Link to={taskPath(task.task_id)} className="strong clamp">
      {task.title || task.task_id}
    </Link>
  );
}

const deadlineLabels: Partial<Record<Schemas["Waiting"]["reason"], string>> = {
  held: "Starts",
  delay: "Continues",
  approval: "Times out",
  message: "Times out",
  children: "Times out",
};

export function WaitingReason({ waiting }: { waiting: Schemas["Waiting"] }): ReactElement {
  return (
    <>
      {waiting.message}{" "}
      {waiting.until && (
        <>
          {deadlineLabels[waiting.reason] ?? "Next attempt"}: <Time value={waiting.until} />.
        </>
      )}
      {waiting.task_ids.map((id) => (
        <span key={id}>
          <Link to={taskPath(id)}>{id}</Link>{" "}
        </span>
      ))}
    </>
  );
}

/** Text to copy. Browsers have a clipboard API only on pages with TLS or on loopback. */
export function CodeBlock({ text, label }: { text: string; label: string }): ReactElement {
  const copy = (): Promise<void> =>
    navigator.clipboard.writeText(text).then(
      () => announce(`Copied the ${label}.`),
      () => announce("The browser denied access to the clipboard."),
    );
  return (
    <div className="code-block">
      {navigator.clipboard && (
        <button type="button" className="small" aria-label={`Copy the ${label}`} onClick={copy}>
          Copy
        </button>
      )}
      <pre>{text}</pre>
    </div>
  );
}

export function Logo(): ReactElement {
  return (
    <svg className="logo" viewBox="0 0 32 32" aria-hidden="true">
      <path d="M16 7 6 24h20z" />
      <circle cx="16" cy="7" r="4" />
      <circle cx="6" cy="24" r="4" />
      <circle cx="26" cy="24" r="4" />
    </svg>
  );
}
