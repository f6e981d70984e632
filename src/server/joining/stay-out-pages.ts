import { ADMIN_LIMITS_DEFAULT } from "../../admin/http/limits.ts";
import { createMetricsPage } from "../../admin/http/metrics-page.ts";
import { safetyFields, safetyLabels, safetyText } from "../../admin/safety-report.ts";
import { MENAGERIE_VERSION } from "../../base/version.ts";
import type { Config } from "../../config/config.ts";
import { metricsPorts } from "../../config/metrics-ports.ts";
import type { SafetyStatus } from "../../core/zab/lineage/safety-status.ts";
import { stateMetrics } from "../../metrics/prometheus/own-metrics.ts";
import { PROMETHEUS_CONTENT_TYPE, prometheusText } from "../../metrics/prometheus/text-format.ts";
import { openSocketPort, type SocketPortOptions } from "../../transport/sockets/socket-port.ts";
import { openAdminTls } from "../admin/admin-tls.ts";
import { openMetricsTls } from "../observability/metrics-tls.ts";
import type { JoinPorts } from "./join-context.ts";

/**
 * Responds on the admin and metrics ports for a server that stays out before it has opened its data. Every page but the
 * liveness check and the metrics names the state with status 503. Returns a function that frees the ports.
 */
export async function openStayOutPages(
  config: Config,
  ports: JoinPorts,
  safety: SafetyStatus,
): Promise<() => Promise<unknown>> {
  const { admin, metrics, files } = config;
  const { log } = ports;
  const state = { version: MENAGERIE_VERSION, serverId: files.serverId, role: null };
  const scrape = prometheusText(stateMetrics({ ...state, safety: safetyLabels(safety) }));
  const reason = safetyText(safety);
  const fields = Object.fromEntries(safetyFields(safety));
  const page = createMetricsPage(
    PROMETHEUS_CONTENT_TYPE,
    () => scrape,
    undefined,
    (path, response) => {
      const json = (status: number, body: object): void =>
        void response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
      if (path === "/health/live") json(200, { live: true });
      else if (path === "/health/ready") json(503, { ready: false, reason, ...fields });
      else if (path.startsWith(`${admin.commandUrl}/`)) json(503, { error: reason, ...fields });
      else response.writeHead(503, { "content-type": "text/plain; charset=utf-8" }).end(`${reason}\n`);
    },
  );
  const opened: ({ close(): unknown } | undefined)[] = [page];
  const listen = async (
    options: Pick<SocketPortOptions, "name" | "host" | "port"> & Partial<SocketPortOptions>,
  ) => {
    const { connectionsMax } = ADMIN_LIMITS_DEFAULT;
    opened.push(
      await openSocketPort({ connectionsMax, tls: undefined, log, accepted: page.serve, ...options }),
    );
  };
  const openAdmin = async (): Promise<void> => {
    if (!admin.isEnabled) return;
    const tls = await openAdminTls(config, ports);
    opened.push(tls);
    const accepted: SocketPortOptions["accepted"] = (socket) =>
      tls === undefined ? page.serve(socket) : tls.accept(socket, page.serve);
    await listen({ name: "admin port", host: admin.address, port: admin.port, accepted });
  };
  const openMetrics = async (): Promise<void> => {
    const { http, https } = metricsPorts(metrics);
    const place = { name: "metrics port", host: metrics.httpHost };
    if (http !== null) await listen({ ...place, port: http });
    const tls = await openMetricsTls(metrics, ports);
    opened.push(tls);
    if (https !== null) await listen({ ...place, port: https, tls });
  };
  // A copied configuration may name the ports of the original, which is no reason to exit.
  for (const open of [openAdmin, openMetrics])
    await open().catch((error: Error) =>
      log.warn({}, `a monitoring port cannot be opened: ${error.message}`),
    );
  return () => Promise.all(opened.map((each) => each?.close()));
}
