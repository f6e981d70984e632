import { spread } from "../../test/support/figures/statistics.ts";
import { metricsAt, RATES } from "../fleet/rates.ts";
import { counted, figureOf, type MetricReport } from "../report.ts";
import type { StoredResult } from "./stored-results.ts";

const PERCENTILES = ["p50", "p99"] as const;
const SIDES = [
  { column: "menagerie", label: "Menagerie", colour: "#0072b2", shift: -3 },
  { column: "apache", label: "Apache ZooKeeper", colour: "#d55e00", shift: 3 },
] as const;
/** The size of one panel, and the edges of its plot area. */
const PANEL = { width: 360, height: 300, left: 56, right: 340, top: 56, bottom: 252 };
const RATE_MAX = 1.1 * Math.max(...RATES);

const text = (x: number, y: number, content: string, anchor = "middle", colour = "#222"): string =>
  `<text x="${x}" y="${y}" text-anchor="${anchor}" fill="${colour}">${content}</text>`;
const xOf = (rate: number): number => Math.round(PANEL.left + ((PANEL.right - PANEL.left) * rate) / RATE_MAX);

/** One percentile, with a metric for each of {@link RATES}. The axis is logarithmic, from 1 ms to `10 ** decades`. */
function panel(title: string, metrics: readonly MetricReport[], decades: number): string[] {
  const { left, right, top, bottom } = PANEL;
  const yOf = (ms: number): number =>
    Math.round(bottom - ((bottom - top) * Math.log10(Math.max(1, ms))) / decades);
  const grid = Array.from({ length: decades + 1 }, (_, power) => 10 ** power).flatMap((ms) => [
    `<path d="M${left} ${yOf(ms)}H${right}" stroke="#ccc"/>`,
    text(left - 6, yOf(ms) + 4, counted(ms), "end"),
  ]);
  const curves = SIDES.flatMap(({ column, colour, shift }) => {
    const points = metrics.map((metric, at) => ({
      x: xOf(RATES[at]!) + shift,
      y: yOf(figureOf(metric, column)),
      ...spread(metric[column]!),
    }));
    const ranges = points.map(({ x, min, max }) => `M${x} ${yOf(min)}V${yOf(max)}`).join("");
    return [
      `<path d="M${points.map(({ x, y }) => `${x} ${y}`).join("L")}${ranges}" fill="none" stroke="${colour}" stroke-width="1.5"/>`,
      ...points.map(({ x, y }) => `<circle cx="${x}" cy="${y}" r="3" fill="${colour}"/>`),
    ];
  });
  return [
    text((left + right) / 2, top - 12, title),
    ...grid,
    ...RATES.map((rate) => text(xOf(rate), bottom + 18, counted(rate))),
    text((left + right) / 2, bottom + 38, "Requests a second"),
    ...curves,
  ];
}

/** Plots the latency of writes against the rate, as SVG. Returns undefined unless both products have every rate. */
export function latencyPlot({ metrics }: StoredResult): string | undefined {
  const panels = PERCENTILES.map((percentile) =>
    RATES.flatMap(
      (rate) => metrics.find(({ name, ratios }) => ratios && name === metricsAt(rate)[percentile].name) ?? [],
    ),
  );
  if (panels.some(({ length }) => length < RATES.length)) return undefined;
  const highest = Math.max(...panels.flat().flatMap(({ menagerie, apache }) => [...menagerie!, ...apache!]));
  const decades = Math.max(1, Math.ceil(Math.log10(highest)));
  const { width, height } = PANEL;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${2 * width}" height="${height}" font-family="sans-serif" font-size="13">`,
    "<title>Latency of writes against the rate of requests</title>",
    '<rect width="100%" height="100%" fill="#fff"/>',
    text(width - 12, 20, `● ${SIDES[0].label}`, "end", SIDES[0].colour),
    text(width + 12, 20, `● ${SIDES[1].label}`, "start", SIDES[1].colour),
    ...panels.flatMap((each, at) => [
      `<g transform="translate(${at * width})">`,
      ...panel(`${PERCENTILES[at]} of writes (ms)`, each, decades),
      "</g>",
    ]),
    "</svg>\n",
  ].join("\n");
}
