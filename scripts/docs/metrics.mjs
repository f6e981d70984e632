// The tables of docs/reference/metrics.md, from the tables in src/metrics/.

import { code, table } from "./markdown.mjs";

/** Capitalises a help text, unless it begins with an identifier, and puts metric and option names into code spans. */
function prose(text) {
  const marked = text.replace(/\b[a-z]+(?:[._][a-z]+)+\b/g, code);
  return marked.replace(/^[a-z](?=[a-z-]*(?: |$))/, (first) => first.toUpperCase());
}

const description = ({ help, fedBy }) => prose(help) + (fedBy === "ensemble" ? " *(ensemble)*" : "");

/** The exporter defines its metrics as it produces them, so this runs it on empty readings. */
function prometheusRows({ ownMetrics, OversizeMetrics, trafficMetrics, errorMetric, Summary }) {
  const empty = new Summary();
  const readings = {
    holds: { durationMs: empty },
    expiryWaits: { election: 0 },
    eventLoopLagMs: empty,
    fsyncMs: empty,
    batchTxns: empty,
    stageTimesUs: [],
  };
  return [
    ...ownMetrics(readings),
    ...new OversizeMetrics().exported(),
    errorMetric([]),
    ...trafficMetrics({ clients: [], paths: [], error_clients: [], error_paths: [], window_ms: 0 }, false),
  ].map(({ name, type, help }) => [code(name), type, prose(help)]);
}

function metricTable(rows, describe = description) {
  return table(
    ["Name", "Description"],
    Object.entries(rows).map(([name, row]) => [code(name), describe(row)]),
  );
}

function setRows(type, rows) {
  return Object.entries(rows).map(([name, row]) => [code(`<key>_${name}`), type, description(row)]);
}

export function metricSections(sources) {
  return {
    gauges: metricTable({
      ...sources.SERVER_GAUGES,
      ...sources.RESOURCE_GAUGES,
      ...sources.BACKUP_GAUGES,
      ...sources.THREAD_GAUGES,
    }),
    "quorum gauges": metricTable({ ...sources.QUORUM_GAUGES, ...sources.DISTANCE_GAUGES }, ({ help }) =>
      prose(help),
    ),
    counters: metricTable(sources.COUNTERS),
    summaries: metricTable(sources.SUMMARIES),
    "percentile summaries": metricTable(sources.PERCENTILE_SUMMARIES),
    sets: table(
      ["Name", "Type", "Description"],
      [
        ...setRows("gauge", sources.GAUGE_SETS),
        ...setRows("counter", sources.COUNTER_SETS),
        ...setRows("summary", sources.SUMMARY_SETS),
        ...setRows("summary with percentiles", sources.PERCENTILE_SUMMARY_SETS),
      ],
    ),
    prometheus: table(["Name", "Type", "Description"], prometheusRows(sources)),
    "left out": table(
      ["Name", "Reason"],
      Object.entries(sources.OMITTED_METRICS).map(([name, reason]) => [code(name), prose(reason)]),
    ),
  };
}
