import { ADMIN_LIMITS_DEFAULT } from "../../admin/http/limits.ts";
import { createMetricsPage } from "../../admin/http/metrics-page.ts";
import { safetyLabels } from "../../admin/safety-report.ts";
import { NO_ACCESS, TOP_ENTRIES_MAX, visibleTraffic } from "../../admin/top-traffic.ts";
import { performance } from "../../base/real-time.ts";
import { Summary } from "../../base/summary.ts";
import { MENAGERIE_VERSION } from "../../base/version.ts";
import { type MetricsPorts, metricsPorts } from "../../config/metrics-ports.ts";
import { SET_ASIDE_GAUGES } from "../../metrics/gauge-table.ts";
import { apacheMetric } from "../../metrics/prometheus/apache-metrics.ts";
import { type OwnReadings, ownMetrics } from "../../metrics/prometheus/own-metrics.ts";
import { processMetrics } from "../../metrics/prometheus/process-metrics.ts";
import {
  type ExportedMetric,
  PROMETHEUS_CONTENT_TYPE,
  prometheusText,
} from "../../metrics/prometheus/text-format.ts";
import { openSocketPort } from "../../transport/sockets/socket-port.ts";
import type { TlsAcceptor } from "../../transport/tls/tls-acceptor.ts";
import type { ClientServices } from "../clients/client-services.ts";
import { ExitCode, ServerFailure } from "../startup/exit-code.ts";
import { repeat } from "../timers.ts";
import { healthReadings } from "./health-readings.ts";
import { openMetricsTls } from "./metrics-tls.ts";
import { StageTimes } from "./stage-times.ts";
import { errorMetric, trafficMetrics } from "./traffic/traffic-metrics.ts";

/** How often the lag of the event loop is measured, and a request is picked for the times by stage. */
const SAMPLE_MS = 100;

/** What the exporter reads from its server. */
export interface ExportedServer
  extends Pick<ClientServices, "config" | "ports" | "metrics" | "view" | "traffic" | "machine" | "hold"> {
  readonly disks: () => OwnReadings["disks"];
}

/** Serves `/metrics` for Prometheus. It also responds while the server has no quorum, when it is needed most. */
export class PrometheusExporter {
  readonly stageTimes = new StageTimes(performance.now);
  readonly #server: ExportedServer;
  readonly #eventLoopLagMs = new Summary();
  readonly #page = createMetricsPage(PROMETHEUS_CONTENT_TYPE, () => this.page().text);
  readonly #closers: (() => unknown)[] = [() => this.#page.close()];

  constructor(server: ExportedServer) {
    this.#server = server;
  }

  /**
   * Opens the ports and returns their numbers. Call {@link close} in the end, even if this fails.
   * @throws {@link ServerFailure} if a port or a key store cannot be used
   */
  async open(): Promise<MetricsPorts> {
    const { config, ports } = this.#server;
    const tls = await openMetricsTls(config.metrics, ports);
    this.#closers.push(() => tls?.close());
    this.startSampling();
    const { http, https } = metricsPorts(config.metrics);
    if (https && http === https) {
      await this.#listen("metricsProvider.httpsPort", https, tls, true);
      return { http, https };
    }
    return {
      http: http === null ? null : await this.#listen("metricsProvider.httpPort", http, undefined),
      https: https === null ? null : await this.#listen("metricsProvider.httpsPort", https, tls),
    };
  }

  /** Starts the timers behind the quantiles and the lag of the event loop. {@link open} does that too. */
  startSampling(): void {
    const { config, ports, metrics } = this.#server;
    this.#closers.push(
      repeat(ports, config.metrics.summaryRotateIntervalMs, () => metrics.registry.rotate()),
      repeat(ports, SAMPLE_MS, (lateMs) => {
        this.#eventLoopLagMs.add(lateMs);
        this.stageTimes.sampleNext();
      }),
    );
  }

  /** The current metrics in the text format. */
  page(): { contentType: string; text: string } {
    return { contentType: PROMETHEUS_CONTENT_TYPE, text: prometheusText(this.#metrics()) };
  }

  async close(): Promise<void> {
    await Promise.all(this.#closers.splice(0).map((close) => close()));
  }

  async #listen(key: string, port: number, tls: TlsAcceptor | undefined, isUnified = false): Promise<number> {
    const { log } = this.#server.ports;
    const host = this.#server.config.metrics.httpHost;
    const { connectionsMax } = ADMIN_LIMITS_DEFAULT;
    const options = { name: "metrics port", host, port, connectionsMax, tls, isUnified, log };
    try {
      const bound = await openSocketPort({ ...options, accepted: this.#page.serve });
      this.#closers.push(() => bound.close());
      return bound.port;
    } catch (error) {
      const problem = `the metrics port ${port} cannot be opened on ${host}: ${(error as Error).message}`;
      const advice = `Choose another ${key} or metricsProvider.httpHost`;
      throw new ServerFailure(ExitCode.unexpected, `${problem}. ${advice}`, error);
    }
  }

  *#metrics(): Iterable<ExportedMetric> {
    const { config, ports, view, traffic, machine, hold, disks } = this.#server;
    const { registry } = this.#server.metrics;
    const isServing = view.isServing();
    const families = [...registry.families()];
    for (const family of families) {
      // Without a quorum there is no current tree, and a `znode_count` of an empty one would look like lost data.
      if (isServing || family.type !== "gauge" || family.name in SET_ASIDE_GAUGES) yield apacheMetric(family);
    }
    const safety = view.quorum()?.safety;
    yield* ownMetrics({
      safety: safety && safetyLabels(safety),
      wallMs: ports.clock.now().wallMs,
      version: MENAGERIE_VERSION,
      serverId: config.files.serverId,
      role: isServing ? view.serverState() : null,
      highSequenceCounter: isServing ? machine().database.tree.highSequenceCounter : null,
      health: isServing ? healthReadings(this.#server, families) : undefined,
      disks: disks(),
      holds: hold?.stats,
      expiryWaits: this.#server.metrics.expiryWaits,
      eventLoopLagMs: this.#eventLoopLagMs,
      fsyncMs: registry.summary("fsynctime"),
      batchTxns: registry.summary("sync_processor_batch_size"),
      stageTimesUs: this.stageTimes.series(),
    });
    yield* ports.oversizeMetrics?.exported() ?? [];
    yield errorMetric(traffic.errorTotals);
    const top = visibleTraffic(
      traffic.top(TOP_ENTRIES_MAX),
      isServing ? traffic.publicView : NO_ACCESS,
      TOP_ENTRIES_MAX,
    );
    yield* trafficMetrics(top, config.metrics.pathStats.isEnabled);
    if (config.metrics.exportsProcess) yield* processMetrics(ports.fileDescriptors());
  }
}
