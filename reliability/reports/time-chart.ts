import { STYLE, text } from "../../test/support/figures/svg.ts";
import { count } from "./report.ts";

/** A time interval, relative to the start of the load. */
export interface TimeInterval {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Curves over time. Below them, each lane marks the intervals in which a condition held. */
export interface TimeChart {
  readonly title: string;
  readonly subtitle: string;
  readonly durationMs: number;
  readonly curves: Readonly<Record<string, readonly (readonly [atMs: number, value: number])[]>>;
  readonly lanes?: Readonly<Record<string, readonly TimeInterval[]>>;
}

const WIDTH = 960;
const PLOT = { left: 96, right: 932, top: 76, bottom: 250 };
const LANE_HEIGHT = 17;
const COLOURS = ["var(--ours)", "var(--theirs)", "var(--faint)"];

/** Returns round values from 0 to the first one that is not below `high`. */
function ticksTo(high: number, countMax: number): number[] {
  const decade = 10 ** Math.floor(Math.log10(Math.max(1, high / countMax)));
  const step = decade * [1, 2, 5, 10].find((factor) => factor * decade * countMax >= high)!;
  return Array.from({ length: Math.ceil(high / step) + 1 }, (_, i) => i * step);
}

function timeAxis(durationMs: number, x: (ms: number) => number, bottom: number): string[] {
  const [unitMs, unit] = durationMs > 300_000 ? [60_000, "min"] : [1_000, "s"];
  return ticksTo(durationMs / unitMs, 13)
    .filter((tick) => tick * unitMs <= durationMs)
    .flatMap((tick) => [
      `<path class="rule" d="M${x(tick * unitMs)} ${PLOT.top}V${bottom}"/>`,
      text(x(tick * unitMs), bottom + 18, `${tick} ${unit}`),
    ]);
}

function lane(name: string, spans: readonly TimeInterval[], x: (ms: number) => number, y: number): string {
  const bars = spans.map(({ fromMs, toMs }) => `M${x(fromMs)} ${y}H${Math.max(x(toMs), x(fromMs) + 1)}`);
  const label = text(PLOT.left - 8, y + 4, name, "end");
  return `${label}<path class="apache" stroke="currentColor" stroke-width="10" d="${bars.join("")}"/>`;
}

/** Draws the chart as SVG, in the style of the benchmarks. The vertical axis starts at 0. */
export function timeChart({ title, subtitle, durationMs, curves, lanes = {} }: TimeChart): string {
  const ticks = ticksTo(
    Math.max(1, ...Object.values(curves).flatMap((points) => points.map(([, value]) => value))),
    6,
  );
  const x = (ms: number): number =>
    Number((PLOT.left + ((PLOT.right - PLOT.left) * ms) / durationMs).toFixed(1));
  const y = (value: number): number =>
    Number((PLOT.bottom - ((PLOT.bottom - PLOT.top) * value) / ticks.at(-1)!).toFixed(1));
  const bottom = PLOT.bottom + Object.keys(lanes).length * LANE_HEIGHT + 8;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${bottom + 36}" width="${WIDTH}" role="img">`,
    `<title>${title}</title><style>${STYLE}:root polyline { stroke-width: 1.3 }</style>`,
    `<rect class="paper" x="0.5" y="0.5" width="${WIDTH - 1}" height="${bottom + 35}" rx="8"/>`,
    text(20, 32, title, "start", "title"),
    text(20, 50, subtitle, "start"),
    ...timeAxis(durationMs, x, bottom),
    ...ticks.map((tick) => `<path class="rule" d="M${PLOT.left} ${y(tick)}H${PLOT.right}"/>`),
    ...ticks.map((tick) => text(PLOT.left - 8, y(tick) + 4, count(tick), "end")),
    ...Object.entries(curves).flatMap(([name, points], i, { length }) => [
      `<g style="color: ${COLOURS[i]}">${text(PLOT.right - (length - 1 - i) * 70, 32, name, "end", "value")}`,
      `<polyline points="${points.map(([atMs, value]) => `${x(atMs)},${y(value)}`).join(" ")}"/></g>`,
    ]),
    ...Object.entries(lanes).map(([name, spans], i) =>
      lane(name, spans, x, PLOT.bottom + (i + 1) * LANE_HEIGHT),
    ),
    "</svg>\n",
  ].join("\n");
}
