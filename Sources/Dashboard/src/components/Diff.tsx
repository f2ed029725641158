import type { ReactElement } from "react";

interface FileDiff {
  path: string;
  lines: string[];
}

const lineClasses: Record<string, string> = { "+": "added", "-": "removed", "@": "muted" };

/** Counts the lines of each hunk, because an added line can look like the header of a file. */
function parse(patch: string): FileDiff[] {
  const files: FileDiff[] = [];
  let remaining = 0;
  for (const line of patch.split("\n")) {
    const hunk = /^@@ -\d+,(\d+) \+\d+,(\d+)/.exec(line);
    if (line.startsWith("\\")) continue;
    if (remaining <= 0 && !hunk) {
      if (line.startsWith("+++ b/")) files.push({ path: line.slice("+++ b/".length).trim(), lines: [] });
      continue;
    }
    remaining = hunk ? Number(hunk[1]) + Number(hunk[2]) : remaining - (/^[+-]/.test(line) ? 1 : 2);
    if (line !== "") files[files.length - 1]?.lines.push(line);
  }
  return files;
}

/** A patch as an agent writes it. */
export function Diff({ patch }: { patch: string }): ReactElement {
  return (
    <div className="stack">
      {parse(patch).map(({ path, lines }) => (
        <details key={path} open>
          <summary>
            <code>{path}</code>
          </summary>
          <pre className="diff">
            {lines.map((line, index) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: the lines never move
              <span key={index} className={lineClasses[line.charAt(0)]}>
                {line}
              </span>
            ))}
          </pre>
        </details>
      ))}
    </div>
  );
}
