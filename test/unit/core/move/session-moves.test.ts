import { expect, test } from "vitest";
import {
  DeclineReason,
  encodeMoveProbe,
  MoveIntent,
  MoveNotice,
} from "../../../../src/protocol/move-wire.ts";
import type { HarnessClient } from "../../../support/core/core-harness.ts";
import { submit } from "../../../support/core/random-writes.ts";
import { becomeAdministrator, storeRule } from "../../../support/core/rule-fixture.ts";
import { MoveHarness, takeNotices } from "../../../support/move/move-harness.ts";
import { acl, create, exists, setAcl, setData } from "../../../support/wire/requests.ts";

const { declined, leave, position, ready, resumed, stay } = MoveNotice;
const kindsOf = (client: HarnessClient): number[] => takeNotices(client).map(({ kind }) => kind);

function probe(client: HarnessClient): number[] {
  client.send(encodeMoveProbe().subarray(4));
  return kindsOf(client);
}

test("each move waits for its own fence, and includes the write that was still pending", () => {
  const server = new MoveHarness();
  const clients = [server.handshake(), server.handshake(), server.handshake()];
  const description = { position: server.lastZxid, requests: [setData("/")] };
  server.autoPersist = false;
  for (const client of clients) submit(client, ...description.requests);
  const [broken, first, second] = clients.map((client) => server.move(client, description));
  server.drop(broken!.id);
  server.persist(4);
  for (const client of [first!, second!]) {
    expect(client.frames).toEqual([]);
    server.persist(1);
    expect(client.reply()).toMatchObject({ xid: 1, err: 0 });
    expect(takeNotices(client)).toMatchObject([{ kind: resumed, zxid: server.lastZxid }]);
  }
});

test("a client that may not read the root can move", () => {
  const server = new MoveHarness();
  const client = server.handshake();
  submit(client, setAcl("/", [acl(31, "ip", "192.0.2.1")]));
  expect(kindsOf(server.move(client, { position: server.lastZxid }))).toEqual([resumed]);
});

test("an ordinary session becomes movable when it reconnects and negotiates", () => {
  const server = new MoveHarness();
  const client = server.handshake(server.connect(), MoveIntent.negotiate);
  const description = { position: takeNotices(client)[0]!.zxid, requests: [create("/a")] };
  submit(client, ...description.requests);
  expect(server.move(client, description).reply()).toMatchObject({ xid: 1, err: 0 });
});

test.each([MoveIntent.none, MoveIntent.negotiate])(
  "a session that was resumed with intent %i cannot be taken back unnoticed",
  (intent) => {
    const server = new MoveHarness();
    const client = server.handshake();
    const description = { position: server.lastZxid };
    server.handshake(client, intent);
    expect(kindsOf(client)).toEqual([position, stay]);
    expect(takeNotices(server.move(client, description))).toMatchObject([
      { kind: declined, value: DeclineReason.mismatch },
    ]);
  },
);

test.each([
  [{ position: 1000 }, DeclineReason.mismatch],
  [{ position: 1, isKeeperDialect: true }, DeclineReason.unavailable],
])("a move with %j is declined", (description, value) => {
  const server = new MoveHarness();
  expect(takeNotices(server.move(server.handshake(), description))).toMatchObject([
    { kind: declined, value },
  ]);
});

test("a stop asks one session to leave, or all of them including later ones", () => {
  const server = new MoveHarness();
  const clients = [server.connect(), server.handshake(), server.handshake()];
  for (const client of clients) client.flush();
  server.step({ kind: "stopAnnounced", connection: clients[1]!.id });
  expect(clients.map(kindsOf)).toEqual([[], [position, leave], []]);
  expect(probe(server.open())).toEqual([ready]);
  server.step({ kind: "stopAnnounced" });
  expect(clients.map(kindsOf)).toEqual([[], [position, leave], [position, leave]]);
  server.step({ kind: "stopAnnounced", connection: clients[1]!.id });
  expect(kindsOf(server.handshake())).toEqual([position, leave]);
  expect(probe(server.open())).toEqual([]);
});

