import { expect, test } from "vitest";
import { ProxyCounters, proxyMetrics } from "../../../src/proxy/proxy-status.ts";

test("the histogram of moves is cumulative, and its bounds are inclusive", () => {
  const counters = new ProxyCounters();
  for (const seconds of [0.25, 0.5, 8]) counters.moved(seconds);
  const metrics = proxyMetrics({ isReady: true, connections: 0, movableSessions: 0, servers: [], counters });
  const { samples } = metrics.find(({ name }) => name === "menagerie_proxy_move_seconds")!;
  expect(samples.map(({ value }) => value)).toEqual([0, 0, 1, 2, 2, 3, 8.75, 3]);
});
