import { median } from "../../test/support/figures/statistics.ts";
import { escaped, STYLE, text } from "../../test/support/figures/svg.ts";
import type { SubjectName } from "../options.ts";
import { type MetricReport, notesOf, type WorkloadReport } from "../report.ts";

const WIDTH = 960;
const HEIGHT = 336;
const LABEL_WIDTH = 42;
const MARGIN = 20;
const PANEL_WIDTH = 312;
/** The plot area of a panel. Its first and last points are inset to leave room for their labels. */
const PLOT = { left: 38, right: 292, inset: 22, top: 96, bottom: 280 };
const PANELS = {
  rate: "Requests a second (higher is better)",
  p99: "p99 latency in ms (lower is better)",
  "peak RSS": "Peak memory in MiB (lower is better)",
};

type Scale = (value: number) => number;
const short = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 }).format;

function logScale(low: number, high: number, from: number, to: number): Scale {
  return (value) =>
    Math.round(from + (to - from) * (high === low ? 0.5 : Math.log(value / low) / Math.log(high / low)));
}

/** Returns the round values between `low` and `high`: 1, 2 and 5 in each decade, or only 1 if those are too many. */
function ticksOf(low: number, high: number): number[] {
  const steps = high / low > 300 ? [1] : [1, 2, 5];
  const ticks: number[] = [];
  for (let decade = 10 ** Math.floor(Math.log10(low)); decade <= high; decade *= 10) {
    ticks.push(...steps.map((step) => step * decade));
  }
  return ticks.filter((tick) => tick >= low && tick <= high);
}

/** Returns where the label of a point is centred. The labels of two close points move apart. */
function labelX(points: readonly MetricReport[], index: number, x: Scale): number {
  const [before, own = 0, after] = [index - 1, index, index + 1].map((i) => points[i] && x(points[i].at!));
  const push = (other = Number.POSITIVE_INFINITY): number =>
    Math.max(0, LABEL_WIDTH - Math.abs(other - own)) / 2;
  return own + push(before) - push(after);
}

/** The upper curve is labelled above and the lower one below, so that labels never overlap. */
function curve(side: SubjectName, points: readonly MetricReport[], x: Scale, y: Scale): string[] {
  const marks = points.map((point) => {
    const value = median(point[side]!);
    const higher = median(point.menagerie!) >= median(point.apache!) ? "menagerie" : "apache";
    return { value, cx: x(point.at!), cy: y(value), offset: side === higher ? -9 : 17 };
  });
  return [
    `<g class="${side}"><polyline points="${marks.map(({ cx, cy }) => `${cx},${cy}`).join(" ")}"/>`,
    ...marks.map(({ cx, cy }) => `<circle cx="${cx}" cy="${cy}" r="4"/>`),
    ...marks.map(({ value, cy, offset }, i) =>
      text(labelX(points, i, x), cy + offset, short(value), "middle", "value"),
    ),
    "</g>",
  ];
}

function panel(heading: string, axis: string, points: readonly MetricReport[]): string[] {
  const values = points.flatMap(({ apache, menagerie }) => [median(apache!), median(menagerie!)]);
  const room = Math.max(1.6, (Math.max(...values) / Math.min(...values)) ** 0.17);
  const [low, high] = [Math.min(...values) / room, Math.max(...values) * room];
  const x = logScale(points[0]!.at!, points.at(-1)!.at!, PLOT.left + PLOT.inset, PLOT.right - PLOT.inset);
  const y = logScale(low, high, PLOT.bottom, PLOT.top);
  return [
    text(0, PLOT.top - 14, heading, "start", "heading"),
    ...ticksOf(low, high).flatMap((tick) => [
      `<path class="rule" d="M${PLOT.left} ${y(tick)}H${PLOT.right}"/>`,
      text(PLOT.left - 6, y(tick) + 4, short(tick), "end"),
    ]),
    ...points.flatMap(({ at }, i) => [
      `<path class="rule" d="M${x(at!)} ${PLOT.top}V${PLOT.bottom}"/>`,
      text(labelX(points, i, x), PLOT.bottom + 17, short(at!)),
    ]),
    text((PLOT.left + PLOT.right) / 2, PLOT.bottom + 37, axis),
    ...curve("apache", points, x, y),
    ...curve("menagerie", points, x, y),
  ];
}

function legend(side: SubjectName, x: number, name: string): string {
  return `<g class="${side}"><polyline points="${x},27 ${x + 23},27"/>${text(x + 30, 31, name, "start", "value")}</g>`;
}

/** Draws throughput, latency and memory of both products along one axis. The title has the form "axis: load". */
export function growthChart(report: WorkloadReport): string {
  const [axis = "", load = ""] = report.title.split(": ");
  const subtitle = [load, "logarithmic axes", notesOf(report)].filter((part) => part !== "").join(" · ");
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" width="${WIDTH}" role="img">`,
    `<title>${escaped(report.title)}</title><style>${STYLE}</style>`,
    `<rect class="paper" x="0.5" y="0.5" width="${WIDTH - 1}" height="${HEIGHT - 1}" rx="8"/>`,
    text(MARGIN, 32, axis, "start", "title"),
    text(MARGIN, 50, subtitle, "start"),
    legend("menagerie", WIDTH - 285, "Menagerie"),
    legend("apache", WIDTH - 170, "Apache ZooKeeper"),
    ...Object.entries(PANELS).flatMap(([metric, heading], i) => [
      `<g transform="translate(${MARGIN + i * PANEL_WIDTH})">`,
      ...panel(
        heading,
        axis,
        report.metrics.filter(({ name }) => name === metric),
      ),
      "</g>",
    ]),
    "</svg>\n",
  ].join("\n");
}
