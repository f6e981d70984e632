/** The settings for a Prometheus exporter on a free port of this machine. */
export const EXPORTER = {
  "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
  "metricsProvider.httpHost": "127.0.0.1",
  "metricsProvider.httpPort": "0",
};

/** The type of each metric, and the value of each series by its name and labels. */
export function parseScrape(text: string) {
  const types = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => [name!, type!] as const);
  const values = [...text.matchAll(/^([^#].*) (\S+)$/gm)].map(
    ([, series, value]) => [series!.replace(/,}$/, "}"), Number(value)] as const,
  );
  return { text, types: new Map(types), values: new Map(values) };
}

export async function scrape(port: number | null) {
  return parseScrape(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text());
}
