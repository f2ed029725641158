import type { ReactElement } from "react";
import type { AgentResult } from "../../api/resources";
import { Chart } from "../../components/Chart";
import { Diff } from "../../components/Diff";
import { Empty, ErrorBoundary } from "../../components/Feedback";
import { Graph, type GraphNode } from "../../components/Graph";
import { Card } from "../../components/Layout";
import { Markdown } from "../../components/Markdown";
import { download } from "../../download";
import { count } from "../../format";

type Artifact = NonNullable<AgentResult["artifacts"]>[number];

export function Artifacts({ results }: { results: Array<[step: string, result: AgentResult]> }): ReactElement {
  const all = results.flatMap(([step, result]) => (result.artifacts ?? []).map((artifact) => ({ step, artifact })));
  if (all.length === 0) return <Empty>This task has no charts or artifacts.</Empty>;
  return (
    <div className={all.some(({ artifact }) => artifact.media_type === "text/x-diff") ? "stack" : "columns"}>
      {all.map(({ step, artifact }) => (
        <Card
          key={`${step} ${artifact.name}`}
          title={artifact.name.replace(/\.vl\.json$/, "")}
          note={`${artifact.name.endsWith(".vl.json") ? "Rows by value" : artifact.media_type} · from ${step}`}
          actions={
            <button
              type="button"
              className="small"
              aria-label={`Download ${artifact.name}`}
              onClick={() => download(artifact)}
            >
              Download
            </button>
          }
        >
          <ErrorBoundary>
            <Preview artifact={artifact} />
          </ErrorBoundary>
        </Card>
      ))}
    </div>
  );
}

function Preview({ artifact: { name, media_type: type, content } }: { artifact: Artifact }): ReactElement {
  if (type === "text/x-diff") return <Diff patch={content} />;
  const chart = type.startsWith("application/vnd.vegalite") && barChart(content);
  if (chart) return chart;
  const nodes = type === "text/vnd.mermaid" ? flowchart(content) : [];
  if (nodes.length > 0) return <Graph title={name} nodes={nodes} />;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <div className="preview" tabIndex={0}>
      {type === "text/markdown" ? <Markdown source={content} /> : <pre>{content}</pre>}
    </div>
  );
}

interface Encoding {
  field: string;
  type?: string;
  title?: string;
}

/** Draws the Vega-Lite that the agents produce: bars with inline data. Other charts are shown as text. */
function barChart(content: string): ReactElement | undefined {
  try {
    const spec: {
      mark: string;
      data: { values: Array<Record<string, unknown>> };
      encoding: { x: Encoding; x2?: Encoding; y: Encoding };
    } = JSON.parse(content);
    if (spec.mark !== "bar") return undefined;
    const { x, x2, y } = spec.encoding;
    const isHorizontal = y.type === "nominal";
    const [category, value] = isHorizontal ? [y, x] : [x, y];
    const bound = (number: unknown): string => Number(number).toLocaleString("en", { maximumSignificantDigits: 4 });
    const labels = spec.data.values.map((row) =>
      x2 ? `${bound(row[x.field])} to ${bound(row[x2.field])}` : `${row[category.field]}`,
    );
    const series = [
      { name: value.field, colour: "chart-1", values: spec.data.values.map((row) => Number(row[value.field])) },
    ];
    return (
      <Chart
        title={`${value.field} by ${category.title ?? category.field}`}
        kind={isHorizontal ? "horizontal" : "bar"}
        labels={labels}
        series={series}
        format={count}
        isCount
      />
    );
  } catch {
    return undefined;
  }
}

const mermaidEntities: Record<string, string> = { "#35;": "#", "#quot;": '"', "#lt;": "<", "#96;": "`" };

/** Reads the Mermaid flowcharts that the agents produce: one node or one edge per line. */
function flowchart(content: string): GraphNode[] {
  const nodes = new Map<string, GraphNode>();
  for (const line of content.split("\n")) {
    const [, id, label] = /^\s*(\w+)\(?\["(.*)"\]\)?$/.exec(line) ?? [];
    if (id && label)
      nodes.set(id, { id, label: label.replace(/#\w+;/g, (entity) => mermaidEntities[entity] ?? entity), from: [] });
    const [, from, to] = /^\s*(\w+) -\.?-> (\w+)$/.exec(line) ?? [];
    if (from && to) nodes.get(to)?.from.push(from);
  }
  return [...nodes.values()];
}
