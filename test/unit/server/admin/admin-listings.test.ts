import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { Perms } from "../../../../src/core/auth/perms.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { authorizeCaller } from "../../../../src/server/admin/authorize-caller.ts";
import { endSession } from "../../../../src/server/admin/end-session.ts";
import {
  ephemeralsOf,
  sessionsOf,
  watchersOf,
  watchesByPathOf,
  watchesBySessionOf,
} from "../../../../src/server/admin/listings.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { newMachine } from "../../../support/core/pipeline-parts.ts";
import { override } from "../../../support/override.ts";
import { adminContext, CALLER } from "../../../support/servers/server-parts.ts";

test("listings continue after a hidden path and after a connection that has closed meanwhile", () => {
  const harness = new CoreHarness();
  const clients = [harness.connect(), harness.connect(), harness.connect()];
  for (const [at, client] of clients.entries()) zk.create(client, `/${at}`, { flags: 1 });
  for (const client of clients) for (const path of ["/0", "/1"]) zk.exists(client, path, true);
  zk.getChildren(clients[1]!, "/1", true);
  const { watches, database } = harness.machine;
  const open = new Map([...harness.machine.connections].slice(1));
  const shows = (path: string) => path !== "/0";
  const sessionIds = [...open.values()].map(({ sessionId }) => sessionId);
  expect([...ephemeralsOf(database.tree, shows).sessions].map(({ paths }) => [...paths])).toEqual([
    ["/1"],
    ["/2"],
  ]);
  expect([...watchesByPathOf(watches, open, shows)]).toEqual([{ path: "/1", sessionIds }]);
  expect(
    [...watchesBySessionOf(watches, open, shows)].map((each) => ({ ...each, paths: [...each.paths] })),
  ).toEqual(sessionIds.map((sessionId) => ({ sessionId, paths: ["/1"] })));
  expect([...watchersOf(watches, open, "/1").values()].map((scopes) => scopes.length)).toEqual([2, 1]);
});

test("a listing checks each path of a session once, and only when its turn comes", () => {
  const harness = new CoreHarness();
  const client = harness.connect();
  for (const path of ["/0", "/1", "/2", "/3"]) {
    zk.create(client, path, { flags: 1 });
    zk.exists(client, path, true);
  }
  const { watches, database, connections } = harness.machine;
  const shows = vi.fn((path: string) => path !== "/0");
  for (const [session] of [
    ephemeralsOf(database.tree, shows).sessions,
    watchesBySessionOf(watches, connections, shows),
  ]) {
    expect(shows.mock.calls.length).toBeLessThanOrEqual(2);
    expect([...session!.paths].sort()).toEqual(["/1", "/2", "/3"]);
    expect(shows).toHaveBeenCalledTimes(4);
    shows.mockClear();
  }
});

test("a follower lists global sessions in the order of their whole ids", () => {
  const ids = [new Int64(1, 5), new Int64(1, -1), new Int64(2, 0)];
  const sessions = () => [{ id: new Int64(1, 6), isLocal: true }, ...ids.toReversed().map((id) => ({ id }))];
  expect(sessionsOf(newMachine({ sessions: { sessions } }).sessions, "follower", false).global).toMatchObject(
    {
      sessions: ids.map((id) => ({ id })),
    },
  );
});

test.each([
  [true, "ended"],
  [false, "unconfirmed"],
])("the end of a session (committed: %s) is reported as %s", async (isCommitted, outcome) => {
  const [clock, harness] = [new VirtualClock(), new CoreHarness()];
  harness.connect();
  const { machine } = harness;
  const id = [...machine.connections.values()][0]!.sessionId;
  if (isCommitted) clock.after(1000, () => override(machine.database, { sessions: { has: () => false } }));
  const context = adminContext({
    ports: { clock, timer: clock },
    gateway: { endSession: () => override(machine.sessions, { get: () => undefined }) },
    machine: () => machine,
  });
  expect(await clock.runUntil(endSession(context, id, CALLER))).toBe(outcome);
});

test.each([1, 2, 4, 8, 16])("a caller that lacks only the permission %i does not have all", (missing) => {
  const harness = new CoreHarness();
  zk.setAcl(harness.connect(), "/", [{ perms: Perms.ALL - missing, id: { scheme: "world", id: "anyone" } }]);
  const caller = { scheme: "digest", credential: "user:password", remoteHost: "127.0.0.1" };
  expect(
    [Perms.ALL, Perms.ALL - missing].map((perms) => authorizeCaller(caller, perms, "/", harness.machine)),
  ).toEqual(["unauthorized", "authorized"]);
});
