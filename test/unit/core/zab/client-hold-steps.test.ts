// The steps of a hold, on a server that the test drives directly.

import { expect, test, vi } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { Connection } from "../../../../src/core/pipeline/connections/connection.ts";
import type { KeptClients } from "../../../../src/core/pipeline/hold/client-state.ts";
import { HeldClients } from "../../../../src/core/pipeline/hold/held-clients.ts";
import { Outbox } from "../../../../src/core/pipeline/replies/outbox.ts";
import { Database } from "../../../../src/core/tree/database.ts";
import { ClientHold } from "../../../../src/core/zab/client-hold.ts";
import { PeerStats } from "../../../../src/core/zab/peer-stats.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, type HarnessOptions } from "../../../support/core/core-harness.ts";
import { newMachine } from "../../../support/core/pipeline-parts.ts";
import { createBody, logged } from "../../../support/data/tree.ts";
import { override } from "../../../support/override.ts";
import { loneContext } from "../../../support/zab/lone-learner.ts";

const OPTIONS = loneContext().context.options;
const TERM = { leaderSid: 3, epoch: 1, id: 0, isElected: true };

/** The server has served in `TERM`, and its role has just ended. */
function begun(options: HarnessOptions = {}) {
  const harness = new CoreHarness(options);
  const { database } = harness.machine;
  const notices: string[] = [];
  const outbox = new Outbox();
  const member = {
    options: override(
      { ...OPTIONS, server: harness.options },
      {
        ensemble: { holdTimeMs: 1000 },
      },
    ),
    roundTrips: { typicalMs: 0 },
    database,
    outbox,
    peerStats: new PeerStats(),
    now: harness.now,
    machineOptions: () => ({
      server: harness.options,
      database,
      outbox,
      rng: createPrng(1),
      startedAt: harness.now,
    }),
    notice: (level: string, message: string) => notices.push(`${level}: ${message}`),
  };
  const hold = new ClientHold(member);
  const client = harness.connect();
  hold.resume(harness.machine, TERM);
  hold.begin(harness.machine);
  return { harness, hold, client, notices, member };
}

test("a hold that ends within the step in which it began closes the server's connections", () => {
  const { harness, hold, client } = begun();
  hold.release("a test");
  harness.collect();
  expect([client.isClosed, hold.isActive, hold.defer([])]).toEqual([true, false, false]);
});

const laterConnection = () =>
  new Connection(
    { kind: "connectionOpened", connection: 99, peerAddress: "127.0.0.1", peerPort: 1, isSecure: false },
    10_000,
    0,
  );

test("an abandoned hold no longer withholds the output of later connections", () => {
  const { hold, member } = begun();
  hold.settle();
  hold.release("a test");
  member.outbox.take();
  member.outbox.writer(laterConnection()).writeInt(1);
  expect(member.outbox.take().output).toMatchObject([{ connection: 99 }]);
});

test.each([true, false])(
  "a hold passes on to the next role whether bulk writes were offered (%s)",
  (offersBulkWrites) => {
    const { harness, hold } = begun();
    harness.machine.offersBulkWrites = offersBulkWrites;
    const adopt = vi.fn((_state: { offersBulkWrites: boolean }) => 0);
    hold.resume(newMachine({ adopt }), { ...TERM, epoch: 2, leaderSid: 2 });
    expect(adopt.mock.calls[0]![0].offersBulkWrites).toBe(offersBulkWrites);
  },
);

test.each<[string, (world: ReturnType<typeof begun>) => unknown]>([
  ["the role has ended before it took over", ({ hold }) => hold.begin(new CoreHarness().machine)],
  ["the leader truncates txns that this server has applied", ({ hold }) => hold.keepUpTo(0 as Zxid)],
  ["this server has rejoined its leader", ({ hold, harness }) => hold.resume(harness.machine, TERM)],
  [
    "this server has reloaded its data",
    ({ hold, harness }) => {
      harness.machine.database.snapshotLoaded(99 as Zxid);
      hold.keepUpTo(99 as Zxid);
    },
  ],
])("a hold is abandoned if %s", (reason, act) => {
  const world = begun();
  world.hold.settle();
  act(world);
  expect(world.notices).toEqual([expect.stringContaining(`info: closing 1 client connections: ${reason}`)]);
});

