import { expect, test } from "vitest";
import { createPrng } from "../../../../../src/base/prng.ts";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { quotaGauges, quotaUsages } from "../../../../../src/server/observability/quota-gauges.ts";
import { ProblemMeter } from "../../../../../src/server/observability/traffic/problem-meter.ts";
import { TimeSlots } from "../../../../../src/server/observability/traffic/time-slots.ts";
import { trafficView } from "../../../../../src/server/observability/traffic/traffic-view.ts";
import { combinations } from "../../../../support/combinations.ts";
import { bytes, zk } from "../../../../support/core/core-client.ts";
import { CoreHarness } from "../../../../support/core/core-harness.ts";
import { requestOf } from "../../../../support/core/pipeline-parts.ts";
import { coreConnection } from "../../../../support/servers/server-parts.ts";

test("a window has exactly the events of its slots, whatever the gaps between them", () => {
  const [rng, slots] = [createPrng(1), new TimeSlots<number[]>(3, 10, () => [])];
  const events: number[] = [];
  for (let nowMs = 0; nowMs < 2000; nowMs += rng.below(rng.below(4) === 0 ? 50 : 8)) {
    expect(slots.values(nowMs).flat()).toEqual(
      events.filter((atMs) => Math.floor(nowMs / 10) - Math.floor(atMs / 10) < 3),
    );
    slots.at(nowMs).push(nowMs);
    events.push(nowMs);
  }
});

test("problems are counted for each cause, address and identity, and their totals outlast the window", () => {
  const meter = new ProblemMeter(2, 1000, 3);
  for (const [nowMs, code, peerAddress, id] of combinations(
    [0, 5000, 5001],
    [ErrorCode.NOAUTH, ErrorCode.NONODE],
    ["a", "b"],
    ["x", "y"],
  )) {
    const connection = coreConnection({ peerAddress, ids: [{ scheme: "sasl", id }] });
    meter.failed(requestOf({ op: OpCode.ping, body: Buffer.alloc(0) }), connection, code, nowMs);
    meter.limited(connection, `rule ${code}`, nowMs);
  }
  const { errors, error_clients, limited } = meter.rows(5001);
  expect(errors.map(({ requests }) => requests)).toEqual([8, 8]);
  for (const rows of [error_clients, limited])
    expect(rows.map(({ requests }) => requests)).toEqual(Array(8).fill(2));
  expect(meter.totals).toEqual([
    ["NOAUTH", 12],
    ["NONODE", 12],
  ]);
});

test.each(["/", "/a", "/a/b"])(
  "an unreadable %s hides the paths below it, and a user who has accessed any of them",
  (locked) => {
    const harness = new CoreHarness();
    const client = harness.connect();
    for (const path of ["/a", "/a/b", "/a/b/c", "/open"]) zk.create(client, path);
    zk.setAcl(client, locked, [{ perms: 2, id: { scheme: "world", id: "anyone" } }]);
    const view = trafficView(() => harness.machine, []);
    expect(view.visiblePath("/a/b/c", false)).toBe(locked);
    const shown = [["/open"], ["/open", "/a/b/c"], []].map((paths) =>
      view.showsIdentity({ address: "192.0.2.1", identity: "sasl:ada", private_paths: paths }),
    );
    expect(shown).toEqual([locked !== "/", false, false]);
  },
);

test("the quotas of a namespace are summed without their unset limits, and listed one by one", () => {
  const harness = new CoreHarness();
  const client = harness.connect();
  zk.create(client, "/zookeeper/quota/app");
  for (const [name, limits] of Object.entries({ a: "count=5,bytes=-1", b: "count=7,bytes=100" })) {
    zk.create(client, `/zookeeper/quota/app/${name}`);
    zk.create(client, `/zookeeper/quota/app/${name}/zookeeper_limits`, { data: bytes(limits) });
    zk.create(client, `/zookeeper/quota/app/${name}/zookeeper_stats`, { data: bytes("count=0,bytes=0") });
  }
  const { tree } = harness.machine.database;
  const gauges = quotaGauges(() => tree);
  expect([...gauges.quota_count_limit_per_namespace()]).toEqual([["app", 12]]);
  expect([...gauges.quota_bytes_limit_per_namespace()]).toEqual([["app", 100]]);
  expect(quotaUsages(tree).map(({ limit }) => limit)).toEqual([5, 7, 100]);
});

test("a hard limit of 0 is shown, but has no percentage", () => {
  const harness = new CoreHarness();
  const client = harness.connect();
  zk.create(client, "/zookeeper/quota/app");
  zk.create(client, "/zookeeper/quota/app/zookeeper_limits", {
    data: bytes("count=5,bytes=5=;byteHardLimit=0;countHardLimit=0"),
  });
  zk.create(client, "/zookeeper/quota/app/zookeeper_stats", { data: bytes("count=0,bytes=0") });
  const { tree } = harness.machine.database;
  for (const gauge of Object.values(quotaGauges(() => tree))) expect([...gauge()]).toEqual([["app", 0]]);
  expect(quotaUsages(tree)).toEqual([]);
});
