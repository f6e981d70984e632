import { expect, test } from "vitest";
import { DAY_MS, HOUR_MS } from "../../../src/monitor/health/units.ts";
import { ResourceWatch } from "../../../src/server/observability/resource-watch.ts";
import type { Expiry } from "../../../src/transport/tls/expiries.ts";

function watched() {
  const expiries: Expiry[] = [];
  const descriptors = { open: 10, max: 1000 };
  const lines: string[] = [];
  const record = (_: object, line: string) => lines.push(line);
  let nowMs = 0;
  let tick = (): void => {};
  const after = (_: number, run: () => void) => {
    tick = run;
    return () => {};
  };
  new ResourceWatch({
    config: { requests: { juteMaxBufferBytes: 1 } },
    gateway: { size: 0 },
    machine: () => ({ database: { tree: { largestChildLists: () => [], highCounters: () => [] } } }),
    metrics: { registry: { registerGauges() {}, gaugeValues: () => ({}) } },
    ports: {
      clock: { now: () => ({ wallMs: nowMs, elapsedMs: nowMs }) },
      timer: { after },
      log: { info: record, warn: record },
      fileDescriptors: () => descriptors,
      tlsEndpoints: [{ expiries: () => expiries }],
    },
  } as never).start(() => []);
  const loggedAfter = (ms: number): string => {
    nowMs += ms;
    tick();
    return lines.splice(0).join("\n");
  };
  return { expiries, descriptors, loggedAfter };
}

test("a further expiring certificate is logged within an hour, and a known one daily", () => {
  const { expiries, loggedAfter } = watched();
  const add = (name: string) => expiries.push({ kind: "client_certificate", name, endMs: 20 * DAY_MS });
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
