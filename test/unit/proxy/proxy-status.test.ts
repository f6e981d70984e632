import { expect, test } from "vitest";
import { ProxyCounters, proxyMetrics, srvrText } from "../../../src/proxy/proxy-status.ts";
import { PooledServer } from "../../../src/proxy/server-pool.ts";

test("the histogram of moves is cumulative, and its bounds are inclusive", () => {
  const counters = new ProxyCounters();
  for (const seconds of [0.25, 0.5, 8]) counters.moved(seconds);
  const metrics = proxyMetrics({ isReady: true, connections: 0, movableSessions: 0, servers: [], counters });
  const { samples } = metrics.find(({ name }) => name === "menagerie_proxy_move_seconds")!;
  expect(samples.map(({ value }) => value)).toEqual([0, 0, 1, 2, 2, 3, 8.75, 3]);
});

test.each([
  [{}, 0, "has not been checked yet; sessions: 0"],
  [
    { health: "serving", failure: "broke", isMember: false },
    1,
    "is serving; sessions: 0; fallback; last failure: broke",
  ],
  [{ health: "readOnly", problem: "is read-only", failure: "broke" }, 0, "is read-only; sessions: 0"],
])("a server with %j has the gauge %i and its own line", (state, value, line) => {
  const servers = [Object.assign(new PooledServer({ host: "a", port: 1 }, 0), state)];
  const counters = Object.assign(new ProxyCounters(), {
    requests: 3,
    replies: 4,
    moves: 5,
    failedMoves: 6,
    rejectedConnections: 7,
  });
  const status = { isReady: false, connections: 9, movableSessions: 2, servers, counters };
  expect(srvrText(status).split("\n").slice(1)).toEqual([
    "Received: 3",
    "Sent: 4",
    "Connections: 9",
    "Mode: proxy",
    "Movable sessions: 2",
    "Moves: 5",
    "Failed moves: 6",
    `Server a:1: ${line}`,
    "",
  ]);
  expect(
    Object.fromEntries(
      proxyMetrics(status).map(({ name, samples }) => [
        name.replace("menagerie_proxy_", ""),
        samples[0]!.value,
      ]),
    ),
  ).toMatchObject({
    ready: 0,
    connections: 9,
    movable_sessions: 2,
    server_up: value,
    requests_total: 3,
    replies_total: 4,
    rejected_connections_total: 7,
    failed_moves_total: 6,
  });
});
