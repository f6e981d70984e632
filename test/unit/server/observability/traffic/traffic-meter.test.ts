import { describe, expect, it } from "vitest";
import { VirtualClock } from "../../../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../../../sim/virtual/virtual-config.ts";
import { DASHBOARD_CLIENT_NAME } from "../../../../../src/admin/top-traffic.ts";
import type { Connection, Request } from "../../../../../src/core/pipeline/connections/connection.ts";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { Int64 } from "../../../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { SetDataRequest } from "../../../../../src/protocol/records/proto.ts";
import { CostSampler } from "../../../../../src/server/observability/traffic/cost-sampler.ts";
import {
  coarserPath,
  identityLabel,
} from "../../../../../src/server/observability/traffic/request-labels.ts";
import { TimeSlots } from "../../../../../src/server/observability/traffic/time-slots.ts";
import { TrafficMeter } from "../../../../../src/server/observability/traffic/traffic-meter.ts";
import { trafficMetrics } from "../../../../../src/server/observability/traffic/traffic-metrics.ts";
import { TABLE_ROWS_MAX, UsageTable } from "../../../../../src/server/observability/traffic/usage-table.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { CoreHarness } from "../../../../support/core/core-harness.ts";
import { requestOf } from "../../../../support/core/pipeline-parts.ts";
import { range } from "../../../../support/data/storage.ts";
import { ManualTimer } from "../../../../support/manual-timer.ts";
import { type Overrides, override } from "../../../../support/override.ts";
import { coreConnection } from "../../../../support/servers/server-parts.ts";
import { RecordedLog } from "../../../../support/servers/test-server.ts";

function start(entries: Record<string, string> = {}) {
  const harness = new CoreHarness();
  const log = new RecordedLog();
  const timers: { ms: number; callback: () => void }[] = [];
  const timer = {
    soon() {},
    after(ms: number, callback: () => void) {
      timers.push({ ms, callback });
      return () => {};
    },
  };
  const config = virtualConfig({ dataDir: "/data", ...entries });
  const meter = new TrafficMeter(
    config,
    { clock: { now: () => harness.now }, timer, log },
    () => harness.machine,
  );
  harness.machine.stats.usage = meter;
  return { harness, meter, log, timers };
}

describe("the top lists", () => {
  it("name the top entry by each measure, and forget it after a minute", () => {
    const { harness, meter } = start();
    const chatty = harness.connect();
    const bulky = harness.connect(30_000, { peerAddress: "192.0.2.2" });
    zk.create(chatty, "/large", { data: new Uint8Array(10) });
    zk.setData(bulky, "/large", new Uint8Array(100_000));
    for (let i = 0; i < 50; i++) zk.exists(chatty, "/1/2/3/4/5/6/7");
    const { clients, sessions, paths, total } = meter.top(1);
    expect(total.requests).toBe(54);
    expect(clients).toMatchObject([{ address: "192.0.2.2" }, { address: "127.0.0.1", requests: 52 }]);
    expect(sessions.map(({ session }) => session)).toEqual(
      [bulky, chatty].map((each) => String(each.sessionId)),
    );
    expect(paths).toMatchObject([{ path: "/large" }, { path: "/1/2/3/4/5/6", requests: 50 }]);
    harness.drift(60_000);
    expect(meter.top(1)).toMatchObject({ clients: [], paths: [], total: { requests: 0 } });
  });

  it("fold a flood of distinct paths into their parent, in bounded memory", () => {
    const table = new UsageTable(coarserPath);
    const usage = { requests: 1, bytes: 1, time_ms: 1 };
    for (let i = 0; i < 20_000; i++) table.add(i % 2 ? `/queue/${i}` : `/jobs/${i}/a/b`, undefined, usage);
    const rows = [...table.rows].sort((a, b) => b.requests - a.requests);
    expect(rows.length).toBeLessThan(TABLE_ROWS_MAX);
    expect(rows.reduce((sum, row) => sum + row.requests, 0)).toBe(20_000);
    expect(
      rows
        .slice(0, 2)
        .map(({ key }) => key)
        .sort(),
    ).toEqual(["/jobs/*", "/queue/*"]);
  });

  it("estimate a million requests with a regular pattern from few samples", () => {
    const sampler = new CostSampler();
    const costs = [1, 1, 1, 8];
    const estimates = [0, 0, 0, 0];
    let samples = 0;
    for (let i = 0; i < 1_000_000; i++) {
      const weight = sampler.weightOf(costs[i % 4]!, i / 200);
      estimates[i % 4]! += weight;
      if (weight > 0) samples++;
    }
    expect(samples).toBeLessThan(6000);
    for (const estimate of estimates) expect(Math.abs(estimate / 250_000 - 1)).toBeLessThan(0.35);
  });

  it("give Prometheus few series, and only the first level of a path by default", () => {
    const { harness, meter } = start();
    for (let i = 0; i < 40; i++)
      zk.exists(harness.connect(30_000, { peerAddress: `192.0.2.${i}` }), `/n${i}/private`);
    const metrics = trafficMetrics(meter.top(50), false);
    expect(metrics).toHaveLength(8);
    for (const { samples } of metrics) expect(samples.length).toBeLessThanOrEqual(15);
    expect(JSON.stringify(metrics)).not.toContain("private");
    expect(JSON.stringify(trafficMetrics(meter.top(50), true))).toContain("private");
  });
});

