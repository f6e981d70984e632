import { expect, test } from "vitest";
import type { MachineOptions } from "../../../../src/core/pipeline/machine-options.ts";
import { sessionPassword } from "../../../../src/core/session/session-password.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { int } from "../../../../src/protocol/record.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, encode } from "../../../support/core/core-harness.ts";
import { requestOf } from "../../../support/core/pipeline-parts.ts";
import { repliedXids, SESSION, sendSync, sendWrite } from "../../../support/core/scripted-follower.ts";
import { apply, createBody, newDatabase, session } from "../../../support/data/tree.ts";
import { setData } from "../../../support/wire/requests.ts";

function start(options: Partial<MachineOptions> = {}) {
  const server = new CoreHarness({ machine: { role: "leader", ...options } });
  const { learnerClients, sessions } = server.machine;
  const forward = (owner: number, type: number, body: Uint8Array = new Uint8Array(0)) => {
    const writer = new JuteWriter();
    for (const field of [SESSION.hi, SESSION.lo, 1, type]) writer.writeInt(field);
    writer.writeRaw(body);
    learnerClients.request(owner, writer.take(0), null);
  };
  forward(2, OpCode.createSession, Uint8Array.of(0, 0, 0x10, 0));
  return { server, learnerClients, sessions, forward };
}

test("a learner can resume a session from the commit of its creation until its close is proposed", () => {
  const { server, learnerClients, forward } = start();
  const resumes = () => learnerClients.revalidate(2, SESSION, 4000);
  expect(resumes()).toBe(false);
  server.settle();
  expect(resumes()).toBe(true);
  forward(2, OpCode.closeSession);
  expect(resumes()).toBe(false);
});

test("only the learner that has created or last resumed a session writes for it", () => {
  const { server, learnerClients, forward } = start();
  const accepts = (owner: number) => {
    forward(owner, OpCode.create, zk.createBody("/a", { flags: 2 }));
    server.settle();
    return server.txns().at(-1)!.body.type !== OpCode.error;
  };
  expect([3, 2].map(accepts)).toEqual([false, true]);
  learnerClients.revalidate(3, SESSION, 4000);
  expect([2, 3].map(accepts)).toEqual([false, true]);
});

test.each<[string, number, (leader: ReturnType<typeof start>) => unknown]>([
  ["a revalidation", 20_000, ({ learnerClients }) => learnerClients.revalidate(3, SESSION, 20_000)],
  [
    "a report with a new timeout and a delay",
    30_000,
    ({ learnerClients }) => learnerClients.touch(SESSION, 20_000, 10_000),
  ],
  ["a forwarded write", 4096, ({ forward }) => forward(2, OpCode.create, zk.createBody("/a"))],
])("%s keeps a session for %i ms", (_, ms, act) => {
  const leader = start();
  const { server, sessions } = leader;
  server.advance(4000);
  act(leader);
  server.advance(ms);
  expect(sessions.get(SESSION)).toBeDefined();
  server.advance(server.options.tickTimeMs);
  expect(sessions.get(SESSION)).toBeUndefined();
});

test("an operator's requests close a session once, and not before its creation is committed", () => {
  const { server } = start();
  const end = () => server.step({ kind: "endSession", session: SESSION });
  end();
  server.settle();
  expect(server.log).toHaveLength(1);
  end();
  end();
  expect(server.log).toHaveLength(2);
});

test("writes that wait for an epoch keep their order, and wait again if the next epoch runs out too", () => {
  let zxidMax = 2;
  const { server } = start({ epochs: { mustWait: (last) => last >= zxidMax } });
  const client = server.connect();
  for (let count = 0; count < 3; count++) sendWrite(client);
  for (const xids of [[1, 2], [3]]) {
    zxidMax += 2;
    server.machine.epochBegun();
    server.settle();
    expect(repliedXids(client)).toEqual(xids);
  }
});

