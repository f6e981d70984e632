import assert from "node:assert/strict";
import { FRAME_BYTES_MAX } from "../../src/protocol/frame.ts";
import { frame, WireClient } from "../../test/support/clients/wire-client.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";
import { count, MIB } from "../reports/report.ts";
import { startHelper } from "./helpers.ts";
import { BASELINE_SESSIONS, type OverloadTrial, type TrialContext } from "./trial.ts";
import { LONG_MS, openSessions, reads, SHORT_MS } from "./wire-sessions.ts";

const EPHEMERAL = 1;
const SNAP_COUNT = 200;
const REJECTION_MS_MAX = 5_000;

/** While the connections are open, the server must start new logs and snapshots, which needs file descriptors. */
async function staySilent(
  { port, client, logs }: TrialContext,
  connections: number,
  rejection?: RegExp,
): Promise<string> {
  const helpers = await Promise.all([0, 1].map(() => startHelper("silence", port, connections / 2)));
  await forEachIndex(3 * SNAP_COUNT, 10, () => client.set("/", ""));
  const results = await Promise.all(helpers.map((finish) => finish()));
  const reset = results[0]!.reset + results[1]!.reset;
  const closed = results[0]!.closed + results[1]!.closed;
  const slowest = (field: "slowestResetMs" | "slowestCloseMs"): number =>
    Math.max(...results.map((each) => each[field]));
  assert.equal(reset + closed, connections, "some connections did not reach the server");
  assert(slowest("slowestResetMs") < REJECTION_MS_MAX, "a rejection was slow");
  await logs(rejection ?? /nothing was received for more than/);
  const rejected =
    reset === 0 ? "" : `, ${count(reset)} refused within ${count(slowest("slowestResetMs"))} ms`;
  return `${count(closed)} silent connections closed within ${count(slowest("slowestCloseMs") / 1000)} s${rejected}`;
}

async function halfFrames({ port, size, logs }: TrialContext): Promise<string> {
  const largest = frame(Buffer.alloc(FRAME_BYTES_MAX));
  // Most stop inside the length or just after it. Every tenth sends half a megabyte.
  const part = (i: number): Buffer => largest.subarray(0, i % 10 === 0 ? largest.length / 2 : i % 10);
  const connections = await openSessions(port, size(2_500), SHORT_MS, (session, i) => session.send(part(i)));
  await forEachIndex(size(2_500), 100, async (i) => {
    const connection = await WireClient.open(port);
    connections.push(connection);
    connection.send(part(i));
  });
  // An occasional byte must not keep a connection alive.
  const drip = setInterval(() => connections.at(-1)!.send(Buffer.of(0)), 200);
  await Promise.all(connections.map(({ closed }) => closed)).finally(() => clearInterval(drip));
  await logs(/nothing was received for more than/);
  return `${count(connections.length)} connections with part of a 1 MiB frame, all closed by the server`;
}

async function stalledReaders({ port, client, size, reaches }: TrialContext): Promise<string> {
  await client.create("/large", { data: Buffer.alloc(1_000_000) });
  const requests = reads("/large", false, 10_000);
  const sessions = await openSessions(port, size(200), SHORT_MS, ({ socket }) => socket.pause());
  for (const session of sessions) session.send(requests);
  await reaches("global_sessions", BASELINE_SESSIONS);
  await reaches("num_alive_connections", BASELINE_SESSIONS + 1);
  for (const session of sessions) session.destroy();
  await client.delete("/large");
  return `${sessions.length} clients ask for 10 GB each and read nothing; their sessions expire`;
}

/** No timeout helps here, because the sessions are long. Only the limit on the total bounds the server's memory. */
async function stuckHerd({ port, client, size, logs }: TrialContext): Promise<string> {
  await client.create("/large", { data: Buffer.alloc(1_000_000) });
  const requests = [reads("/large", false, 100), frame(Buffer.alloc(FRAME_BYTES_MAX)).subarray(0, -1)];
  const sessions = await openSessions(port, Math.max(100, size(1_000)), LONG_MS, ({ socket }) =>
    socket.pause(),
  );
  const states: string[] = [];
  client.on("state", (state) => states.push(state));
  for (const [i, session] of sessions.entries()) {
    session.send(requests[i % 2]!);
    await client.get("/large");
  }
  await logs(/limit maxClientBacklogBytes/);
  assert.deepEqual(states, [], "a client that reads its large replies lost its connection");
  await forEachIndex(sessions.length, 100, async (i) => {
    const { sessionId, passwd } = sessions[i]!.session;
    sessions[i]!.destroy();
    await (await WireClient.connect(port, { sessionId, passwd: passwd! })).closeSession();
  });
  await client.delete("/large");
  return `${count(sessions.length)} clients each leave a megabyte or more unread or unfinished; the oldest are closed`;
}

async function sessionFlood({ port, size }: TrialContext): Promise<string> {
  const sessions = size(50_000);
  await forEachIndex(sessions, 500, async (i) => {
    const session = await WireClient.connect(port, { timeoutMs: 2 * SHORT_MS });
    assert.equal((await session.create(`/e${i}`, undefined, EPHEMERAL)).err, 0);
    session.socket.resetAndDestroy();
  });
  return `${count(sessions)} sessions, 500 at a time, create an ephemeral znode and vanish; all expire`;
}

async function neverPings({ port, size, reaches }: TrialContext): Promise<string> {
  const lifetimes: Promise<number>[] = [];
  const [first] = await openSessions(port, size(1_000), SHORT_MS, async (session, i) => {
    const start = performance.now();
    lifetimes.push(session.closed.then(() => performance.now() - start));
    assert.equal((await session.create(`/e${i}`, undefined, EPHEMERAL)).err, 0);
  });
  const ms = (await Promise.all(lifetimes)).sort((a, b) => a - b);
  assert(ms[0]! > SHORT_MS * 0.95, `a session ended after only ${count(ms[0]!)} ms`);
  await reaches("global_sessions", BASELINE_SESSIONS);
  const again = await WireClient.connect(port, {
    sessionId: first!.session.sessionId,
    passwd: first!.session.passwd!,
  });
  assert.equal(again.session.timeOut, 0, "an expired session was resumed");
  return `${count(ms.length)} sessions of ${count(SHORT_MS)} ms end after ${count(ms[0]!)} to ${count(ms.at(-1)!)} ms`;
}

/** Clients that hold connections or sessions without using them properly. */
export const CONNECTION_TRIALS: readonly OverloadTrial[] = [
  {
    name: "silent",
    config: { snapCount: SNAP_COUNT },
    run: (target) => staySilent(target, target.size(20_000)),
  },
  {
    name: "one-address",
    config: { maxClientCnxns: 60 },
    run: (target) => staySilent(target, target.size(20_000), /maxClientCnxns = 60/),
  },
  {
    name: "open-files",
    config: { snapCount: SNAP_COUNT },
    launcher: ["prlimit", "--nofile=256"],
    run: (target) => staySilent(target, 1_000, /refused a connection.*ulimit -n/),
  },
  { name: "half-frames", run: halfFrames },
  { name: "deaf-readers", peakMibMax: 800, run: stalledReaders },
  { name: "stuck-crowd", config: { maxClientBacklogBytes: 64 * MIB }, peakMibMax: 600, run: stuckHerd },
  { name: "session-flood", run: sessionFlood },
  { name: "no-pings", run: neverPings },
];
