import type { MetricsConfig } from "./config.ts";

/** Apache's default up to release 3.9. */
const DEFAULT_HTTP_PORT = 7000;

/** The ports of the Prometheus exporter. Null means that the port is not opened. */
export interface MetricsPorts {
  readonly http: number | null;
  readonly https: number | null;
}

/** Returns the configured ports. With only `httpsPort` set, no plain port is opened. */
export function metricsPorts({ provider, httpPort, httpsPort }: MetricsConfig): MetricsPorts {
  if (provider !== "prometheus") return { http: null, https: null };
  return { http: httpPort ?? (httpsPort === null ? DEFAULT_HTTP_PORT : null), https: httpsPort };
}