test("a session that ends while its handshake waits for the quorum is not revived", () => {
  const waiting: (() => void)[] = [];
  const { server, sessions, forward } = start({
    quorum: { hasContactSince: () => false, whenContactSince: (_, then) => void waiting.push(then) },
  });
  const client = server.open();
  client.connect(4000, SESSION, sessionPassword(SESSION));
  expect([client.timeoutMs, client.isClosed]).toEqual([0, false]);
  forward(2, OpCode.closeSession);
  server.settle();
  for (const then of waiting.splice(0)) then();
  server.settle();
  expect([client.isClosed, sessions.get(SESSION)]).toEqual([true, undefined]);
});

test.each([
  ["open", 8000, true],
  ["open", 8001, false],
  ["closed", 8000, true],
  ["closed", 8001, false],
])(
  "a stalled socket that is %s, after a silence of %i ms, keeps its session: %s",
  (state, silentMs, isKept) => {
    const server = new CoreHarness();
    const peer = server.connect(12_000);
    zk.exists(peer, "/");
    const client = { sessionId: peer.sessionId, aliveMs: server.now.elapsedMs, closeByMs: 0 };
    if (state === "closed") server.closeConnection(peer.id);
    server.advance(11_000);
    server.step({ kind: "inputUnread", connection: peer.id, unreadMs: 11_000 - silentMs, client });
    server.advance(11_000);
    expect(server.machine.sessions.get(peer.sessionId) !== undefined).toBe(isKept);
  },
);

test("a local session resumes without the quorum, with its new timeout", () => {
  const machine = {
    role: "leader",
    quorum: { hasContactSince: () => false, whenContactSince() {} },
  } as const;
  const server = new CoreHarness({ machine, server: { hasLocalSessions: true } });
  const { sessionId, password } = server.connect();
  const client = server.open();
  client.connect(12_000, sessionId, password);
  expect(client.timeoutMs).toBe(12_000);
});

test.each([1, 127, 128, 254])(
  "leader %i accepts an unknown session only if it may be local to another server",
  (serverId) => {
    const server = new CoreHarness({
      machine: { role: "leader" },
      server: { hasLocalSessions: true, serverId },
    });
    for (const origin of [serverId, 200])
      server.machine.learnerClients.request(
        2,
        Buffer.concat([encode(int, origin << 24, int, 1), requestOf(setData("/")).frame]),
        null,
      );
    server.settle();
    expect(server.txns().map(({ body }) => body.type)).toEqual([OpCode.error, OpCode.setData]);
  },
);

test("a new leader closes each dead session that owns ephemerals with a txn", () => {
  const database = newDatabase();
  for (const n of [1, 2])
    apply(database.tree, n, createBody(`/e${n}`, null, { ephemeral: true }), { session: session(n) });
  const server = new CoreHarness({ database, machine: { role: "leader" } });
  expect(server.txns().map(({ header }) => header.clientId.key)).toEqual([session(1).key, session(2).key]);
  expect(database.tree.ephemeralCount).toBe(0);
});

test("a session whose close is proposed cannot resume, and does not expire again", () => {
  const { server, learnerClients, forward } = start();
  server.settle();
  server.autoPersist = false;
  forward(2, OpCode.closeSession);
  learnerClients.touch(SESSION);
  const client = server.open();
  client.connect(12_000, SESSION, sessionPassword(SESSION));
  expect([client.timeoutMs, client.isClosed]).toEqual([0, true]);
  server.advance(10_000);
  expect(server.eventsOf("sessionExpired")).toEqual([]);
});

test("a session that an operator ends during an epoch change gets one close and no further txn", () => {
  let isChanging = false;
  const { server } = start({ epochs: { mustWait: () => isChanging } });
  const client = server.connect();
  isChanging = true;
  for (let count = 0; count < 2; count++) server.step({ kind: "endSession", session: client.sessionId });
  sendWrite(client);
  isChanging = false;
  server.machine.epochBegun();
  server.settle();
  expect(
    server
      .txns()
      .slice(2)
      .map(({ body }) => body.type),
  ).toEqual([OpCode.closeSession]);
});

test("a forwarded write does not join the queue of the session's connection to the leader", () => {
  const { server, forward } = start({ confirmSync() {} });
  const client = server.open();
  client.connect(4000, SESSION, sessionPassword(SESSION));
  sendSync(client);
  forward(2, OpCode.create, zk.createBody("/a"));
  server.settle();
  expect([server.lastZxid, client.frames]).toEqual([2, []]);
});
