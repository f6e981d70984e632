import { useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { isDark } from "../state/theme.ts";
import type { ChartMark } from "../values/chart-marks.ts";
import { timeOfDay } from "../values/format.ts";
import { Card } from "./layout.tsx";

/** A line of a chart. Its values belong to the chart's times; undefined is bridged and null is a gap. */
export interface ChartLine {
  readonly name: string;
  readonly values: (number | null | undefined)[];
}

interface ChartProps {
  title: string;
  note: string;
  times: number[];
  lines: readonly ChartLine[];
  marks: readonly ChartMark[];
  isBytes: boolean;
  format(value: number | null | undefined): string;
}

const HEIGHT = 150;
/** These can be told apart with the common kinds of colour blindness, on both backgrounds. */
const COLOURS = [
  "#6469ee",
  "#e08a1e",
  "#14a38b",
  "#d6569b",
  "#3aa5de",
  "#8f9a27",
  "#a46be0",
  "#d9534f",
  "#8a8f9c",
];
const colourOf = (index: number): string => COLOURS[index % COLOURS.length]!;

/** A line chart. All charts of a page share one cursor, and their legends show the values under it. */
export function Chart(props: ChartProps) {
  const { title, times, lines, format } = props;
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const [cursor, setCursor] = useState<number | null>(null);
  const marks = useRef(props.marks);
  marks.current = props.marks;
  const data: uPlot.AlignedData = [times, ...lines.map(({ values }) => values)];
  useLayoutEffect(() => {
    const element = box.current!;
    const made = new uPlot(
      { ...optionsOf(props, setCursor, () => marks.current), width: element.clientWidth, height: HEIGHT },
      data,
      element,
    );
    const observer = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    plot.current = made;
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, [isDark.value, lines.length]);
  useLayoutEffect(() => plot.current?.setData(data), [lines]);
  const end = (cursor ?? times.length - 1) + 1;
  return (
    <Card title={title} note={cursor === null ? props.note : `at ${timeOfDay(times[cursor] ?? 0)}`}>
      <div class="chart">
        <div ref={box} role="img" aria-label={`${title} over time. The latest values follow.`} />
        {lines.every(({ values }) => values.every((value) => value == null)) && (
          <p class="muted">No data in this period</p>
        )}
      </div>
      <ul class="legend">
        {lines.map(({ name, values }, index) => (
          <li key={name}>
            <i style={{ background: colourOf(index) }} />
            {name}
            <b>{format(values.slice(0, end).findLast((value) => value !== undefined))}</b>
          </li>
        ))}
      </ul>
    </Card>
  );
}

function optionsOf(
  { lines, format, isBytes }: ChartProps,
  onCursor: (index: number | null) => void,
  marks: () => readonly ChartMark[],
): Omit<uPlot.Options, "width" | "height"> {
  const axis = {
    stroke: isDark.value ? "#9da2b3" : "#5d6273",
    font: `11px ${getComputedStyle(document.body).fontFamily}`,
    ticks: { show: false },
  };
  return {
    ms: 1,
    legend: { show: false },
    padding: [10, 30, 0, 0],
    cursor: { sync: { key: "time" }, y: false, drag: { x: false, y: false } },
    scales: { y: { range: (_plot, _min, max) => (max === null ? [null, null] : [0, max * 1.15 || 1]) } },
    axes: [
      {
        ...axis,
        size: 26,
        space: 70,
        grid: { show: false },
        values: (_plot, ticks, _axis, _space, step) =>
          ticks.map((tick) => timeOfDay(tick).slice(0, step < 60_000 ? 8 : 5)),
      },
      {
        ...axis,
        size: 66,
        grid: { stroke: isDark.value ? "#272a35" : "#ecedf2", width: 1 },
        values: (_plot, ticks) => ticks.map(format),
        ...(isBytes ? { incrs: Array.from({ length: 44 }, (_, power) => 2 ** power) } : {}),
      },
    ],
    series: [
      {},
      ...lines.map((_, index) => ({
        stroke: colourOf(index),
        width: 2,
        points: { show: false, size: 4, fill: colourOf(index), filter: lonePoints },
      })),
    ],
    hooks: {
      setCursor: [(plot) => onCursor(plot.cursor.idx ?? null)],
      draw: [(plot) => drawMarks(plot, marks())],
    },
  };
}

function drawMarks(plot: uPlot, marks: readonly ChartMark[]): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.lineWidth = 1.5 * devicePixelRatio;
  for (const { kind, time } of marks) {
    const x = plot.valToPos(time, "x", true);
    ctx.strokeStyle = kind === "election" ? "#8a8f9c" : "#d9534f";
    ctx.setLineDash((kind === "election" ? [5, 3] : [1.5, 2.5]).map((length) => length * devicePixelRatio));
    ctx.beginPath();
    ctx.moveTo(x, bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
  }
  ctx.restore();
}

/** A value without neighbours has no line, so it gets a dot. */
function lonePoints(plot: uPlot, series: number): number[] {
  const values = Array.from<number | null | undefined>(plot.data[series]!);
  return [...values.keys()].filter(
    (at) => values[at] != null && values[at - 1] == null && values[at + 1] == null,
  );
}