it("logs the sender, contents and duration of a slow request, at most ten times a second", () => {
  const { harness, log } = start({ slowRequestThresholdMs: "200" });
  const client = harness.connect();
  harness.autoPersist = false;
  const write = (count: number, ms: number) => {
    const body = SetDataRequest.encode({ path: "/zookeeper", data: null, version: -1 });
    for (let i = 0; i < count; i++) client.request(OpCode.setData, body);
    harness.drift(ms);
    harness.persist();
  };
  write(1, 199);
  write(25, 250);
  write(1, 1000);
  expect(log.lines).toHaveLength(11);
  const session = String(client.sessionId);
  expect(log.lines[0]).toMatchObject({
    message: "slow request",
    fields: { session, peer: "127.0.0.1:40001", operation: "setData", path: "/zookeeper", elapsedMs: 250 },
  });
  expect(log.lines[10]!.fields.omitted).toBe(15);
});

it("reports the top paths according to the pathStats.* options", () => {
  const options = { enabled: true, sampleRate: 1, maxDepth: 2, topPathMax: 1, initialDelay: 1, delay: 2 };
  const all = Object.entries({ ...options, slotCapacity: 2, slotDuration: 5 });
  const { harness, meter, log, timers } = start(
    Object.fromEntries(all.map(([key, value]) => [`pathStats.${key}`, String(value)])),
  );
  meter.startReports();
  const client = harness.connect();
  for (let i = 0; i < 9; i++) zk.exists(client, "/too-old");
  harness.drift(10_000);
  for (const path of ["/a/b/1", "/a/b/2", "/c"]) zk.exists(client, path);
  zk.create(client, "/w");
  timers[0]!.callback();
  expect(log.lines).toMatchObject([
    { message: "top read path", fields: { path: "/a/b", requests: 2 } },
    { message: "top write path", fields: { path: "/w", requests: 1 } },
  ]);
  expect(timers.map(({ ms }) => ms)).toEqual([60_000, 120_000]);
});

const login = (...names: string[]) => names.map((id) => ({ scheme: "sasl", id }));
const client = (fields: Overrides<Connection> = {}) =>
  coreConnection({
    peerAddress: "192.0.2.1",
    peerPort: 7,
    sessionId: new Int64(0, 1),
    ids: [],
    ...fields,
  });

function read(path: string, type: number = OpCode.getData, fields: Overrides<Request> = {}): Request {
  const writer = new JuteWriter();

  writer.writeString(path);
  return override(requestOf({ op: type, body: writer.bytes() }), fields);
}

function loneMeter(entries: Record<string, string> = {}) {
  const { machine } = new CoreHarness();
  const ports = {
    clock: new VirtualClock({ elapsedMs: 0 }),
    timer: new ManualTimer(),
    log: new RecordedLog(),
  };
  return {
    ...ports,
    meter: new TrafficMeter(virtualConfig({ dataDir: "/data", ...entries }), ports, () => machine),
  };
}

