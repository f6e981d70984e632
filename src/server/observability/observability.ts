import { registeredTracer } from "../../base/open-telemetry.ts";
import type { MetricsPorts } from "../../config/metrics-ports.ts";
import type { RequestObserver } from "../../core/pipeline/accounting/request-observer.ts";
import type { ExportedServer, PrometheusExporter } from "./prometheus-exporter.ts";
import { RequestTracing } from "./request-tracing.ts";

/** The tracing of one server and, if it is configured, its Prometheus exporter. */
export class Observability {
  /** The bound ports of the exporter. */
  ports: MetricsPorts = { http: null, https: null };
  #exporter: PrometheusExporter | undefined;
  readonly #server: ExportedServer;
  #isClosed = false;

  constructor(server: ExportedServer) {
    this.#server = server;
  }

  /** Starts the exporter, and returns the observer to which the core should report requests. */
  async open(): Promise<RequestObserver> {
    const { metrics, files } = this.#server.config;
    if (metrics.provider === "prometheus") {
      const { PrometheusExporter } = await import("./prometheus-exporter.ts");
      this.#exporter = new PrometheusExporter(this.#server);
      this.ports = await this.#exporter.open();
    }
    return new RequestTracing(files.serverId, registeredTracer(), this.#exporter?.stageTimes);
  }

  /** The metrics for the admin port. Without a configured exporter, sampling begins at the first call. */
  async page(): Promise<{ contentType: string; text: string }> {
    const { PrometheusExporter } = await import("./prometheus-exporter.ts");
    if (this.#exporter === undefined) {
      this.#exporter = new PrometheusExporter(this.#server);
      if (!this.#isClosed) this.#exporter.startSampling();
    }
    return this.#exporter.page();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#exporter?.close();
  }
}
