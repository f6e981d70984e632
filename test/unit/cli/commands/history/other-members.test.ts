import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { withOrigins } from "../../../../../src/cli/commands/history/other-members.ts";
import { Client } from "../../../../../src/client/client.ts";
import { connect, parseAcl } from "../../../../../src/client/index.ts";
import type { ChangeLine } from "../../../../../src/protocol/history.ts";
import { zxidText } from "../../../../../src/protocol/zxid.ts";
import { fakeWords, systemError } from "../../../../support/cli/fake-system.ts";
import { startStandalone } from "../../../../support/cli/flag-servers.ts";
import { collect, NEVER_ABORTED } from "../../../../support/clients/action-world.ts";
import { InProcessEnsemble } from "../../../../support/servers/in-process-ensemble.ts";

const changeAt = (zxid: string): ChangeLine => ({
  type: "change",
  kind: "create",
  session: "0x1",
  zxid,
  time: "2030-01-31T04:00:00.000Z",
  path: "/a",
  before: null,
  after: null,
});

test("history lists a change of unknown origin when the servers come from DNS SRV records", async () => {
  const change = changeAt("0x2");
  async function* own() {
    yield change;
  }
  const query = withOrigins(own, "dns-srv://zk.invalid", {}, new AbortController().signal);
  const lines = [];
  for await (const line of query({ queryType: "changes", path: "/a" })) lines.push(line);
  expect(lines).toEqual([change]);
});

test("a member whose history begins after one change is still asked about the next", async () => {
  const ensemble = await InProcessEnsemble.create(3, { "history.recordClients": "true" });
  onTestFinished(() => ensemble.end());
  await ensemble.start();
  const leader = await ensemble.untilServing();
  const renewed = ensemble.ids.find((id) => id !== leader)!;
  const addressOf = (id: number) => `127.0.0.1:${ensemble.member(id).clientPort}`;
  const changes: ChangeLine[] = [];
  const createThrough = async (id: number, path: string) => {
    await using zk = await connect(addressOf(id));
    await zk.create(path);
    changes.push({ ...changeAt(zxidText(zk.lastZxid)), path, session: `0x${id}` });
  };
  await createThrough(leader, "/before");
  await ensemble.stop(renewed);
  ensemble.wipe(renewed);
  // A leader sends a new member the log as long as all of it is in memory.
  await using writer = await connect(addressOf(leader));
  await Promise.all(Array.from({ length: 600 }, () => writer.set("/before", null)));
  await ensemble.start(renewed);
  await ensemble.untilServing();
  await createThrough(renewed, "/after");
  async function* own() {
    yield* changes;
  }
  const query = withOrigins(own, ensemble.ids.map(addressOf).join(), {}, NEVER_ABORTED);
  expect(await collect(query({ queryType: "changes", path: "/" }))).toMatchObject([
    { path: "/before", addresses: ["127.0.0.1"] },
    { path: "/after", addresses: ["127.0.0.1"] },
  ]);
});

describe("with another server that has served the author", () => {
  let servers: Awaited<ReturnType<typeof startStandalone>>[];
  let change: ChangeLine;
  beforeAll(async () => {
    // The first server rejects every query, because it has not reached the zxid of the change.
    servers = [await startStandalone(), await startStandalone({ "history.recordClients": "true" })];
    const { zk } = servers[1]!;
    await zk.addAuth("digest", "ann:s3cr3t");
    for (let count = 0; count < 20; count++) await zk.set("/", null);
    await zk.create("/app");
    await zk.create("/app/a", { acl: parseAcl("auth::cdrwa") });
    change = changeAt(zxidText(zk.lastZxid));
  });
  afterAll(() => Promise.all(servers.map((server) => server.close())));

  const bySessions = (length: number, fields: object) =>
    Array.from({ length }, (_, at) => ({ ...change, session: `0x10${at}`, ...fields }));

  /** Completes these lines, and counts the queries that each server has received for them. */
  async function completed(lines: object[], named = servers) {
    const sync = vi.spyOn(Client.prototype, "sync");
    onTestFinished(() => sync.mockRestore());
    async function* own() {
      yield* lines as ChangeLine[];
    }
    const connectString = `${named.map(({ address }) => address).join()}/app`;
    const query = withOrigins(
      own,
      connectString,
      { auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] },
      NEVER_ABORTED,
    );
    const result = await collect(query({ queryType: "changes", path: "/" }));
    const clients = sync.mock.contexts as Client[];
    expect(clients.filter(({ state }) => state !== "closed")).toEqual([]);
    const queries = [...new Set(clients)].map((client) => clients.filter((each) => each === client).length);
    return { result, queries };
  }

  test("each session is looked up once, as the user and below the chroot, and a server that fails is not asked again", async () => {
    const lines = [change, change, { ...change, session: "0x2" }];
    expect(await completed(lines)).toEqual({
      result: lines.map((line) => ({ ...line, users: ["ann"], addresses: ["127.0.0.1"] })),
      queries: [1, 2],
    });
  });

  test("nobody is asked about a known origin or the server's own changes, or if there is only one server", async () => {
    const lines = [{ ...change, addresses: ["192.0.2.1"] }, { ...change, session: "0x0" }, { type: "note" }];
    expect(await completed(lines)).toMatchObject({ result: lines, queries: [] });
    expect(await completed([change], servers.slice(1))).toMatchObject({ result: [change], queries: [] });
  });

  test("the name of the client comes with its origin", async () => {
    await using zk = await connect(servers[1]!.address, { name: "billing" });
    await zk.create("/app/named");
    const { result } = await completed([{ ...change, path: "/named", zxid: zxidText(zk.lastZxid) }]);
    expect(result).toMatchObject([{ clientName: "billing" }]);
  });

  test("servers that are down cost only the origin", async () => {
    fakeWords(() => systemError("ECONNREFUSED"));
    expect(await completed([change])).toEqual({ result: [change], queries: [] });
  });

  test("the search ends after ten sessions in a row that no server knows", async () => {
    const unknown = bySessions(21, { path: "/unknown" });
    expect((await completed([...unknown.slice(0, 9), change, ...unknown.slice(9)])).queries).toEqual([1, 20]);
  });
});
