import type { Chart } from "chart.js";

/** A vertical line at one of a chart's labels. */
export interface Mark {
  index: number;
  text: string;
}

/** The space above the chart for the marks' texts, in pixels. */
export const markHeight = 18;
const textGap = 8;

/** Where texts would overlap, the later mark keeps its text. */
export function drawMarks({ ctx, chartArea, scales }: Chart, marks: Mark[]): void {
  const colour = getComputedStyle(document.documentElement).getPropertyValue("--muted");
  let free = chartArea.right;
  ctx.save();
  ctx.strokeStyle = colour;
  ctx.fillStyle = colour;
  ctx.textAlign = "right";
  ctx.textBaseline = "bottom";
  ctx.setLineDash([3, 3]);
  for (const { index, text } of [...marks].reverse()) {
    const x = scales.x?.getPixelForValue(index) ?? 0;
    ctx.beginPath();
    ctx.moveTo(x, chartArea.top - 4);
    ctx.lineTo(x, chartArea.bottom);
    ctx.stroke();
    const { width } = ctx.measureText(text);
    const right = Math.max(width, x);
    if (Math.floor(right) > free) continue;
    ctx.fillText(text, right, chartArea.top - 3);
    free = right - width - textGap;
  }
  ctx.restore();
}
