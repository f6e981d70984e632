import { expect, it, test } from "vitest";
import { fixedBudget } from "../../../../src/core/memory/memory-budget.ts";
import { TREE_FULL } from "../../../../src/core/memory/txn-growth.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { submit } from "../../../support/core/random-writes.ts";
import { becomeAdministrator, storeRule } from "../../../support/core/rule-fixture.ts";
import { repliedXids } from "../../../support/core/scripted-follower.ts";
import { newDatabase } from "../../../support/data/tree.ts";
import { create } from "../../../support/wire/requests.ts";

test("a rejection by a rule does not pass to another client's next request", () => {
  const server = new CoreHarness();
  storeRule(becomeAdministrator(server.connect()), "address 192.0.2.1 block");
  const clients = [server.connect(30_000, { peerAddress: "192.0.2.1" }), server.connect()];
  expect(clients.map((client) => zk.exists(client, "/"))).toEqual([ErrorCode.NOAUTH, ErrorCode.OK]);
});

test("an exceeded quota is reported for its own write only", () => {
  const server = new CoreHarness({ server: { enforcesQuota: true } });
  const client = server.connect();
  const quota = "/zookeeper/quota/a";
  for (const path of ["/a", quota, `${quota}/zookeeper_stats`]) zk.created(client, path);
  zk.created(client, `${quota}/zookeeper_limits`, {
    data: Buffer.from("count=-1,bytes=-1=;countHardLimit=1"),
  });
  submit(client, create("/a/b"), create("/c"));
  expect(server.eventsOf("quotaExceeded").map(({ path }) => path)).toEqual(["/a/b"]);
});

test("overlapping ticket checks reply to their own connections and xids", () => {
  const server = new CoreHarness({ sasl: { begin: () => "ticket", aclNameOf: (user) => user } });
  const clients = [server.connect(), server.connect()];
  for (const [at, client] of clients.entries())
    client.request(OpCode.sasl, Uint8Array.of(0, 0, 0, 1, 0x60), 7 + at);
  const step = { kind: "rejected", reason: "expired" } as const;
  for (const { id } of clients.toReversed())
    server.step({ kind: "ticketChecked", connection: id, check: { step } });
  expect(clients.map(repliedXids)).toEqual([[7], [8]]);
});

test("a path counts for its own namespace after one whose name is a prefix of it", () => {
  const server = new CoreHarness();
  submit(server.connect(), ...["/a", "/ab", "/a/b", "/ab/c", "/ac"].map((path) => create(path)));
  const counts = [...server.machine.stats.writePerNamespace.entries()].map(([name, { count }]) => [
    name,
    count,
  ]);
  expect(counts).toEqual([
    ["a", 2],
    ["ab", 2],
    ["ac", 1],
  ]);
});

test("the lowest limit of several voters applies, and the next one after it has left", () => {
  const { memory } = new CoreHarness().machine;
  for (const [sid, capacity] of [3e6, 1e6, 2e6].entries()) memory.memberReported(sid, capacity);
  expect(memory.read().capacityBytes).toBe(1e6);
  memory.memberLeft(1);
  expect(memory.read().capacityBytes).toBe(2e6);
  memory.memberReported(2, 4e6);
  expect(memory.read().capacityBytes).toBe(3e6);
});

it("a pending write that was rejected for its size reserves no memory", () => {
  const server = new CoreHarness({ database: newDatabase({ budget: fixedBudget(500_000) }) });
  const client = server.connect();
  server.autoPersist = false;
  submit(client, create("/large", { data: "x".repeat(900_000) }), create("/small"));
  server.persist();
  expect([client.reply().err, client.reply().err]).toEqual([TREE_FULL, ErrorCode.OK]);
});
