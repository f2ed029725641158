import { Component, type ReactElement, type ReactNode } from "react";
import type { ApiError } from "../api/http";
import type { Resource } from "../api/useResource";
import { fieldLabel, sentence } from "../format";
import { Store, useStore } from "../store";

export type Tone = "good" | "bad" | "warning" | "info" | "neutral";

const tones: Array<[Tone, string]> = [
  [
    "good",
    "completed ok available closed done approved success met active settled delivered submitted queued accepted same",
  ],
  ["bad", "failed down unreachable open critical high refused rejected missed failing"],
  [
    "warning",
    "waiting_approval cancelling interrupted degraded suspended lagging half_open medium limited rate_limited uncertain unknown new changed missing diverged hidden",
  ],
  ["info", "assigned executing running joining leader low sending busy different"],
];

export function toneOf(status: string): Tone {
  return tones.find(([, names]) => names.split(" ").includes(status))?.[0] ?? "neutral";
}

export function Notice({ tone = "warning", children }: { tone?: Tone; children: ReactNode }): ReactElement {
  return (
    <div className={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
      {children}
    </div>
  );
}

export function ErrorNotice({ error }: { error?: ApiError }): ReactElement | null {
  return error ? <Notice tone="bad">{describe(error)}</Notice> : null;
}

function fieldSentence(field: string, message: string): string {
  const text = message.replaceAll("parameters.", "");
  return sentence(`${fieldLabel(field)}${/^(is|must|has) /.test(text) ? "" : ":"} ${text}`);
}

export function fieldError(error: ApiError | undefined, name: string): string | undefined {
  const problem = error?.fields.find(({ field }) => field === name || field.startsWith(`${name}[`));
  return problem && fieldSentence(name, problem.message);
}

export function describe(error: ApiError): string {
  if (error.fields.length) {
    // A rule about several fields is reported once for each.
    const distinct = error.fields.filter(
      (one, index) => error.fields.findIndex(({ message }) => message === one.message) === index,
    );
    return distinct.map(({ field, message }) => fieldSentence(field, message)).join(" ");
  }
  if (error.code === "precondition_failed")
    return "Another user changed this in the meantime. Open it again to see their version.";
  // The page and its API come from the same binary, so only a separate listener explains a missing route.
  if (error.message === "path not found") return "This is served only at the cluster's administration address.";
  return sentence(error.message);
}

export function Empty({ children }: { children: ReactNode }): ReactElement {
  return <div className="empty">{children}</div>;
}

/** Shows the loading and error states of a resource, and its last data even if a later read failed. */
export function Loaded<Data>({
  resource,
  children,
}: {
  resource: Resource<Data>;
  children: (data: Data) => ReactNode;
}): ReactElement {
  const { data, error, reload } = resource;
  return (
    <>
      {error && (
        <Notice tone={error.isTemporary ? "warning" : "bad"}>
          {data !== undefined && "This data may be out of date. "}
          {describe(error)}{" "}
          {(error.isTemporary || error.status >= 500) && (
            <button type="button" className="link" onClick={reload}>
              Retry
            </button>
          )}
        </Notice>
      )}
      {data === undefined && !error && <output className="loading">Loading…</output>}
      {data !== undefined && children(data)}
    </>
  );
}

const toast = new Store("");
let toastTimer: number | undefined;

/** Confirms a completed action, also to screen readers. */
export function announce(message: string): void {
  toast.set(message);
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => toast.set(""), 5000);
}

export function Toast(): ReactElement {
  const message = useStore(toast);
  return <output className="toast">{message && <span>{message}</span>}</output>;
}

/** Keeps the rest of the page usable if its children fail to render. */
export class ErrorBoundary extends Component<{ children: ReactNode }, { hasFailed: boolean }> {
  state = { hasFailed: false };

  static getDerivedStateFromError(): { hasFailed: boolean } {
    return { hasFailed: true };
  }

  render(): ReactNode {
    if (!this.state.hasFailed) return this.props.children;
    return <Notice tone="bad">This part cannot be displayed. The browser's console has the details.</Notice>;
  }
}
