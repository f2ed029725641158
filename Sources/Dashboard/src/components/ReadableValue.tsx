import type { ReactElement } from "react";
import { isOnlyFiles } from "../files";
import { exactText, revealed } from "../json";
import { Files } from "./Files";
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

interface Props {
  label: string;
  value: unknown;
}

/** A value with the files that it names. */
export function ReadableValue({ label, value }: Props): ReactElement {
  if (isOnlyFiles(value)) {
    return (
      <div className="conversation">
        <Files value={value} />
        <details>
          <summary className="small">As JSON</summary>
          <CodeBlock label={label} text={exactText(value)} />
        </details>
      </div>
    );
  }
  return (
    <div>
      <ValueText label={label} value={value} />
      <Files value={value} />
    </div>
  );
}

/** JSON, unless the value has a text such as the draft of a letter. That is shown as its recipient would read it. */
function ValueText({ label, value }: Props): ReactElement {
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
