import { ADMIN_LIMITS_DEFAULT } from "../admin/http/limits.ts";
import { createMetricsPage } from "../admin/http/metrics-page.ts";
import type { Log } from "../base/ports.ts";
import type { ServerAddress } from "../client/connect-string.ts";
import { processMetrics } from "../metrics/prometheus/process-metrics.ts";
import { PROMETHEUS_CONTENT_TYPE, prometheusText } from "../metrics/prometheus/text-format.ts";
import type { BoundPort } from "../transport/sockets/listen.ts";
import { openSocketPort } from "../transport/sockets/socket-port.ts";
import type { SessionProxy } from "./proxy.ts";
import { proxyMetrics } from "./proxy-status.ts";

/**
 * Serves the proxy's metrics and health checks, at the paths that a server uses.
 * @throws the system's error if the port cannot be opened
 */
export async function openHttpPort(
  proxy: SessionProxy,
  address: ServerAddress,
  log: Log,
  files: () => Parameters<typeof processMetrics>[0],
): Promise<BoundPort> {
  const page = createMetricsPage(
    PROMETHEUS_CONTENT_TYPE,
    () => prometheusText([...proxyMetrics(proxy.status()), ...processMetrics(files())]),
    new Map([
      // A proxy without a server is alive, because restarting it would not help.
      ["/health/live", () => true],
      ["/health/ready", () => proxy.status().isReady],
    ]),
  );
  const bound = await openSocketPort({
    name: "HTTP port",
    ...address,
    connectionsMax: ADMIN_LIMITS_DEFAULT.connectionsMax,
    tls: undefined,
    log,
    accepted: page.serve,
  });
  return {
    ...bound,
    close() {
      page.close();
      return bound.close();
    },
  };
}
