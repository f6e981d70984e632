import assert from "node:assert/strict";
import { OpCode } from "../../src/protocol/opcode.ts";
import { AddWatchRequest, ExistsRequest } from "../../src/protocol/records/proto.ts";
import { frame, requestBytes, WireClient } from "../../test/support/clients/wire-client.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";
import { count } from "../reports/report.ts";
import type { OverloadTrial, TrialContext } from "./trial.ts";
import { LONG_MS, openSessions, reads } from "./wire-sessions.ts";

const RECURSIVE = 1;

/** A server keeps one watch per connection and znode, however often the connection sets it. */
async function oneZnode({ port, client, size, reaches }: TrialContext): Promise<string> {
  await client.create("/hot");
  const requests = reads("/hot", true, 100);
  const sessions = await openSessions(port, size(10_000), LONG_MS, (session) => {
    session.send(requests);
    return session.ping();
  });
  await reaches("watch_count", sessions.length);
  await client.set("/hot", "");
  await client.delete("/hot");
  await forEachIndex(sessions.length, 200, (i) => sessions[i]!.closeSession());
  assert(
    sessions.every(({ pendingEvents }) => pendingEvents.length === 1),
    "a connection did not get exactly one event",
  );
  return `${count(sessions.length * 100)} watch requests of ${count(sessions.length)} connections; each gets one event`;
}

async function oneConnection({ port, client, size, reaches }: TrialContext): Promise<string> {
  const watches = size(1_000) * 1_000;
  const session = await WireClient.connect(port, { timeoutMs: LONG_MS });
  const watch = (i: number): Buffer =>
    frame(requestBytes(1, OpCode.exists, ExistsRequest, { path: `/w${i}`, watch: true }));
  for (let first = 0; first < watches; first += 1_000) {
    session.send(Buffer.concat(Array.from({ length: 1_000 }, (_, i) => watch(first + i))));
    await session.ping();
  }
  await reaches("watch_count", watches);
  await client.create("/w7");
  assert.equal((await session.nextEvent()).path, "/w7");
  await session.closeSession();
  return `one connection watches ${count(watches)} paths and then closes`;
}

/** Events are not replies, so the server cannot stop them by pausing its reads from the client. */
async function stalledWatcher({ port, client, logs, reaches }: TrialContext): Promise<string> {
  const { path } = await client.create(`/${"x".repeat(100_000)}`);
  const session = await WireClient.connect(port, { timeoutMs: LONG_MS });
  await session.request(OpCode.addWatch, AddWatchRequest, { path: "/", mode: RECURSIVE });
  session.socket.pause();
  await forEachIndex(1_600, 4, () => client.set(path, ""));
  await logs(/wait for a client that does not read/);
  await reaches("watch_count", 0);
  session.destroy();
  const { sessionId, passwd } = session.session;
  await (await WireClient.connect(port, { sessionId, passwd: passwd! })).closeSession();
  await client.delete(path);
  return "a watcher reads none of 160 MB of events; the server closes its connection and logs why";
}

/** Very many watches, and events that nobody reads. */
export const WATCH_TRIALS: readonly OverloadTrial[] = [
  { name: "watched-znode", run: oneZnode },
  { name: "watched-paths", run: oneConnection },
  { name: "deaf-watcher", run: stalledWatcher },
];
