import { expect, test } from "vitest";
import { moveCxidOf } from "../../../../src/core/move/cxids.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { decodeConnectResponse } from "../../../../src/protocol/handshake.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { MoveIntent } from "../../../../src/protocol/move-wire.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, type HarnessClient } from "../../../support/core/core-harness.ts";
import { submit } from "../../../support/core/random-writes.ts";
import { becomeAdministrator, storeRule } from "../../../support/core/rule-fixture.ts";
import {
  failure,
  repliedXids,
  ScriptedFollower,
  SESSION,
  sendSync,
  sendWrite,
  WRITE,
} from "../../../support/core/scripted-follower.ts";
import { create, multi } from "../../../support/wire/requests.ts";

const OTHER = new Int64(2 << 24, 2);
const grantedTimeouts = (...clients: HarnessClient[]) =>
  clients.map(({ frames }) => frames[0] && decodeConnectResponse(frames[0]).record.timeOut);

test("each revalidation completes the oldest handshake of its own session", () => {
  const server = new ScriptedFollower();
  const clients = [server.reconnect(OTHER), server.reconnect(SESSION, 8000), server.reconnect(SESSION, 9000)];
  server.revalidate();
  expect(grantedTimeouts(...clients)).toEqual([undefined, 8000, undefined]);
  server.revalidate();
  expect(grantedTimeouts(...clients)).toEqual([undefined, 8000, 9000]);
  expect(clients.map(({ isClosed }) => isClosed)).toEqual([false, true, false]);
});

test("the revalidation of an abandoned handshake neither serves the next one nor displaces a connection", () => {
  const server = new ScriptedFollower();
  const current = server.resume();
  server.drop(server.reconnect().id);
  const next = server.reconnect();
  server.revalidate();
  expect([current.isClosed, next.frames]).toEqual([false, []]);
  server.revalidate(SESSION, false);
  expect(grantedTimeouts(next)).toEqual([0]);
});

test("a session's lease does not count the time that its revalidation took", () => {
  const server = new ScriptedFollower();
  const requestedMs = server.now.elapsedMs;
  server.reconnect();
  server.advance(9000);
  server.revalidate();
  expect(server.machine.sessions.get(SESSION)!.confirmedMs).toBeLessThanOrEqual(requestedMs);
});

test("all waiting handshakes of a session pass to the next role", () => {
  const server = new ScriptedFollower();
  server.drop(server.reconnect().id);
  server.reconnect();
  server.reconnect();
  expect(
    server.machine.detachClients().connections.map(({ phase, inbox }) => [phase, inbox?.length]),
  ).toEqual([
    ["handshake", 1],
    ["handshake", 1],
  ]);
});

test("throttled requests return to their inboxes in order, ahead of later frames", () => {
  const server = new ScriptedFollower({}, { limits: { throttleMax: 1 } });
  const [first, second] = [server.resume(), server.resume(OTHER)];
  for (const client of [first, second, first, second, first]) sendWrite(client);
  server.step({ kind: "leaving", connection: first.id, isLeaving: true });
  sendWrite(first);
  const { connections } = server.machine.detachClients();
  expect(connections.map(({ inbox }) => [...inbox!].map((frame) => frame.readInt32BE(0)))).toEqual([
    [2, 3, 4],
    [1, 2],
  ]);
});

test("each reply of the leader completes one sync, even that of a closed connection", () => {
  const server = new ScriptedFollower();
  const [gone, client] = [server.resume(OTHER), server.resume()];
  for (const each of [gone, client, client]) sendSync(each);
  server.drop(gone.id);
  for (const xids of [[], [1], [2]]) {
    server.machine.syncReplyReceived();
    server.settle();
    expect(repliedXids(client)).toEqual(xids);
  }
});

test.each<[string, typeof sendWrite, TxnBody]>([
  ["a write is not the result of a sync", sendSync, WRITE],
  [
    "a createSession is not the result of a delete",
    sendWrite,
    { type: OpCode.createSession, timeOut: 12_000 },
  ],
  [
    "a closeSession is not the result of a delete",
    sendWrite,
    { type: OpCode.closeSession, paths2Delete: [] },
  ],
])("%s with the same xid", (_, send, body) => {
  const server = new ScriptedFollower();
  const client = server.resume();
  server.commit(send(client), body);
  expect([client.frames, server.machine.outstandingRequests]).toEqual([[], 1]);
});

test("a txn that was proposed before a request is not its result", () => {
  const server = new ScriptedFollower();
  const client = server.resume();
  const xid = sendWrite(client);
  server.machine.connections.get(client.id)!.queue.peek()!.requestedAfter = 1 as Zxid;
  server.commit(xid);
  server.commit(xid, failure(ErrorCode.NONODE));
  expect(client.reply()).toMatchObject({ zxid: 2, err: ErrorCode.NONODE });
});

test("a ping overtakes the record of a reconnect, but no write behind it", () => {
  const client = new ScriptedFollower({ recordsMoves: true }).resume();
  client.request(OpCode.ping, undefined, Xid.ping);
  sendWrite(client);
  client.request(OpCode.ping, undefined, Xid.ping);
  expect(repliedXids(client)).toEqual([Xid.ping]);
});

test("a connection closes if its session has moved on before the reconnect is recorded", () => {
  const server = new ScriptedFollower({ recordsMoves: true });
  const client = server.resume();
  server.commit(server.forwardedXids[0]!, failure(ErrorCode.SESSIONMOVED));
  expect(client.isClosed).toBe(true);
});

