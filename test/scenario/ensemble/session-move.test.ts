import { afterAll, beforeAll, expect, test } from "vitest";
import { connect, parseAcl, type WatchEvent } from "../../../src/client/index.ts";
import { Lock } from "../../../src/recipes/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";

const WAIT_MS = 60_000;
const SESSION = { sessionTimeoutMs: 40_000, serverOrder: "asListed" } as const;
let ensemble: EnsembleProcesses;

beforeAll(async () => {
  const config = { tickTime: 2000, "leaderChange.holdTime": 10_000, "leaderChange.detectionTime": 0 };
  const members = ["menagerie", "menagerie", "menagerie"] as const;
  ensemble = await EnsembleProcesses.start({ members, config });
}, 120_000);

afterAll(async () => {
  await ensemble?.dispose();
});

const beginningWith = (first: ServerProcess): string =>
  [first, ...ensemble.members.filter((member) => member !== first)].map(({ address }) => address).join(",");

test.each([
  ["follower", "stop"],
  ["follower", "kill"],
  ["leader", "stop"],
  ["leader", "kill"],
] as const)("a busy client notices nothing of its %s's %s", { timeout: 180_000 }, async (role, fault) => {
  await ensemble.heal();
  const leader = await ensemble.leader();
  const server = role === "leader" ? leader : ensemble.members.find((member) => member !== leader)!;
  const top = `/${role}-${fault}`;
  const auth = [{ scheme: "digest", auth: "alice:s3cr3t" }];
  await using zk = await connect(beginningWith(server), { ...SESSION, auth });
  await using plain = await connect(beginningWith(server), { ...SESSION, failover: "reconnect" });
  const states = { zk: [] as string[], plain: [] as string[] };
  zk.on("state", (state) => states.zk.push(state));
  plain.on("state", (state) => states.plain.push(state));
  await zk.create(top, { acl: parseAcl("auth::cdrwa") });
  const lock = await new Lock(zk, `${top}-lock`).acquire();
  const events: (WatchEvent | { type: "gap" })[] = [];
  const watch = await zk.watch(top, { mode: "persistent-recursive" });
  void (async () => {
    for await (const event of watch) events.push(event);
  })();

  // Each worker pipelines a read, a write of the same znode and a sequential create.
  const expected: WatchEvent[] = [];
  let versions = 0;
  let isEnding = false;
  const work = async (): Promise<void> => {
    while (!isEnding) {
      const version = versions++;
      const [read, stat, created] = await Promise.all([
        zk.get(top),
        zk.set(top, "x"),
        zk.create(`${top}/n`, { mode: "persistent-sequential" }),
      ]);
      const path = `${top}/n${String(version).padStart(10, "0")}`;
      expect([read.stat.version, stat.version, created.path]).toEqual([version, version + 1, path]);
      expected.push(
        { type: "dataChanged", path: top, zxid: stat.mzxid },
        { type: "created", path, zxid: created.zxid },
      );
    }
  };
  const workers = Promise.all(Array.from({ length: 8 }, work));
  const progress = (wanted = versions + 24) =>
    Promise.race([workers, until("more rounds", () => versions >= wanted, WAIT_MS)]);
  await progress();
  expect(zk.server).toBe(server.address);
  await server[fault]();
  await progress();
  isEnding = true;
  await workers;

  expect(zk.server).not.toBe(server.address);
  expect((await zk.children(top)).children).toHaveLength(versions);
  await until("the events are consumed", () => events.length >= expected.length, WAIT_MS);
  expect(events).toEqual(expected);
  expect(lock.isHeld).toBe(true);
  await until("the other client has reconnected", () => states.plain.length === 2, WAIT_MS);
  expect(states).toEqual({ zk: [], plain: ["suspended", "connected"] });
});