describe("sampling", () => {
  it("counts the first 128 requests of a second exactly, however busy the last one was", () => {
    const sampler = new CostSampler();
    for (const second of [0, 1, 2]) {
      const weights = range(1, 5000).map(() => sampler.weightOf(1, second * 1000));
      expect(weights.slice(0, 128)).toEqual(Array(128).fill(1));
    }
  });

  it("scales every measure", () => {
    const { meter } = loneMeter();
    const request = read("/a");
    for (let i = 0; i < 2000; i++) {
      meter.served(request, client(), 10, 2, 0);
      meter.failed(request, client(), ErrorCode.NOAUTH, 0);
      meter.limited(client(), "rule", 0);
    }
    const { total, limited, error_clients, error_paths, errors } = meter.top(5);
    const counts = [total, limited[0]!, error_clients[0]!, error_paths[0]!].map((row) => row.requests);
    for (const count of [...counts, total.bytes / 10, total.time_ms * 500])
      expect(Math.abs(count - 2000)).toBeLessThan(400);
    expect(errors).toMatchObject([{ code: "NOAUTH", requests: 2000 }]);
  });

  it("does not miss a rare limit among many failures", () => {
    const { meter } = loneMeter();
    for (let i = 0; i < 1000; i++) meter.failed(read("/a"), client(), ErrorCode.NOAUTH, 0);
    meter.limited(client(), "rule", 0);
    expect(meter.top(5).limited).toMatchObject([{ rule: "rule", requests: 1 }]);
  });

  it("path reports estimate the whole window, and can be stopped after the first one", async () => {
    const { meter, timer, clock, log } = loneMeter({
      "pathStats.enabled": "true",
      "pathStats.sampleRate": "0.5",
      "pathStats.slotDuration": "1",
      slowRequestThresholdMs: "0",
    });
    const stop = meter.startReports();
    for (const nowMs of range(1, 2000)) meter.served(read("/a"), client(), 1, 1, nowMs);
    await clock.advance(2000);
    await timer.fire();
    stop();
    expect(log.messages("info")).toEqual(["top read path"]);
    expect(timer.count).toBe(0);
    expect(Math.abs(Number(log.lines[0]!.fields.requests) - 2000)).toBeLessThan(200);
  });
});

it("only a missing znode is no failure of exists, and an unknown error keeps its number", () => {
  const { meter } = loneMeter();
  for (const code of [ErrorCode.NONODE, ErrorCode.NOAUTH, -999])
    meter.failed(read("/a", OpCode.exists), client(), code, 0);
  expect(meter.errorTotals).toEqual([
    ["NOAUTH", 1],
    ["-999", 1],
  ]);
});

it.each([
  ["getChildren", "/", 1],
  ["getChildren2", "/", 1],
  ["getChildren", "/a", 0],
  ["getChildren2", "/a", 0],
  ["exists", "/a", 1],
  ["getACL", "/a", 1],
  ["ping", "", 1],
  ["getData", "/", 0],
  ["getData", "/zookeeper/config/rules/report", 1],
  ["setData", "/", 0],
] as const)("the dashboard's %s %s counts as %i probes", (name, path, probes) => {
  const { meter } = loneMeter();
  for (const clientName of [DASHBOARD_CLIENT_NAME, "other"])
    meter.served(read(path, OpCode[name]), client({ clientName }), 1, 1, 0);
  expect(meter.probeCount).toEqual(probes);
  expect(meter.top(1).total.requests).toEqual(2 - probes);
});

it.each([
  [DASHBOARD_CLIENT_NAME, []],
  ["other", ["/app"]],
])("a scan by %s counts as a request, and for the paths %j", (clientName, paths) => {
  const { meter } = loneMeter();
  meter.served(read("/app/./scan/0,0,0", OpCode.getData), client({ clientName }), 1, 1, 0);
  const top = meter.top(1);
  expect([top.total.requests, top.paths.map(({ path }) => path)]).toEqual([1, paths]);
});

it("a client's query for the server's operations counts as a request, but for no path", () => {
  const { meter } = loneMeter();
  meter.served(read("/zookeeper/./operations/1048576", OpCode.getData), client({}), 1, 1, 0);
  const top = meter.top(1);
  expect([top.total.requests, top.paths]).toEqual([1, []]);
});

it("counts a failure of the dashboard, unless it is its request for the rules", () => {
  const { meter } = loneMeter();
  for (const path of ["/zookeeper/config/rules/report", "/secret"])
    meter.failed(
      read(path, OpCode.getData),
      client({ clientName: DASHBOARD_CLIENT_NAME }),
      ErrorCode.NOAUTH,
      0,
    );
  expect(meter.top(5).error_paths).toMatchObject([{ path: "/secret" }]);
});

