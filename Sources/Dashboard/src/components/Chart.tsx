import {
  BarController,
  BarElement,
  CategoryScale,
  Chart as ChartJS,
  Legend,
  LinearScale,
  LineController,
  LineElement,
  PointElement,
  Tooltip,
} from "chart.js";
import { type ReactElement, useEffect, useRef } from "react";
import { dollarDecimals, dollars, none } from "../format";
import { useStore } from "../store";
import { theme } from "../theme";
import { drawMarks, type Mark, markHeight } from "./chartMarks";

ChartJS.register(
  BarController,
  BarElement,
  CategoryScale,
  Legend,
  LinearScale,
  LineController,
  LineElement,
  PointElement,
  Tooltip,
);

export interface Series {
  name: string;
  /** A colour token without its dashes. */
  colour: string;
  values: Array<number | null>;
}

interface Props {
  title: string;
  kind: "bar" | "horizontal" | "line";
  labels: string[];
  series: Series[];
  format: (value: number) => string;
  /** Whether the value axis has only whole numbers. */
  isCount?: boolean;
  marks?: Mark[];
}

/** A chart, with its values as a table for screen readers. Bars are stacked. */
export function Chart({ title, kind, labels, series, format, isCount, marks = [] }: Props): ReactElement {
  const latestMarks = useRef(marks);
  latestMarks.current = marks;
  const canvas = useRef<HTMLCanvasElement>(null);
  const chart = useRef<ChartJS<"bar" | "line", Array<number | null>, string>>();
  const type = kind === "line" ? "line" : "bar";
  // The effect below reads the theme's colours.
  useStore(theme);

  useEffect(() => {
    if (canvas.current)
      chart.current = new ChartJS(canvas.current, {
        type,
        data: { labels: [], datasets: [] },
        options: { animation: false, maintainAspectRatio: false },
        plugins: [{ id: "marks", afterDatasetsDraw: (drawn) => drawMarks(drawn, latestMarks.current) }],
      });
    return () => chart.current?.destroy();
  }, [type]);

  useEffect(() => {
    if (!chart.current) return;
    const style = getComputedStyle(document.documentElement);
    const token = (name: string): string => style.getPropertyValue(`--${name}`).trim();
    const [color, grid, stacked] = [token("muted"), token("border"), type === "bar"];
    const categories = {
      stacked,
      grid: { display: false, borderColor: grid },
      ticks: { color, maxRotation: 0, autoSkipPadding: kind === "horizontal" ? 0 : 16 },
    };
    const values = {
      stacked,
      beginAtZero: true,
      grid: { color: grid, drawBorder: false },
      ticks: {
        color,
        maxTicksLimit: 5,
        // Ticks that are closer than the format can show would have equal labels.
        precision: isCount ? 0 : format === dollars ? dollarDecimals : undefined,
        callback: (value: string | number) => format(Number(value)),
      },
    };
    chart.current.data.labels = labels;
    // Updating in place keeps the series that the user hid through the legend.
    chart.current.data.datasets = series.map((one, index) =>
      Object.assign(chart.current?.data.datasets[index] ?? {}, {
        label: one.name,
        data: one.values,
        backgroundColor: token(one.colour),
        borderColor: token(one.colour),
        borderWidth: type === "line" ? 2 : 0,
        pointRadius: 2,
        maxBarThickness: 36,
      }),
    );
    chart.current.options = {
      animation: false,
      maintainAspectRatio: false,
      layout: { padding: { top: marks.length ? markHeight : 0 } },
      indexAxis: kind === "horizontal" ? "y" : "x",
      interaction: { mode: "index", intersect: false, axis: kind === "horizontal" ? "y" : "x" },
      scales: kind === "horizontal" ? { x: values, y: categories } : { x: categories, y: values },
      plugins: {
        legend: { display: series.length > 1, position: "bottom", labels: { color, boxWidth: 10, boxHeight: 10 } },
        tooltip: {
          callbacks: {
            label: (item) => `${item.dataset.label}: ${item.raw === null ? none : format(Number(item.raw))}`,
          },
        },
      },
    };
    chart.current.update();
  });

  return (
    <div className="chart" style={kind === "horizontal" ? { height: 60 + 22 * labels.length } : undefined}>
      <canvas ref={canvas} role="img" aria-label={`Chart: ${title}`} />
      <div className="visually-hidden">
        <table aria-label={`Values of the chart: ${title}`}>
          <tbody>
            {labels.map((label, row) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: labels can repeat
              <tr key={row}>
                <th scope="row">{label.trim() || "(empty)"}</th>
                {series.map(({ name, values: { [row]: value } }) => (
                  <td key={name}>{`${name}: ${value == null ? none : format(value)}`}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </div>
  );
}