test("a connection may probe only once", () => {
  const client = new MoveHarness().open();
  expect([probe(client), client.isClosed, probe(client), client.isClosed]).toEqual([
    [ready],
    false,
    [],
    true,
  ]);
});

test("idle clients learn each new position once, but nothing while the server is cut off", () => {
  let hasContact = true;
  const server = new MoveHarness({ quorum: { hasContactSince: () => hasContact, whenContactSince() {} } });
  const other = server.connect();
  const clients = [server.handshake(), server.handshake()];
  for (let outage = 0; outage < 2; outage++) {
    for (const client of clients) client.flush();
    submit(other, setData("/"));
    hasContact = false;
    server.advance(1000);
    expect([...clients.flatMap(({ frames }) => frames), ...probe(server.open())]).toEqual([]);
    hasContact = true;
    server.advance(1000);
    for (const client of clients)
      expect(takeNotices(client)).toEqual([{ kind: position, zxid: server.lastZxid, value: 0 }]);
  }
});

test("an idle client stays within the journal however fast it turns over", () => {
  const server = new MoveHarness({}, 256 * 1024);
  const client = server.handshake();
  submit(server.handshake(), ...Array(50).fill(setData("/", "x".repeat(20_000))));
  expect(kindsOf(server.move(client, { position: takeNotices(client).at(-1)!.zxid }))).toEqual([resumed]);
});

test("a lease counts from the last confirmation, and is repeated after a twelfth of the timeout", () => {
  const server = new MoveHarness();
  const client = server.handshake();
  client.flush();
  const leases = [0, 999, 1].map((ms) => {
    server.drift(ms);
    submit(client, exists("/"));
    return takeNotices(client).map(({ value }) => value);
  });
  expect(leases).toEqual([[11_000], [], [10_000]]);
});

test("arrivals share a memory limit, and release their part when they end in any way", () => {
  const server = new MoveHarness({}, 256 * 1024);
  const requests = [setData("/", "x".repeat(100_000))];
  const arrive = () => takeNotices(server.move(server.handshake(), { position: server.lastZxid, requests }));
  const unfinished = [0, 1].map(() => server.handshake(server.handshake()));
  for (const client of unfinished) submit(client, ...requests);
  expect(arrive()).toMatchObject([{ kind: declined, value: DeclineReason.size }]);
  server.drop(unfinished[1]!.id);
  for (let round = 0; round < 3; round++) expect(arrive()).toMatchObject([{ kind: resumed }]);
});

test("under a leader without bulk writes, sessions get no position and cannot arrive", () => {
  const server = new MoveHarness();
  server.machine.offersBulkWrites = false;
  const client = server.handshake();
  expect([kindsOf(client), probe(server.open()), kindsOf(server.handshake(client))]).toEqual([
    [],
    [],
    [declined],
  ]);
  server.machine.offersBulkWrites = true;
  server.advance(250);
  expect(kindsOf(client)).toEqual([position]);
});

test("a session cannot move once a rule has withheld one of its events", () => {
  const server = new MoveHarness();
  const admin = becomeAdministrator(server.connect());
  const client = server.handshake();
  submit(client, exists("/a", true));
  storeRule(admin, "subtree /a block");
  client.flush();
  submit(admin, create("/a"));
  server.advance(1000);
  expect(kindsOf(client)).toEqual([stay]);
});

test("a member that is cut off gives a lease only to a client that is not waiting yet", () => {
  const server = new MoveHarness({ quorum: { hasContactSince: () => false, whenContactSince() {} } });
  const client = server.handshake();
  client.flush();
  server.autoPersist = false;
  for (const kinds of [[position], []]) {
    submit(client, setData("/"));
    expect(kindsOf(client)).toEqual(kinds);
    server.drift(1000);
  }
});
