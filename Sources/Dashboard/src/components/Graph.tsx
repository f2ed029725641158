import { type ReactElement, useId } from "react";
import { sum } from "../format";
import type { Tone } from "./Feedback";

export interface GraphNode {
  id: string;
  label: string;
  detail?: string;
  tone?: Tone;
  /** The nodes with an edge to this one. */
  from: string[];
}

const [width, height, columnGap, rowGap] = [184, 46, 48, 14];

/** Puts each node one column right of its deepest predecessor. An edge that closes a cycle does not count. */
function arrange(nodes: GraphNode[]): GraphNode[][] {
  const byID = new Map(nodes.map((node) => [node.id, node]));
  const depths = new Map<string, number>();
  function depth(id: string): number {
    const known = depths.get(id);
    if (known !== undefined) return known;
    depths.set(id, -1);
    const own = 1 + Math.max(-1, ...(byID.get(id)?.from ?? []).filter((other) => byID.has(other)).map(depth));
    depths.set(id, own);
    return own;
  }
  const columns: GraphNode[][] = [];
  for (const node of nodes) columns[depth(node.id)] = [...(columns[depth(node.id)] ?? []), node];
  // Sorting by the mean row of the predecessors avoids most crossings.
  const rows = new Map<string, number>();
  const meanRow = (node: GraphNode): number => sum(node.from, (id) => rows.get(id)) / (node.from.length || 1);
  for (const column of columns) {
    for (const [row, node] of column.sort((a, b) => meanRow(a) - meanRow(b)).entries()) rows.set(node.id, row);
  }
  return columns;
}

interface Point {
  x: number;
  y: number;
}

/** An edge that skips columns runs in the gap below a row, so that it passes behind no node. */
function edge(from: Point, to: Point): string {
  const step = to.x > from.x ? columnGap : -columnGap;
  // Edges to the left attach lower, apart from those to the right.
  const offset = step > 0 ? height / 2 : height * 0.75;
  const start = { x: step > 0 ? from.x + width : from.x, y: from.y + offset };
  const end = { x: step > 0 ? to.x : to.x + width, y: to.y + offset };
  const curve = (a: Point, b: Point): string => `C${a.x + step / 2} ${a.y} ${b.x - step / 2} ${b.y} ${b.x} ${b.y}`;
  if (Math.abs(end.x - start.x) <= columnGap) return `M${start.x} ${start.y}${curve(start, end)}`;
  const y = Math.min(from.y, to.y) + height + rowGap / 2;
  return `M${start.x} ${start.y}${curve(start, { x: start.x + step, y })}H${end.x - step}${curve({ x: end.x - step, y }, end)}`;
}

function shorten(text: string, length: number): string {
  const characters = [...text];
  return characters.length > length ? `${characters.slice(0, length - 1).join("")}…` : text;
}

interface Props {
  title: string;
  nodes: GraphNode[];
  /** How screen readers introduce a node's predecessors. */
  relation?: string;
}

/** A directed graph, drawn from left to right. */
export function Graph({ title, nodes, relation = "after" }: Props): ReactElement {
  const arrow = `arrow${useId().replaceAll(":", "")}`;
  const columns = arrange(nodes);
  const rowCount = Math.max(1, ...columns.map((column) => column.length));
  const placed = new Map(
    columns.flatMap((column, x) =>
      column.map(
        (node, y) => [node.id, { ...node, x: 1 + x * (width + columnGap), y: 1 + y * (height + rowGap) }] as const,
      ),
    ),
  );
  const description = nodes.map(({ label, detail, from }) => {
    const after = from.flatMap((id) => placed.get(id)?.label ?? []).join(", ");
    return `${label}${detail ? ` (${detail})` : ""}${after && `, ${relation} ${after}`}`;
  });
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <figure className="graph" tabIndex={0} aria-label={title}>
      <svg
        role="img"
        aria-label={description.join("; ")}
        width={columns.length * (width + columnGap) - columnGap + 2}
        height={rowCount * (height + rowGap)}
      >
        <marker id={arrow} viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto">
          <path className="arrow" d="M0 0l8 4-8 4z" />
        </marker>
        {[...placed.values()].flatMap((to) =>
          to.from.map((id) => {
            const from = placed.get(id);
            if (!from) return null;
            return <path key={`${id} ${to.id}`} className="edge" d={edge(from, to)} markerEnd={`url(#${arrow})`} />;
          }),
        )}
        {[...placed.values()].map(({ id, label, detail, tone = "neutral", x, y }) => (
          <g key={id} className={tone} transform={`translate(${x} ${y})`}>
            <title>{detail ? `${label}: ${detail}` : label}</title>
            <rect width={width} height={height} rx="8" />
            <text x="12" y={detail ? 19 : 28} className="strong">
              {shorten(label, 20)}
            </text>
            <text x="12" y="36" className="detail">
              {shorten(detail ?? "", 26)}
            </text>
          </g>
        ))}
      </svg>
    </figure>
  );
}
