import type { ReactElement } from "react";
import type { Tool } from "../../../api/journal";
import { exactText, revealed } from "../../../json";

function OfferedTool({ tool }: { tool: Tool | undefined }): ReactElement {
  if (!tool) return <p className="muted small">This tool is not stored.</p>;
  const parts = [revealed(tool.description), tool.parameters !== null && exactText(tool.parameters)];
  return (
    <details>
      <summary className="small">{tool.name}</summary>
      <pre>{parts.filter(Boolean).join("\n\n")}</pre>
    </details>
  );
}

export function OfferedTools({ ids, tools }: { ids: string[]; tools: Record<string, Tool> }): ReactElement {
  return (
    <>
      {[...new Set(ids)].map((id) => (
        <OfferedTool key={id} tool={tools[id]} />
      ))}
    </>
  );
}
