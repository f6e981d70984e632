// The tables of docs/reference/metrics.md, from the tables in src/metrics/.

import { code, table } from "./markdown.mjs";

const description = ({ help, fedBy }) => (fedBy === "ensemble" ? `${help} *(ensemble)*` : help);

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
    gauges: metricTable({ ...sources.SERVER_GAUGES, ...sources.BACKUP_GAUGES }),
    "quorum gauges": metricTable(sources.QUORUM_GAUGES, ({ help }) => help),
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
    "left out": table(
      ["Name", "Reason"],
      Object.entries(sources.OMITTED_METRICS).map(([name, reason]) => [code(name), reason]),
    ),
  };
}
