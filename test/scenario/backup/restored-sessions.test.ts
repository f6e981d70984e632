import { expect, test } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { epochOf } from "../../../src/protocol/zxid.ts";
import { commandsOf } from "../../support/clients/backup-commands.ts";
import { newDisk } from "../../support/data/storage.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";

const ENTRIES = { extendedTypesEnabled: "true" };
const namesOf = async (zk: Client) => [...(await zk.children("/a")).children].sort();

/** A server whose backup has a lock that was released since. */
async function backedUp() {
  const disk = newDisk();
  const fixture = await startWithAdmin(ENTRIES, { disk });
  const zk = await fixture.client();
  await zk.create("/a");
  await zk.create("/a/lock", { mode: "ephemeral" });
  await zk.create("/a/container", { mode: "container" });
  await zk.create("/a/ttl", { mode: "persistent-ttl", ttlMs: 3_600_000 });
  const run = commandsOf(disk, `127.0.0.1:${fixture.server.adminPort}`);
  expect(await run("backup")).toMatch(/^exit 0/);
  const snapshot = await fixture.snapshot();
  await zk.delete("/a/lock");
  return { ...fixture, disk, run, snapshot };
}

test.each([
  [{}, ["container", "ttl"]],
  [{ keepSessions: true }, ["container", "lock", "ttl"]],
])("a restore into a running server with %j leaves %j, also after a restart", async (flags, names) => {
  const { run, client, server, disk } = await backedUp();
  expect(await run("restore", { yes: true, ...flags })).toMatch(/^exit 0/);
  const zk = await client();
  expect(await namesOf(zk)).toEqual(names);
  expect(epochOf((await zk.create("/b")).stat.czxid)).toBe(0);
  await server.close();
  const restarted = await startWithAdmin(ENTRIES, { disk });
  expect(await namesOf(await restarted.client())).toEqual(names);
  expect((await restarted.command("monitor")).digest_mismatches_count).toBe(0);
});

test.each([
  [{ keepSessions: true }, ["container", "lock", "ttl"], 1],
  [{}, ["container", "ttl"], 1001],
])("a restore into a directory with %j leaves %j", async (flags, names, epoch) => {
  const { run, disk } = await backedUp();
  expect(await run("restore", { dataDir: "/new", ...flags })).toMatch(/^exit 0/);
  const restored = await startWithAdmin({ ...ENTRIES, dataDir: "/new" }, { disk });
  const zk = await restored.client();
  expect(await namesOf(zk)).toEqual(names);
  expect(epochOf((await zk.create("/b")).stat.czxid)).toBe(epoch);
  expect((await restored.command("monitor")).digest_mismatches_count).toBe(0);
});

test("a restore into a new server skips the epochs that the lost one may have had", async () => {
  const { disk } = await backedUp();
  const { server, client } = await startWithAdmin({ ...ENTRIES, dataDir: "/new" }, { disk });
  expect(await commandsOf(disk, `127.0.0.1:${server.adminPort}`)("restore", { yes: true })).toMatch(
    /^exit 0/,
  );
  expect(epochOf((await (await client()).create("/b")).stat.czxid)).toBe(1001);
});

test.each([
  ["", 1001],
  ["?keep_sessions=true", 0],
])("the admin command restore%s continues in epoch %i on a new server", async (query, epoch) => {
  const { disk, snapshot } = await backedUp();
  const { restore, client } = await startWithAdmin({ ...ENTRIES, dataDir: "/new" }, { disk });
  await restore(snapshot, query);
  expect(epochOf((await (await client()).create("/b")).stat.czxid)).toBe(epoch);
});

test.each([
  ["", ["container", "ttl"]],
  ["?keep_sessions=true", ["container", "lock", "ttl"]],
])("the admin command restore%s leaves %j", async (query, names) => {
  const { restore, snapshot, client, command } = await backedUp();
  await restore(snapshot, query);
  const zk = await client();
  expect(await namesOf(zk)).toEqual(names);
  expect(epochOf((await zk.create("/b")).stat.czxid)).toBe(0);
  expect((await command("monitor")).digest_mismatches_count).toBe(0);
});

test("a restore into a running server knows its own backup by the last txn, once the first ones are purged", async () => {
  const disk = newDisk();
  const first = await startWithAdmin({}, { disk });
  await (await first.client()).create("/a");
  await first.snapshot();
  await first.server.close();
  // A start begins a new log.
  const { server, client } = await startWithAdmin({}, { disk });
  await disk.remove("/data/version-2/log.1");
  await disk.remove("/data/version-2/snapshot.0");
  const zk = await client();
  const run = commandsOf(disk, `127.0.0.1:${server.adminPort}`);
  await zk.set("/a", "saved");
  // A backup of the files does not record the running server's tree.
  expect(await run("backup", { dataDir: "/data" })).toMatch(/^exit 0/);
  await zk.delete("/a");
  await zk.create("/a");
  expect(await run("restore", { yes: true })).toMatch(/^exit 0.*change \/a/s);
});
