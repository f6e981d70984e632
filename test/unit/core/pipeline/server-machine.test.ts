import { expect, test, vi } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { fixedBudget } from "../../../../src/core/memory/memory-budget.ts";
import { PATHS_PER_TURN } from "../../../../src/core/pipeline/fairness/sliced-reads.ts";
import { Outbox } from "../../../../src/core/pipeline/replies/outbox.ts";
import { ServerMachine } from "../../../../src/core/pipeline/server-machine.ts";
import { QuorumOfOne } from "../../../../src/core/pipeline/txns/quorum-of-one.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { newContext, requestOf } from "../../../support/core/pipeline-parts.ts";
import { submit } from "../../../support/core/random-writes.ts";
import { becomeAdministrator, storeRule } from "../../../support/core/rule-fixture.ts";
import { ScriptedFollower, SESSION, sendWrite, WRITE } from "../../../support/core/scripted-follower.ts";
import { serverOptions } from "../../../support/core/server-options.ts";
import { newDatabase } from "../../../support/data/tree.ts";
import { MoveHarness } from "../../../support/move/move-harness.ts";
import * as wire from "../../../support/wire/requests.ts";

const THROTTLED = { limits: { throttleMax: 1 } };

test("a learner offers no bulk writes until it is told to, and announces its tree to the budget", () => {
  const served: unknown[] = [];
  const database = newDatabase({
    budget: { ...fixedBudget(Infinity), serves: (tree) => void served.push(tree) },
  });
  expect([
    newContext({ role: "follower", database }).offersBulkWrites,
    served.includes(database.tree),
  ]).toEqual([false, true]);
});

test("a leader without leases expires sessions without the consent of a quorum", () => {
  const harness = new MoveHarness({ quorum: { hasContactSince: () => true, whenContactSince() {} } });
  harness.connect();
  harness.advance(60_000);
  expect([harness.machine.leases, harness.eventsOf("sessionClosed").length]).toEqual([undefined, 1]);
});

test("a new leader closes the unknown session of an ephemeral with a txn", () => {
  const harness = new CoreHarness({ server: { hasDigest: false } });
  zk.created(harness.connect(), "/e", { flags: 1 });
  harness.log.shift();
  const leader = harness.restart({ machine: { role: "leader" } });
  expect(leader.txns()).toMatchObject([{ body: { type: OpCode.closeSession, paths2Delete: ["/e"] } }]);
});

test("a commit on a follower releases a throttled request at once", () => {
  const follower = new ScriptedFollower({}, THROTTLED);
  const client = follower.resume();
  const xids = [sendWrite(client), sendWrite(client)];
  expect(follower.forwardedXids).toHaveLength(1);
  follower.machine.committed(...follower.nextTxn(xids[0]!, WRITE));
  expect(follower.forwardedXids).toEqual(xids);
});

test("a commit on a leader releases a throttled request at once, and a new session is not throttled", () => {
  const outbox = new Outbox();
  const broadcast = new QuorumOfOne(outbox, ZXID_ZERO);
  const leader = new MoveHarness({ outbox, broadcast, server: serverOptions(THROTTLED) });
  const client = leader.connect();
  leader.autoPersist = false;
  submit(client, wire.setData("/"), wire.setData("/"));
  leader.connect();
  expect(broadcast.proposed).toBe(3);
  broadcast.persisted(broadcast.proposed);
  leader.machine.commitsAdvanced();
  expect(broadcast.proposed).toBe(4);
});

test("a tick logs the end of a rule on an idle server", () => {
  const harness = new CoreHarness();
  const admin = becomeAdministrator(harness.connect());
  zk.delete(admin, storeRule(admin, "subtree /a block"));
  harness.advance(1);
  expect(harness.eventsOf("ruleChanged").map(({ change }) => change)).toEqual(["added", "ended"]);
});

test("an observer is told which txns are durable", () => {
  const harness = new CoreHarness({ autoPersist: false });
  const persisted = vi.fn();
  harness.machine.stats.observer = { persisted, reached() {}, proposed() {}, acknowledged() {} };
  harness.step({ kind: "persisted", zxid: ZXID_ZERO });
  expect(persisted.mock.calls).toEqual([[0]]);
});

test("an adopted client counts as alive, and is told if its session can no longer move", () => {
  const previous = new MoveHarness();
  const { id } = previous.handshake();
  previous.drift(3000);
  const { database } = previous.machine;
  const clients = previous.machine.detachClients();
  const machine = new ServerMachine({
    role: "leader",
    server: previous.options,
    database,
    rng: createPrng(1),
    startedAt: previous.now,
  });
  machine.adopt(clients, previous.now);
  expect([machine.graceOf(id), machine.connections.get(id)!.move!.isMovable]).toEqual([10_000, false]);
});

test("a connection with a full inbox pauses on a server that is not busy", () => {
  const follower = new ScriptedFollower();
  const { id } = follower.reconnect();
  const { frame } = requestOf(wire.setData("/", new Uint8Array(1_000_000)));
  for (let count = 0; count < 100 && !follower.machine.isPausing(id); count++)
    follower.machine.step({ kind: "frame", connection: id, bytes: frame }, follower.now);
  expect(follower.machine.isPausing(id)).toBe(true);
});

test("a sliced read is completed when the role ends", () => {
  const harness = new CoreHarness({ server: { limits: { sliceMicros: 500 } } });
  const client = harness.connect();
  harness.connect();
  harness.autoTake = false;
  const paths = Array.from({ length: 4 * PATHS_PER_TURN }, (_, at) => `/no-such-znode-anywhere-${at}`);
  submit(client, wire.setWatches(0n, { persistent: paths }));
  const isComplete = () => harness.machine.watches.contains(client.id, paths.at(-1)!, 3);
  harness.take(client.id);
  expect(isComplete()).toBe(false);
  harness.machine.detachClients();
  expect(isComplete()).toBe(true);
});

test("a resumed session's throttled requests from its previous connection are dropped at once", () => {
  const follower = new ScriptedFollower({}, THROTTLED);
  const client = follower.resume();
  submit(client, wire.setData("/"), wire.setData("/"));
  follower.reconnect();
  follower.machine.revalidated(SESSION, true);
  expect(follower.machine.stats.counters.stale_requests_dropped).toBe(1);
});
