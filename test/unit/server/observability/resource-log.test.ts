import { expect, test, vi } from "vitest";
import type { DataTree } from "../../../../src/core/tree/data-tree.ts";
import { runChecks } from "../../../../src/monitor/health/check.ts";
import { RESOURCE_CHECKS } from "../../../../src/monitor/health/resource-checks.ts";
import { DAY_MS, HOUR_MS } from "../../../../src/monitor/health/units.ts";
import { ResourceWatch } from "../../../../src/server/observability/resource-watch.ts";
import { ServerMetrics } from "../../../../src/server/observability/server-metrics.ts";
import type { Expiry } from "../../../../src/transport/tls/expiries.ts";
import { type Overrides, override } from "../../../support/override.ts";
import { serverParts } from "../../../support/servers/server-parts.ts";
import { newEndpoint } from "../../../support/transport/transport-parts.ts";

function watched() {
  const expiries: Expiry[] = [];
  const descriptors = { open: 10, max: 1000 };
  const gauges: Record<string, () => number | null> = {};
  const lines: string[] = [];
  const record = (_: object, line: string) => lines.push(line);
  let nowMs = 0;
  let tick = (): void => {};
  const after = (_: number, run: () => void) => {
    tick = run;
    return () => {};
  };
  new ResourceWatch({
    ...serverParts({
      metrics: {
        registry: { registerGauges: (more: object) => Object.assign(gauges, more), gaugeValues: () => ({}) },
      },
      ports: {
        clock: { now: () => ({ wallMs: nowMs, elapsedMs: nowMs }) },
        timer: { after },
        log: { info: record, warn: record },
        fileDescriptors: () => descriptors,
        tlsEndpoints: new Set([newEndpoint({ expiries: () => expiries })]),
      },
    }),
    publicPath: (path) => path,
  }).start(() => []);
  const loggedAfter = (ms: number): string => {
    nowMs += ms;
    tick();
    return lines.splice(0).join("\n");
  };
  return { expiries, descriptors, gauges, loggedAfter };
}

test("a further expiring certificate is logged within an hour, and a known one daily", () => {
  const { expiries, loggedAfter } = watched();
  const add = (name: string) =>
    expiries.push({ kind: "client_certificate", name, startMs: -345 * DAY_MS, endMs: 20 * DAY_MS });
  add("CN=first");
  expect(loggedAfter(5000)).toContain("CN=first");
  add("CN=second");
  expect(loggedAfter(5000)).toBe("");
  expect(loggedAfter(HOUR_MS)).toContain("CN=second");
  expect(loggedAfter(HOUR_MS)).toBe("");
  expect(loggedAfter(DAY_MS)).toContain("CN=first");
});

test("a shortage of file descriptors and its end are logged", () => {
  const { descriptors, loggedAfter } = watched();
  descriptors.open = 851;
  expect(loggedAfter(5000)).toContain("851 of 1000 file descriptors");
  descriptors.open = 850;
  expect(loggedAfter(5000)).toContain("descriptors-nearly-used has cleared");
});

test("each expiry gauge reports the earliest of its kind", () => {
  const { expiries, gauges } = watched();
  const kinds = ["certificate", "authority", "revocation_list", "client_certificate"] as const;
  const read = () => kinds.map((kind) => gauges[`${kind}_expiry_time`]!());
  expect(read()).toEqual([null, null, null, null]);
  for (const [at, kind] of kinds.entries())
    for (const seconds of [300, 100, 200])
      expiries.push({ kind, name: "", startMs: 0, endMs: (seconds + at) * 1000 });
  expect(read()).toEqual([100, 101, 102, 103]);
});

test.each([
  ["certificate", 28 * DAY_MS, 7 * DAY_MS],
  ["certificate", 365 * DAY_MS, 30 * DAY_MS],
  ["revocation_list", 72 * HOUR_MS, 9 * HOUR_MS],
] as const)("a %s that lasts %i ms is reported only for its last %i ms", (kind, endMs, noticeMs) => {
  const { expiries, gauges, loggedAfter } = watched();
  expiries.push({ kind, name: "CN=short", startMs: 0, endMs });
  const numbers = Object.fromEntries(
    [`${kind}_expiry_time`, `${kind}_warning_time`].map((name) => [name, gauges[name]!()!]),
  );
  const fromGauges = (time: number) => runChecks(RESOURCE_CHECKS, { numbers, time }).length;
  expect([loggedAfter(endMs - noticeMs - 1), fromGauges(endMs - noticeMs - 1)]).toEqual(["", 0]);
  expect([loggedAfter(2), fromGauges(endMs - noticeMs + 1)]).toEqual([
    expect.stringContaining("CN=short"),
    1,
  ]);
});

test("a condition that recurs is logged after an hour, and each end once", () => {
  const { descriptors, loggedAfter } = watched();
  for (let round = 0; round < 2; round++) {
    descriptors.open = 900;
    expect(loggedAfter(HOUR_MS)).toContain("900 of 1000");
    descriptors.open = 10;
    expect([loggedAfter(5000), loggedAfter(5000)]).toEqual([expect.stringContaining("cleared"), ""]);
  }
});

test.each(["certificate", "authority", "revocation_list", "client_certificate"] as const)(
  "the %s that expires first comes first, and sets the time of the warning",
  (kind) => {
    const { expiries, gauges, loggedAfter } = watched();
    for (const days of [20, 10])
      expiries.push({ kind, name: `CN=${days}`, startMs: -400 * DAY_MS, endMs: days * DAY_MS });
    expect(loggedAfter(5000)).toMatch(/CN=10.*CN=20/);
    expect(gauges[`${kind}_warning_time`]!()).toBe((-20 * DAY_MS) / 1000);
  },
);

test.each([true, false])(
  "a caller (authenticated: %s) sees no private path, and many descriptors only near their limit",
  (isAuthenticated) => {
    const tree = {
      quota: { prefixes: [] },
      largestChildLists: () => [[1, 99]],
      highCounters: () => [],
      pathOf: () => "/app/private",
    } satisfies Overrides<DataTree>;
    const count = vi.fn(() => ({ open: 2000, max: 10_000 }));
    const parts = serverParts({
      config: { requests: { juteMaxBufferBytes: 100 } },
      metrics: new ServerMetrics(),
      ports: { fileDescriptors: count },
    });
    override(parts.machine().database, { tree });
    const gateway = { size: 2000 };
    const watch = new ResourceWatch({ ...parts, gateway, publicPath: () => "/app" });
    for (const [size, counts] of [
      [2000, 1],
      [7499, 1],
      [7500, 2],
    ] as const) {
      gateway.size = size;
      expect(JSON.stringify(watch.problems(isAuthenticated))).toContain("a znode below /app");
      expect(count).toHaveBeenCalledTimes(counts);
    }
  },
);
