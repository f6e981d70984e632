import { describe, expect, test } from "vitest";
import { AuditTrail } from "../../../../../src/core/pipeline/accounting/audit-trail.ts";
import { ConnectionStats } from "../../../../../src/core/pipeline/accounting/connection-stats.ts";
import { NamespaceSummaries, ServerStats } from "../../../../../src/core/pipeline/accounting/server-stats.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { ZXID_ZERO } from "../../../../../src/protocol/zxid.ts";
import { CoreHarness } from "../../../../support/core/core-harness.ts";
import { newContext, requestOf } from "../../../../support/core/pipeline-parts.ts";
import { submit } from "../../../../support/core/random-writes.ts";
import { serverOptions } from "../../../../support/core/server-options.ts";
import * as wire from "../../../../support/wire/requests.ts";

const sumsOf = (summaries: NamespaceSummaries) =>
  Object.fromEntries(Array.from(summaries.entries(), ([name, { sum }]) => [name, sum]));

test.each([
  [wire.exists("/a"), 0],
  [wire.getData("/a"), 1],
  [wire.getChildren("/a"), 3],
  [wire.getChildren2("/a"), 3],
])("$label counts its path, its payload and a Stat", (request, payload) => {
  const harness = new CoreHarness();
  submit(harness.connect(), wire.create("/a"), wire.create("/a/bcd"), request);
  const { readPerNamespace, readLatency } = harness.machine.stats;
  expect([sumsOf(readPerNamespace), readLatency.count]).toEqual([{ a: 2 + payload + 68 }, 1]);
});

test("reaped znodes count as writes, and a failed multi does not", () => {
  const harness = new CoreHarness({ server: { hasExtendedTypes: true } });
  submit(
    harness.connect(),
    wire.create("/c", { op: 19, flags: 4 }),
    wire.create("/c/x"),
    wire.remove("/c/x"),
    wire.create("/t", { op: 21, flags: 5, ttl: 5n }),
    wire.multi(wire.create("/f"), wire.check("/missing")),
  );
  harness.advance(130_000);
  const { writePerNamespace, counters } = harness.machine.stats;
  expect(sumsOf(writePerNamespace)).toEqual({ c: 3 + 5 + 4 + 2, t: 3 + 2 });
  expect(counters).toMatchObject({ ttl_node_created_count: 1, ttl_node_deleted_count: 1 });
});

test("beyond 1,000 namespaces, known ones keep their summaries and new ones share one", () => {
  const summaries = new NamespaceSummaries(0);
  for (const name of [...Array(1003).keys(), 7]) summaries.add(`/${name}`, 0);
  expect(sumsOf(summaries)).toMatchObject({ 7: 4, 999: 4, "<others>": 15 });
});

test("nothing from before a reset remains in the statistics", () => {
  const own = new ConnectionStats();
  own.countReply(5, ZXID_ZERO, OpCode.getData, 0, 100);
  own.reset();
  own.countReply(0, ZXID_ZERO, OpCode.getData, 200, 204);
  own.countReply(-2, ZXID_ZERO, OpCode.ping, 300, 302);
  expect([own.lastCxid, own.minLatencyMs, own.avgLatencyMs, own.maxLatencyMs]).toEqual([0, 2, 3, 4]);
  const all = Object.assign(new ServerStats(), { authFailedCount: 1, packetsSent: 1, packetsReceived: 1 });
  all.countResponse(20);
  all.latency.add(5);
  all.reset();
  expect(all).toMatchObject({ authFailedCount: 0, packetsSent: 0, packetsReceived: 0 });
  expect([all.latency.count, all.lastResponseBytes, all.minResponseBytes, all.maxResponseBytes]).toEqual([
    0, -1, -1, -1,
  ]);
});

describe("the audit trail", () => {
  test("has only successful writes if it merely records clients", () => {
    const harness = new CoreHarness({ server: { recordsClients: true } });
    submit(harness.connect(), wire.setData("/"), wire.remove("/x"), wire.multi(wire.remove("/x")));
    expect(harness.eventsOf("audit")).toMatchObject([{ operation: "setData" }]);
  });

  test("has the identities with which a write arrived, and its encryption", () => {
    const harness = new CoreHarness({ server: { auditEnabled: true } });
    const client = harness.connect(30_000, { isSecure: true });
    harness.autoPersist = false;
    submit(client, wire.setData("/"), wire.auth("digest", "bob:x"));
    harness.persist();
    expect(harness.eventsOf("audit")).toMatchObject([{ user: "127.0.0.1", isEncrypted: true }]);
  });

  test("names the type of a znode above the default size limit", () => {
    const harness = new CoreHarness({ server: { auditEnabled: true, fieldBytesMax: 6e6 } });
    submit(harness.connect(), wire.create("/e", { flags: 1, data: Buffer.alloc(3e6) }));
    expect(harness.eventsOf("audit")).toMatchObject([{ znodeType: "ephemeral" }]);
  });

  test("names the types of znodes as Apache does, and omits the server's own writes", () => {
    const harness = new CoreHarness({ server: { auditEnabled: true, hasExtendedTypes: true } });
    submit(
      harness.connect(),
      wire.create("/c", { op: 19 }),
      wire.multi(wire.create("/t", { op: 21, flags: 5 }), wire.create("/p")),
    );
    harness.advance(130_000);
    expect(harness.eventsOf("audit").map(({ znodeType }) => znodeType)).toEqual([
      "container",
      undefined,
      "persistent",
    ]);
  });

  test("omits a write without a session", () => {
    const { accessControl, outbox } = newContext();
    const type = OpCode.delete;
    new AuditTrail(serverOptions({ auditEnabled: true }), accessControl, outbox).applied(
      requestOf(wire.remove("/a")),
      { type, path: "/a" },
      { type, err: 0, path: "/a", stat: null, parts: null },
    );
    expect(outbox.take().events).toEqual([]);
  });
});