test.each([
  ["own", false],
  ["foreign", true],
  ["foreignRefused", false],
  ["foreign own", false],
  ["foreign ownFailed", true],
  ["foreign ownEmpty", true],
  ["move own", true],
  ["move reconnect", false],
  ["move reconnect foreign own", false],
  ["handshake", true],
])(
  "after the steps '%s', BADARGUMENTS may come from a fence and closes the connection: %s",
  (names, isClosed) => {
    const server = new ScriptedFollower();
    let client = server.resume();
    const steps: Record<string, () => unknown> = {
      own: () => server.commit(sendWrite(client)),
      ownFailed: () => server.commit(sendWrite(client), failure(ErrorCode.NONODE)),
      ownEmpty: () => server.commit(sendWrite(client), { type: OpCode.multi, txns: [] }),
      foreign: () => server.commit(99),
      foreignRefused: () => server.commit(99, failure(ErrorCode.SESSIONMOVED)),
      move: () => server.commit(moveCxidOf(MoveIntent.none, 3)),
      handshake: () => server.reconnect(),
      reconnect: () => {
        client = server.resume();
      },
    };
    for (const name of names.split(" ")) steps[name]!();
    expect(client.isClosed).toBe(false);
    server.commit(sendWrite(client), failure(ErrorCode.BADARGUMENTS));
    expect(client.isClosed).toBe(isClosed);
  },
);

test.each([
  [1, false],
  [2, true],
])("with %i handshakes of a session, the first connection is superseded: %s", (count, isClosed) => {
  const server = new ScriptedFollower({ recordsMoves: true });
  const [client] = Array.from({ length: count }, () => server.reconnect());
  server.revalidate();
  server.commit(server.forwardedXids[0]!);
  server.commit(sendWrite(client!), failure(ErrorCode.BADARGUMENTS));
  expect(client!.isClosed).toBe(isClosed);
});

test("a learner checks every operation of a multi against the rules before it forwards it", () => {
  const leader = new CoreHarness();
  storeRule(becomeAdministrator(leader.connect()), "subtree /b block");
  const server = new ScriptedFollower({ database: leader.machine.database });
  submit(server.resume(), multi(create("/a"), create("/b"), create("/c")), multi(create("/a"), create("/c")));
  expect(server.forwardedXids).toEqual([2]);
});

test("an operator ends a local session on the learner, and a global one through the leader", () => {
  const server = new ScriptedFollower({}, { hasLocalSessions: true });
  server.commit(0, { type: OpCode.createSession, timeOut: 12_000 });
  const [local, global] = [server.connect(), server.resume()];
  for (const session of [local.sessionId, SESSION]) server.step({ kind: "endSession", session });
  expect([local.isClosed, global.isClosed, server.forwardedXids]).toEqual([true, false, [0]]);
});

test("the close of an unknown session does not affect the session of the previous txn", () => {
  const server = new ScriptedFollower();
  const client = server.resume();
  server.commit(99);
  const [txn, entry] = server.nextTxn(0, { type: OpCode.closeSession, paths2Delete: [] });
  server.machine.committed({ ...txn, header: { ...txn.header, clientId: OTHER } }, entry);
  server.settle();
  expect(client.isClosed).toBe(false);
});

test("throttled requests behind one of a closed connection pass to the next role", () => {
  const server = new ScriptedFollower({}, { limits: { throttleMax: 1 } });
  const [client, gone] = [server.resume(), server.resume(OTHER)];
  for (const each of [client, client, gone, client]) sendWrite(each);
  server.drop(gone.id);
  expect(server.machine.detachClients().connections.map(({ inbox }) => inbox?.length)).toEqual([2]);
});

test("a handshake drops the writes that still wait on the session's previous connection", () => {
  const server = new ScriptedFollower({}, { limits: { outstandingMax: 1 } });
  const client = server.resume();
  for (let count = 0; count < 4; count++) sendWrite(client);
  server.reconnect();
  server.commit(1);
  expect([client.isClosed, server.forwardedXids]).toEqual([true, [1, 2]]);
});

test("a learner that is cut off closes a handshake without calling the session expired", () => {
  const leader = {
    forward() {},
    revalidateSession() {},
    confirmSessions() {},
    isCutOffFor: (ms: number) => ms <= 8000,
  };
  const server = new ScriptedFollower({ leader });
  expect([8000, 9000].map((ms) => server.reconnect(SESSION, ms).isClosed)).toEqual([true, false]);
  expect(server.eventsOf("sessionRejected")).toEqual([]);
});

test("a rejected create neither upgrades its session nor affects the next request", () => {
  const server = new ScriptedFollower({}, { hasLocalSessions: true, upgradesLocalSessions: true });
  const client = server.connect();
  expect(zk.create(client, "/a", { flags: 1, opcode: OpCode.createIfNotExists })).toBe(
    ErrorCode.UNIMPLEMENTED,
  );
  expect([zk.exists(client, "/"), server.forwardedXids]).toEqual([ErrorCode.OK, []]);
});

test("the queue of a closed connection is forgotten with its last sync", () => {
  const server = new ScriptedFollower();
  const queueOf = ({ id }: HarnessClient) => server.machine.connections.get(id)!.queue;
  const client = server.resume();
  const queue = queueOf(client);
  sendSync(client);
  server.drop(client.id);
  server.machine.syncReplyReceived();
  expect(queueOf(server.resume())).not.toBe(queue);
});