test.each([
  [9000, 1, ["info: kept 1 client connections for 9000 ms, resubmitted 0 writes"]],
  [10_000, 0, []],
])(
  "a hold that ends after %i ms without a tick passes on %i connections with a timeout of 30 s",
  (ms, count, logged) => {
    const { harness, hold, notices, member } = begun();
    hold.settle();
    harness.drift(ms);
    member.now = harness.now;
    hold.at(harness.now);
    const adopt = vi.fn((_state: KeptClients) => 0);
    hold.resume(newMachine({ adopt }), { ...TERM, epoch: 2 });
    expect([adopt.mock.calls[0]![0].connections.length, notices]).toEqual([count, logged]);
    expect(member.peerStats.holds).toMatchObject({
      keptConnections: count,
      durationMs: { count: 1, sum: ms },
    });
  },
);

test.each<[string, number, (hold: ClientHold, zxids: Zxid[]) => unknown]>([
  ["the next leader has kept one", 1, (hold, [first]) => hold.keepUpTo(first!)],
  ["it is abandoned", 2, (hold) => hold.release("a test")],
])("a hold decides two logged txns above the default jute.maxbuffer once, if %s", (_, applied, act) => {
  const server = { fieldBytesMax: 4_000_000 };
  const features = { hasDigest: true, hasExtendedTypes: false, emulate353TTLNodes: false };
  const database = new Database({ ...server, ...features, onDigestMismatch: () => expect.unreachable() });
  const { harness, hold } = begun({ server, database });
  const leader = new CoreHarness({ server });
  const writer = leader.connect();
  for (const bytes of [3_000_000, 1]) expect(zk.setData(writer, "/", new Uint8Array(bytes))).toBe(0);
  const tail = leader.log.slice(1);
  const zxids = tail.map(({ zxid }) => zxid);
  hold.settle();
  expect([hold.defer(tail), hold.lastUndecided]).toEqual([true, zxids[1]]);
  act(hold, zxids);
  expect([harness.lastZxid, hold.lastUndecided]).toEqual([zxids[applied - 1], undefined]);
});

test.each<[string, (hold: ClientHold) => void]>([
  [
    "applies no txn",
    (hold) =>
      expect(
        hold.apply(logged(1, createBody("/a")), { zxid: makeZxid(0, 1), bytes: new Uint8Array(0) }),
      ).toBe(false),
  ],
  [
    "passes no client on",
    (hold) => hold.resume(newMachine({ adopt: () => expect.unreachable() }), { ...TERM, epoch: 2 }),
  ],
])("a hold whose clients have missed a txn %s", (_, act) => {
  const { harness, hold } = begun();
  hold.settle();
  harness.machine.database.snapshotLoaded(99 as Zxid);
  act(hold);
  expect(hold.isActive).toBe(false);
});

test("a hold tells the next role that a client has consumed its output", () => {
  const { hold, client } = begun();
  const taken = { kind: "outputTaken", connection: client.id } as const;
  const adopt = vi.fn((_: KeptClients) => 0);
  hold.settle();
  hold.step(taken);
  hold.resume(newMachine({ adopt }), { ...TERM, epoch: 2 });
  expect(adopt.mock.calls[0]![0].inputs).toEqual([taken]);
});

test("a renewal neither extends the leases nor shortens the recorded duration, and writes add up", () => {
  const { harness, hold, member } = begun();
  using renew = vi.spyOn(HeldClients.prototype, "renew");
  const beganMs = member.now.elapsedMs;
  member.peerStats.holds.resubmittedWrites = 5;
  hold.settle();
  harness.drift(600);
  Object.assign(member, { now: harness.now, roundTrips: { typicalMs: 10 } });
  hold.renew();
  expect(renew.mock.calls).toEqual([[beganMs + 1090]]);
  hold.resume(newMachine({ adopt: () => 2 }), { ...TERM, epoch: 2 });
  expect(member.peerStats.holds).toMatchObject({ resubmittedWrites: 7, durationMs: { sum: 600 } });
});

test("an abandoned hold drops the output that it has withheld", () => {
  const { hold, member } = begun();
  hold.settle();
  member.outbox.writer(laterConnection()).writeInt(1);
  hold.release("a test");
  expect(member.outbox.take().output.filter(({ bytes }) => bytes.length > 0)).toEqual([]);
});
