import { expect, test } from "vitest";
import { inferredEvents, type StatusReading, sampleBetween } from "../../../src/monitor/observations.ts";
import { type RoleChange, roleSpans } from "../../../src/monitor/role-spans.ts";
import type { MemberStatus } from "../../../src/monitor/types.ts";

const reading = (time: number, fields: Partial<MemberStatus> = {}): StatusReading => ({
  time,
  status: { name: "zk1", address: "", role: "follower", epoch: 1, numbers: {}, ...fields },
});
const textsOf = (before: StatusReading, now: StatusReading) =>
  [...inferredEvents(before, now)].map(({ kind, level, text }) => `${level} ${kind}: ${text}`);

test.each<[MemberStatus["role"], Partial<MemberStatus>, string[]]>([
  ["follower", { role: "leader" }, ["warn election: Elected leader of epoch 1."]],
  ["leader", { role: "leader", epoch: 2 }, ["warn election: Elected leader of epoch 2."]],
  ["leader", { role: "leader" }, []],
  ["looking", { role: "leader", version: "menagerie" }, ["warn election: Elected leader."]],
  ["leader", { role: "leader", epoch: 2, version: "menagerie" }, []],
  ["leader", { role: "looking" }, ["warn election: Looking for a leader, and not serving clients."]],
  ["looking", { role: "looking" }, []],
  ["looking", { role: "observer" }, ["info role: Now serves as observer."]],
  ["follower", { epoch: 2 }, []],
  ["leader", { role: "unknown" }, []],
  ["leader", { role: "unreachable" }, []],
])("the events from %s to %j", (role, now, texts) => {
  expect(textsOf(reading(0, { role }), reading(1000, now))).toEqual(texts);
});

test.each<[number, Record<string, number>, string[]]>([
  [1000, { cnt_snapshottime: 1, sum_snapshottime: 30 }, ["info snapshot: Wrote a snapshot in 30 ms."]],
  [1000, { cnt_snapshottime: -1, sum_jvm_pause_time_ms: 999, connection_request_count: 39 }, []],
  [
    1000,
    { sum_jvm_pause_time_ms: 1000, connection_request_count: 40 },
    ["warn pause: Paused for 1000 ms.", "warn reconnect_storm: 40 clients connected within 1 s."],
  ],
  [4100, { connection_request_count: 99 }, []],
])("the events after %d ms in which counters grew by %j", (ms, growth, texts) => {
  const numbers = (factor: number) =>
    Object.fromEntries(Object.entries(growth).map(([name, by]) => [name, 5000 + factor * by]));
  const now = reading(ms, { numbers: numbers(1) });
  expect(textsOf(reading(0, { numbers: numbers(0) }), now)).toEqual(texts);
  expect(textsOf(reading(0), now)).toEqual([]);
});

test("a sample distinguishes zero from values that are unknown or were reset", () => {
  const before = reading(1000, {
    numbers: {
      cnt_readlatency: 10,
      cnt_updatelatency: 20,
      sum_fsynctime: 30,
      cnt_fsynctime: 4,
      sum_jvm_pause_time_ms: 50,
    },
  });
  const now = reading(3500, {
    numbers: {
      cnt_readlatency: 60,
      cnt_updatelatency: 20,
      sum_fsynctime: 60,
      cnt_fsynctime: 6,
      sum_jvm_pause_time_ms: 90,
      cnt_jvm_pause_time_ms: 2,
      p50_readlatency: 0,
      p95_readlatency: 1,
      p99_readlatency: 2,
      p50_updatelatency: 3,
      p95_updatelatency: 4,
      p99_updatelatency: 5,
      p99_propagation_latency: 6,
      num_alive_connections: 7,
      outstanding_requests: 8,
      znode_count: 10,
      approximate_data_size: 11,
      watch_count: 12,
    },
  });
  expect(sampleBetween(before, now)).toEqual({
    time: 3500,
    reads_per_s: 20,
    writes_per_s: 0,
    read_p50_ms: 0,
    read_p95_ms: 1,
    read_p99_ms: 2,
    write_p50_ms: 3,
    write_p95_ms: 4,
    write_p99_ms: 5,
    fsync_avg_ms: 15,
    lag_p99_ms: 6,
    pause_max_ms: 40,
    connections: 7,
    outstanding_requests: 8,
    znodes: 9,
    data_bytes: 11,
    watches: 12,
  });
  const reset = reading(2000, {
    numbers: { ...before.status.numbers, cnt_readlatency: 1, cnt_jvm_pause_time_ms: 0 },
  });
  expect(sampleBetween(before, reset)).toMatchObject({
    reads_per_s: null,
    fsync_avg_ms: null,
    pause_max_ms: null,
    znodes: null,
    watches: null,
  });
});

test("observed roles become spans that have gaps where nothing is known, and never end before they start", () => {
  const changes = Object.freeze<RoleChange[]>([
    { time: 9, role: "unreachable" },
    { time: 1, role: "leader" },
    { time: 2, role: "leader" },
    { time: 3, role: "unknown" },
    { time: 4, role: "leader" },
  ]);
  const spans = roleSpans(reading(0, { reportedRole: "follower" }).status, changes, 8);
  expect(spans.map(({ role, from, to }) => `${role} ${from}-${to}`)).toEqual([
    "leader 1-3",
    "leader 4-9",
    "follower 9-9",
  ]);
});
