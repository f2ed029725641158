import type { ReactElement } from "react";
import { exactText, revealed } from "../json";
import { CodeBlock } from "./Values";

interface Leaf {
  path: string;
  value: unknown;
}

/** The deepest level that is taken apart. Anything below it stays JSON. */
const deepestLevel = 8;
/** A value with more parts is data rather than a draft, and stays JSON. */
const mostLeaves = 200;

/** Whether the value has a text that JSON would make hard to read. */
function hasEscapedText(value: unknown): boolean {
  return /\\["nt\\]/.test(JSON.stringify(value) ?? "");
}

function leaves(value: unknown, path: string, level: number): Leaf[] {
  if (typeof value !== "object" || !value || level === deepestLevel || !hasEscapedText(value)) return [{ path, value }];
  return Object.entries(value).flatMap(([name, member]) => {
    // Other names are quoted, so that a name cannot pass for a path.
    const step = /^[\w -]+$/.test(name) ? name : exactText(name);
    return leaves(member, path ? `${path}.${step}` : step, level + 1);
  });
}

function textOf(value: unknown): string {
  return typeof value === "string" && value ? revealed(value) : exactText(value);
}

/** JSON, unless the value has a text such as the draft of a letter. That is shown as its recipient would read it. */
export function ReadableValue({ label, value }: { label: string; value: unknown }): ReactElement {
  const json = <CodeBlock label={label} text={exactText(value)} />;
  const parts = leaves(value, "", 0);
  if (!hasEscapedText(value) || parts.length > mostLeaves) return json;
  return (
    <div className="conversation">
      {parts.map((leaf) => (
        <div key={leaf.path}>
          <span className="muted small">{leaf.path}</span>
          <pre>{textOf(leaf.value)}</pre>
        </div>
      ))}
      <details>
        <summary className="small">As JSON</summary>
        {json}
      </details>
    </div>
  );
}
