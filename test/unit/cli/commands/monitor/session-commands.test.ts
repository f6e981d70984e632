import { afterEach, expect, test, vi } from "vitest";
import { Client } from "../../../../../src/client/client.ts";
import { parseAcl } from "../../../../../src/client/index.ts";
import { SessionDirectory } from "../../../../../src/monitor/sessions/session-directory.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";
import { startWithAdmin } from "../../../../support/servers/admin-server.ts";

afterEach(() => void vi.restoreAllMocks());

const IDLE = {
  id: "0x1",
  name: null,
  connection: null,
  isDisconnected: false,
  isDashboard: false,
  ephemerals: 0,
  watches: null,
  holdsUp: 0,
  waitsFor: 0,
  leads: 0,
  standsBy: 0,
};
const connection = {
  address: "app:1",
  member: "zk1",
  connectedMs: 2600,
  timeoutMs: 4000,
  idleMs: 0,
  packets: 7,
  requestsPerS: null,
  outstanding: 0,
};
const BUSY = {
  ...IDLE,
  name: "web",
  connection,
  ephemerals: 3,
  watches: 2,
  holdsUp: 1,
  waitsFor: 1,
  leads: 1,
  standsBy: 1,
};
const STATE = "blocks 1, waits for a lock, leads, standby";

async function start(listing: object = {}) {
  const { server, client } = await startWithAdmin({ "4lw.commands.whitelist": "*" });
  const list = vi
    .spyOn(SessionDirectory.prototype, "list")
    .mockResolvedValue({ sessions: [], total: 0, notes: ["A note."], isListed: true, ...listing });
  const detail = vi.spyOn(SessionDirectory.prototype, "detail").mockResolvedValue(null);
  const run = async (...args: string[]) => {
    const { code, out, err } = await runMenagerie([
      "sessions",
      ...args,
      "--server",
      `127.0.0.1:${server.clientPort}`,
    ]);
    return { code, err, lines: out.replace(/ {2,}/g, "|").split("\n").slice(0, -1) };
  };
  return { run, list, detail, client };
}

test("the list tells zero from unknown, and says what it leaves out", async () => {
  const sessions = [BUSY, IDLE, { ...IDLE, isDisconnected: true }];
  const { run, list } = await start({ sessions, total: 4 });
  const err = "A note.\nThese are 3 of 4 sessions. Add a text to narrow the list.\n";
  expect(await run("list", "web")).toEqual({
    code: 0,
    err,
    lines: [
      "SESSION|NAME|CLIENT|SERVER|AGE S|EPHEMERALS|WATCHES|STATE",
      `0x1|web|app:1|zk1|3|3|2|${STATE}`,
      "0x1|-|-|-|-|0|-|-",
      "0x1|-|-|-|-|0|-|disconnected",
    ],
  });
  expect(list.mock.calls[0]![0]).toBe("web");
  expect(await run("list", "--json")).toEqual({
    code: 0,
    err,
    lines: sessions.map((each) => JSON.stringify(each)),
  });
});

test.each([
  [true, 0],
  [false, 1],
])("an empty list (a member has answered: %s) exits with %i", async (isListed, code) => {
  const { run } = await start({ isListed });
  expect(await run("list")).toMatchObject({ code, err: "A note.\n" });
});

test("show prints every fact, and counts the hidden paths", async () => {
  const { run, detail } = await start();
  detail.mockResolvedValue({
    summary: BUSY,
    ephemerals: ["/e"],
    watches: ["/v", "/w"],
    waitsFor: [{ path: "/a", session: "0x2", address: "app:2" }],
    holdsUp: [{ path: "/b", session: "0x3", address: null }],
    elections: [
      { path: "/c", isLeader: true },
      { path: "/d", isLeader: false },
    ],
  });
  expect((await run("show", "1")).lines).toEqual([
    "Session|0x1",
    "Name|web",
    `State|${STATE}`,
    "Client|app:1",
    "Server|zk1",
    "Connected|3 s ago",
    "Timeout|4000 ms",
    "Requests|7 received, 0 queued",
    "Ephemerals|/e",
    "|(2 not shown)",
    "Watches|/v",
    "|/w",
    "Waits for|/a: 0x2 app:2",
    "Blocks|/b: 0x3",
    "Elections|/c: leader",
    "|/d: standby",
  ]);
});

test.each([
  ["0xFF00000000000001", /session 0xff00000000000001\..*\nA note/],
  ["0x0a", /session 0xa\./],
  ["9223372036854775807", /session 0x7fffffffffffffff\./],
  ["ff", /not a session id/],
])("show %s fails with %s", async (id, message) => {
  const { run } = await start();
  expect(await run("show", id)).toMatchObject({ code: 1, err: expect.stringMatching(message) });
});

test("the caller's login decides which paths are shown", async () => {
  const { run, detail, client } = await start();
  const ann = await client({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  for (const path of ["/a", "/a/b"]) await ann.create(path, { acl: parseAcl("auth::cdrwa") });
  const shown: string[][] = [];
  detail.mockImplementation(async (_, isReadable) => {
    shown.push([...(await isReadable(["/a/b"]))]);
    return null;
  });
  await run("show", "1");
  await run("show", "1", "--auth", "ann:s3cr3t");
  expect(shown).toEqual([[], ["/a/b"]]);
});

test("all checks of permissions share one session, which is closed", async () => {
  const { run, detail } = await start();
  const opened = vi.spyOn(Client.prototype, "when");
  detail.mockImplementation(async (_, isReadable) => {
    opened.mockClear();
    await Promise.all([isReadable(["/a"]), isReadable(["/b"])]);
    return null;
  });
  await run("show", "1");
  expect([...new Set(opened.mock.contexts)].map((client) => (client as Client).state)).toEqual(["closed"]);
});

test("a session is ended on the server that has it", async () => {
  const settings = { "4lw.commands.whitelist": "*" };
  const servers = [await startWithAdmin(settings), await startWithAdmin(settings)];
  const { session } = await servers[1]!.client();
  const addresses = servers.map(({ server }) => `127.0.0.1:${server.clientPort}`).join();
  expect(
    await runMenagerie([
      "sessions",
      "end",
      String(session!.id),
      "--server",
      addresses,
      "--auth",
      "super:super-s3cr3t",
    ]),
  ).toMatchObject({ code: 0, out: `Ended the session ${session!.id}.\n` });
});