describe("an identity", () => {
  const ann = client({ ids: login("ann") });

  it("labels a session that has logged in meanwhile", () => {
    const { meter } = loneMeter();
    for (const each of [client(), ann]) meter.served(read("/"), each, 1, 1, 0);
    expect(meter.top(5).sessions).toMatchObject([{ identity: "sasl:ann", requests: 2 }]);
  });

  it.each([
    [[], []],
    [["/open"], undefined],
    [["/open", "/open/secret"], ["/open/secret"]],
  ])("that has read %j has the private paths %j in every list", (paths, expected) => {
    const { meter } = loneMeter({ "pathStats.maxDepth": "1" });
    meter.publicView.mayRead = (path) => path === "/open";
    for (const path of ["", ...paths]) meter.served(read(path), ann, 1, 1, 0);
    meter.failed(read(""), ann, ErrorCode.NOAUTH, 0);
    meter.limited(ann, "rule", 0);
    const { clients, sessions, error_clients, limited } = meter.top(5);
    for (const [row] of [clients, sessions, error_clients, limited])
      expect(row!.private_paths).toEqual(expected);
  });

  it("has up to four names beside the address, and 256 characters", () => {
    expect(identityLabel([{ scheme: "ip", id: "192.0.2.1" }, ...login(..."abcde")])).toBe(
      "sasl:a,sasl:b,sasl:c,sasl:d",
    );
    const name = "x".repeat(251);
    expect(identityLabel(login(name))).toBe(`sasl:${name}`);
    expect(identityLabel(login(name, "b"))).toBe(`sasl:${name}...`);
  });
});

describe("slow requests", () => {
  it("are logged from the threshold on, with the identity that sent them, except for pings", () => {
    const { meter, log } = loneMeter({ slowRequestThresholdMs: "200" });
    for (const type of [OpCode.ping, OpCode.getData])
      for (const nowMs of [199, 200])
        meter.served(
          read("/a", type, { ids: login("ann") }),
          client({ ids: login("ann", "later") }),
          9,
          50,
          nowMs,
        );
    expect(log.lines).toMatchObject([
      { fields: { identity: "sasl:ann", elapsedMs: 200, bytes: 9, workMs: 0.05 } },
    ]);
  });

  it("stay limited if their times are out of order, and report each omission once", () => {
    const { meter, log } = loneMeter({ slowRequestThresholdMs: "200" });
    for (const nowMs of [...Array(10).fill(2000), 1999, 2000, 3000, 3000])
      meter.served(read("/a"), client(), 1, 1, nowMs);
    expect(log.lines.slice(10).map(({ fields }) => fields.omitted)).toEqual([2, undefined]);
  });
});

it("error gauges have a series for each code and first level, up to fifteen", () => {
  const { meter } = loneMeter();
  const series = () =>
    trafficMetrics({ ...meter.top(50), window_ms: 4000 }, false).find(
      ({ name }) => name === "menagerie_top_path_errors_per_second",
    )!.samples;
  for (const path of ["/a/1", "/a/2"]) meter.failed(read(path), client(), ErrorCode.NOAUTH, 0);
  meter.failed(read("/a/1"), client(), ErrorCode.NONODE, 0);
  expect(series()).toEqual([
    { labels: { path: "/a", code: "NOAUTH" }, value: 0.5 },
    { labels: { path: "/a", code: "NONODE" }, value: 0.25 },
  ]);
  for (const n of range(1, 20)) meter.failed(read(`/${n}`), client(), ErrorCode.NONODE, 0);
  expect(series()).toHaveLength(15);
});

it("a time slightly in the past counts towards the current slot", () => {
  const slots = new TimeSlots<number[]>(2, 10, () => []);
  for (const nowMs of [0, 10, 9, 11, 20]) slots.at(nowMs).push(nowMs);
  expect(slots.values(20)).toEqual([[10, 9, 11], [20]]);
});

it.each([undefined, coarserPath])(
  "a full table keeps its top row and frees half of its room (%#)",
  (coarser) => {
    const table = new UsageTable(coarser);
    for (const n of range(1, TABLE_ROWS_MAX))
      table.add(`/${n}/a/b`, undefined, { requests: n, bytes: n, time_ms: n });
    expect([...table.rows].length).toBeLessThanOrEqual(TABLE_ROWS_MAX / 2);
    expect([...table.rows].map(({ key }) => key)).toContain(`/${TABLE_ROWS_MAX}/a/b`);
  },
);
