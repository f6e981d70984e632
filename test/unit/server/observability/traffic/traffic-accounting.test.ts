import { describe, expect, test } from "vitest";
import { VirtualClock } from "../../../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../../../sim/virtual/virtual-config.ts";
import { DASHBOARD_CLIENT_NAME } from "../../../../../src/admin/top-traffic.ts";
import type { Connection, Request } from "../../../../../src/core/pipeline/connections/connection.ts";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { Int64 } from "../../../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { CostSampler } from "../../../../../src/server/observability/traffic/cost-sampler.ts";
import {
  coarserPath,
  identityLabel,
} from "../../../../../src/server/observability/traffic/request-labels.ts";
import { TimeSlots } from "../../../../../src/server/observability/traffic/time-slots.ts";
import { TrafficMeter } from "../../../../../src/server/observability/traffic/traffic-meter.ts";
import { trafficMetrics } from "../../../../../src/server/observability/traffic/traffic-metrics.ts";
import { TABLE_ROWS_MAX, UsageTable } from "../../../../../src/server/observability/traffic/usage-table.ts";
import { CoreHarness } from "../../../../support/core/core-harness.ts";
import { requestOf } from "../../../../support/core/pipeline-parts.ts";
import { range } from "../../../../support/data/storage.ts";
import { ManualTimer } from "../../../../support/manual-timer.ts";
import { type Overrides, override } from "../../../../support/override.ts";
import { coreConnection } from "../../../../support/servers/server-parts.ts";
import { RecordedLog } from "../../../../support/servers/test-server.ts";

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

function start(entries: Record<string, string> = {}) {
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
  test("counts the first 128 requests of a second exactly, however busy the last one was", () => {
    const sampler = new CostSampler();
    for (const second of [0, 1, 2]) {
      const weights = range(1, 5000).map(() => sampler.weightOf(1, second * 1000));
      expect(weights.slice(0, 128)).toEqual(Array(128).fill(1));
    }
  });

  test("scales every measure", () => {
    const { meter } = start();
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

  test("does not miss a rare limit among many failures", () => {
    const { meter } = start();
    for (let i = 0; i < 1000; i++) meter.failed(read("/a"), client(), ErrorCode.NOAUTH, 0);
    meter.limited(client(), "rule", 0);
    expect(meter.top(5).limited).toMatchObject([{ rule: "rule", requests: 1 }]);
  });

  test("path reports estimate the whole window, and can be stopped after the first one", async () => {
    const { meter, timer, clock, log } = start({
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
    expect([log.messages("info"), timer.count]).toEqual([["top read path"], 0]);
    expect(Math.abs(Number(log.lines[0]!.fields.requests) - 2000)).toBeLessThan(200);
  });
});

test("only a missing znode is no failure of exists, and an unknown error keeps its number", () => {
  const { meter } = start();
  for (const code of [ErrorCode.NONODE, ErrorCode.NOAUTH, -999])
    meter.failed(read("/a", OpCode.exists), client(), code, 0);
  expect(meter.errorTotals).toEqual([
    ["NOAUTH", 1],
    ["-999", 1],
  ]);
});

test.each([
  ["getChildren", "/", 1],
  ["getChildren2", "/", 1],
  ["getChildren", "/a", 0],
  ["getChildren2", "/a", 0],
  ["exists", "/a", 1],
  ["getACL", "/a", 1],
  ["ping", "", 1],
  ["getData", "/", 0],
  ["setData", "/", 0],
] as const)("the dashboard's %s %s counts as %i probes", (name, path, probes) => {
  const { meter } = start();
  for (const clientName of [DASHBOARD_CLIENT_NAME, "other"])
    meter.served(read(path, OpCode[name]), client({ clientName }), 1, 1, 0);
  expect([meter.probeCount, meter.top(1).total.requests]).toEqual([probes, 2 - probes]);
});

describe("an identity", () => {
  const ann = client({ ids: login("ann") });

  test("labels a session that has logged in meanwhile", () => {
    const { meter } = start();
    for (const each of [client(), ann]) meter.served(read("/"), each, 1, 1, 0);
    expect(meter.top(5).sessions).toMatchObject([{ identity: "sasl:ann", requests: 2 }]);
  });

  test.each([
    [[], []],
    [["/open"], undefined],
    [["/open", "/open/secret"], ["/open/secret"]],
  ])("that has read %j has the private paths %j in every list", (paths, expected) => {
    const { meter } = start({ "pathStats.maxDepth": "1" });
    meter.publicView.mayRead = (path) => path === "/open";
    for (const path of ["", ...paths]) meter.served(read(path), ann, 1, 1, 0);
    meter.failed(read(""), ann, ErrorCode.NOAUTH, 0);
    meter.limited(ann, "rule", 0);
    const { clients, sessions, error_clients, limited } = meter.top(5);
    for (const [row] of [clients, sessions, error_clients, limited])
      expect(row!.private_paths).toEqual(expected);
  });

  test("has up to four names beside the address, and 256 characters", () => {
    expect(identityLabel([{ scheme: "ip", id: "192.0.2.1" }, ...login(..."abcde")])).toBe(
      "sasl:a,sasl:b,sasl:c,sasl:d",
    );
    const name = "x".repeat(251);
    expect(identityLabel(login(name))).toBe(`sasl:${name}`);
    expect(identityLabel(login(name, "b"))).toBe(`sasl:${name}...`);
  });
});

describe("slow requests", () => {
  test("are logged from the threshold on, with the identity that sent them, except for pings", () => {
    const { meter, log } = start({ slowRequestThresholdMs: "200" });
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

  test("stay limited if their times are out of order, and report each omission once", () => {
    const { meter, log } = start({ slowRequestThresholdMs: "200" });
    for (const nowMs of [...Array(10).fill(2000), 1999, 2000, 3000, 3000])
      meter.served(read("/a"), client(), 1, 1, nowMs);
    expect(log.lines.slice(10).map(({ fields }) => fields.omitted)).toEqual([2, undefined]);
  });
});

test("error gauges have a series for each code and first level, up to fifteen", () => {
  const { meter } = start();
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

test("a time slightly in the past counts towards the current slot", () => {
  const slots = new TimeSlots<number[]>(2, 10, () => []);
  for (const nowMs of [0, 10, 9, 11, 20]) slots.at(nowMs).push(nowMs);
  expect(slots.values(20)).toEqual([[10, 9, 11], [20]]);
});

test.each([undefined, coarserPath])(
  "a full table keeps its top row and frees half of its room (%#)",
  (coarser) => {
    const table = new UsageTable(coarser);
    for (const n of range(1, TABLE_ROWS_MAX))
      table.add(`/${n}/a/b`, undefined, { requests: n, bytes: n, time_ms: n });
    expect([...table.rows].length).toBeLessThanOrEqual(TABLE_ROWS_MAX / 2);
    expect([...table.rows].map(({ key }) => key)).toContain(`/${TABLE_ROWS_MAX}/a/b`);
  },
);
