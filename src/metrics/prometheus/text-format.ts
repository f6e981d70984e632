/** The media type of what {@link prometheusText} writes. */
export const PROMETHEUS_CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

/** The labels of a sample, by name. */
export type Labels = Readonly<Record<string, string | number>>;

/** One line of a scrape. */
export interface PrometheusSample {
  readonly value: number;
  readonly labels?: Labels;
  readonly suffix?: "_count" | "_sum" | "_bucket";
}

/** A metric as Prometheus sees it. */
export interface ExportedMetric {
  readonly name: string;
  readonly help: string;
  readonly type: "gauge" | "counter" | "summary" | "histogram";
  readonly samples: readonly PrometheusSample[];
}

/** Writes metrics in the text format of Prometheus. */
export function prometheusText(metrics: Iterable<ExportedMetric>): string {
  let text = "";
  for (const { name, help, type, samples } of metrics) {
    text += `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
    for (const { suffix = "", labels = {}, value } of samples)
      text += `${name}${suffix}${labelsText(labels)} ${value}\n`;
  }
  return text;
}

function labelsText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(String(value))}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

/** Label values include the names of znodes, which clients choose. */
function escaped(value: string): string {
  return value.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n");
}
