import { afterEach, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../../sim/virtual/virtual-config.ts";
import { healthReadings } from "../../../../src/server/observability/health-readings.ts";
import { Observability } from "../../../../src/server/observability/observability.ts";
import { PrometheusExporter } from "../../../../src/server/observability/prometheus-exporter.ts";
import { ServerMetrics } from "../../../../src/server/observability/server-metrics.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { EXPORTER } from "../../../support/clients/scrape.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { override } from "../../../support/override.ts";
import { TestCa } from "../../../support/security/test-ca.ts";
import { serverParts } from "../../../support/servers/server-parts.ts";

afterEach(() => void vi.restoreAllMocks());

function exported(entries = {}) {
  const [clock, disk, metrics, { machine }] = [
    new VirtualClock(),
    newDisk(),
    new ServerMetrics(),
    new CoreHarness(),
  ];
  const base = virtualConfig({
    dataDir: "/data",
    clientPort: "0",
    tickTime: "100",
    initLimit: "10",
    "metricsProvider.exportJvmInfo": "false",
    ...entries,
  });
  const ports = {
    disk,
    clock: { now: () => ({ ...clock.now(), wallMs: Date.now() }) },
    timer: clock,
    log: SILENT_LOG,
  };
  const parts = serverParts({
    config: base,
    ports,
    metrics,
    machine: () => machine,
    view: { isServing: () => false },
  });
  vi.spyOn(parts.traffic, "publicView", "get").mockImplementation(() => {
    throw new Error("without a quorum there are no ACLs to check");
  });
  return {
    clock,
    disk,
    metrics,
    server: { ...parts, disks: () => [] },
  };
}

test("without a quorum, doubtful txns are exported, but nothing about the tree", async () => {
  const { metrics, server } = exported();
  metrics.registry.registerGauges({ set_aside_doubtful: () => 2, znode_count: () => 5 });
  const { text } = new PrometheusExporter(server).page();
  expect(text).toMatch(/^set_aside_doubtful 2/m);
  expect(text).not.toContain("znode_count");
});

test("a first scrape that overlaps the stop leaves no timer", async () => {
  const { clock, server } = exported();
  vi.spyOn(PrometheusExporter.prototype, "page").mockReturnValue({ contentType: "", text: "" });
  const observability = new Observability(server);
  await Promise.all([observability.page(), observability.close()]);
  expect(clock.nextDeadlineMs).toBe(Infinity);
});

test("requests are sampled, quantiles rotated and certificates reloaded until the close", async () => {
  const { clock, disk, metrics, server } = exported({
    ...EXPORTER,
    "metricsProvider.httpsPort": "0",
    "metricsProvider.ssl.keyStore.location": "/tls/key.pem",
    "metricsProvider.ssl.need.client.auth": "false",
    "metricsProvider.ssl.want.client.auth": "true",
  });
  disk.put("/tls/key.pem", Buffer.from(new TestCa().issue("server")));
  const exporter = new PrometheusExporter(server);
  await exporter.open();
  const spies = [
    vi.spyOn(exporter.stageTimes, "sampleNext"),
    vi.spyOn(metrics.registry, "rotate"),
    vi.spyOn(disk, "readFile"),
  ];
  await clock.advance(server.config.metrics.summaryRotateIntervalMs);
  await exporter.close();
  for (const spy of spies) expect(spy).toHaveBeenCalled();
  expect(clock.nextDeadlineMs).toBe(Infinity);
});

test.each([null, "/oracle"])(
  "the conditions consider the slowest sync, several addresses and the oracle %s",
  (oraclePath) => {
    const { metrics, server } = exported();
    for (const ms of [1, 900, 1]) metrics.registry.summary("follower_sync_time").add(ms);
    const config = {
      ...server.config,
      ensemble: { ...server.config.ensemble, initLimitTicks: 10, oraclePath },
    };
    const view = override(server.view, {
      clientLimits: () => [],
      quorum: () => ({ membership: ["server.1=a:1:2|b:1:2", "server.2=c:1:2"] }),
    });
    const { findings } = healthReadings({ ...server, config, view }, [...metrics.registry.families()]);
    expect(findings.some(({ condition }) => condition === "two-voters")).toBe(oraclePath === null);
    expect(findings.map(({ advice }) => advice).join()).toContain("Raise initLimit on all members");
  },
);
