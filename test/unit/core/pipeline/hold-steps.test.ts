import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { HeldClients } from "../../../../src/core/pipeline/hold/held-clients.ts";
import { Outbox } from "../../../../src/core/pipeline/replies/outbox.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, type HarnessClient } from "../../../support/core/core-harness.ts";
import {
  failure,
  repliedXids,
  ScriptedFollower,
  sendSync,
  sendWrite,
  WRITE,
} from "../../../support/core/scripted-follower.ts";

/** Begins a hold with leases that were confirmed just now. */
function hold(server: ScriptedFollower) {
  const outbox = new Outbox();
  outbox.withhold();
  const { now, machine } = server;
  const state = machine.detachClients();
  for (const session of state.sessions) session.confirmedMs = now.elapsedMs;
  const options = {
    server: server.options,
    database: machine.database,
    rng: createPrng(1),
    startedAt: now,
    outbox,
  };
  const held = new HeldClients(options, state, 1000);
  const closedAt = (ms: number) => {
    held.at({ ...now, elapsedMs: now.elapsedMs + ms });
    held.step({ kind: "tick" });
    return outbox.take().output.map(({ connection }) => connection);
  };
  const release = (client: HarnessClient) => {
    outbox.release();
    for (const { bytes, isClosing } of outbox.take().output) client.receive(bytes, isClosing);
    return repliedXids(client);
  };
  return { held, options, closedAt, release };
}

test("a surviving write completes all syncs before it, and none behind it", () => {
  const server = new ScriptedFollower();
  const client = server.resume();
  for (const send of [sendSync, sendSync, sendWrite, sendSync, sendWrite]) send(client);
  const { held, release } = hold(server);
  held.apply(...server.nextTxn(3, WRITE));
  expect(release(client)).toEqual([1, 2, 3]);
});

test("the txn of another request completes no sync", () => {
  const server = new ScriptedFollower();
  const client = server.resume();
  for (const send of [sendSync, sendWrite]) send(client);
  const { held } = hold(server);
  held.apply(...server.nextTxn(99, failure(ErrorCode.SESSIONMOVED)));
  expect(held.detachClients().connections[0]!.queue.peek()).toMatchObject({ xid: 1, isPending: true });
});

test("a renewal ends with the lease, and earlier for a client whose oldest request had waited long", () => {
  const server = new ScriptedFollower();
  const [waiting, idle] = [server.resume(), server.resume(new Int64(2 << 24, 2))];
  sendWrite(waiting);
  server.drift(3001);
  sendWrite(waiting);
  const { held, closedAt } = hold(server);
  const closed = [3000, 5000, 8000, 10_000].map((ms) => {
    const ids = closedAt(ms);
    held.renew(server.now.elapsedMs + 5000);
    return ids;
  });
  expect(closed).toEqual([[], [waiting.id], [], [idle.id]]);
});

test("an overdue connection does not pass to the next role, even without a tick", () => {
  const server = new ScriptedFollower();
  server.resume();
  const { held } = hold(server);
  held.at({ ...server.now, elapsedMs: server.now.elapsedMs + 4000 });
  expect(held.detachClients().connections).toEqual([]);
});

test("a handshake from before the hold has a deadline, which later frames do not change", () => {
  const server = new ScriptedFollower();
  const { id } = server.reconnect();
  const { held, closedAt } = hold(server);
  held.step({ kind: "frame", connection: id, bytes: new Uint8Array(8) });
  expect([closedAt(999), closedAt(1000)]).toEqual([[], [id]]);
});

test("a session that has written through another server is not held", () => {
  const server = new ScriptedFollower();
  const { id } = server.resume();
  server.commit(99);
  expect(hold(server).closedAt(0)).toEqual([id]);
});

test("watches, features and the host's reports survive a change of the database", () => {
  const server = new ScriptedFollower();
  server.machine.offersBulkWrites = true;
  const client = server.resume();
  zk.exists(client, "/", true);
  const { held, options, release } = hold(server);
  const report = { kind: "outputTaken", connection: client.id } as const;
  held.step(report);
  held.moveTo({ ...options, database: new CoreHarness().machine.database });
  const { inputs, offersBulkWrites, watches } = held.detachClients();
  expect([inputs, offersBulkWrites, watches.watchCount, release(client)]).toEqual([[report], true, 1, []]);
});
