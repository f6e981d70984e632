import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { describe, expect, onTestFinished, test } from "vitest";
import { runZkCli } from "../../../src/cli/shell/run-zk-cli.ts";
import { type Client, CREATOR_ACL, connect, OPEN_ACL, op, parseAcl } from "../../../src/client/index.ts";
import { markerOf, REDACTIONS_PATH } from "../../../src/core/access/redactions.ts";
import { dashboardPlugin } from "../../../src/dashboard/embedded.ts";
import type { RunningServer } from "../../../src/server/running-server.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { eventStream } from "../../support/clients/event-stream.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { runHistoricalCommand } from "../../support/history/run-command.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

const SUPER = "super:super-s3cr3t";
const ENTRIES = {
  "admin.enableServer": "true",
  "admin.trustLocalCallers": "true",
  "admin.serverAddress": "127.0.0.1",
  "admin.serverPort": "0",
  "DigestAuthenticationProvider.superDigest": "super:Ps11f8d5LQmpkXdHJn/KkZ+qgqY=",
  forceSync: "no",
};
const WAYS = ["feed", "/v1/watch", "history", "get --at", "diff", "undo", "/v1/history", "dashboard"];
/** An undo does not replace a znode that has been created again. */
const WAYS_BUT_UNDO = WAYS.filter((way) => way !== "undo");

const addressOf = (server: RunningServer) => `127.0.0.1:${server.clientPort}`;
const as = (auth: string) => ({ auth: [{ scheme: "digest", auth }] });
const standalone = (entries = {}) =>
  startWithAdmin(
    { "admin.trustLocalCallers": "true", ...entries },
    { dashboard: async () => dashboardPlugin },
  );

async function clientOf(server: RunningServer, auth: string): Promise<Client> {
  const client = await connect(addressOf(server), as(auth));
  onTestFinished(() => client.close({ session: "keep" }));
  return client;
}

async function redact(address: string, args: string, auth = "ann:pw") {
  let output = "";
  const print = (text: string) => (output += text);
  const input = Readable.from([`addauth digest ${auth}\nredact ${args}\n`]);
  const code = await runZkCli(
    ["-server", address],
    {},
    { input, output: { out: print, err: print }, isTerminal: false },
  );
  return { code, output };
}

/** A value that was written to `path` by the txn `zxid`, and removed by the txn `removedBy`. */
interface Leak {
  readonly path: string;
  readonly zxid: number;
  readonly removedBy: number;
}

/** The access paths through which the user can read the word SECRET on this server. */
async function waysToRead(server: RunningServer, leaks: readonly Leak[], auth = SUPER): Promise<string[]> {
  await using zk = await connect(addressOf(server), as(auth));
  const { mzxid: end } = (await zk.create("/end", { mode: "persistent-sequential" })).stat;
  const seen = new Map(WAYS.map((way) => [way, ""]));
  const add = (way: string, text: string) => seen.set(way, seen.get(way) + text);
  const from = Math.min(...leaks.map(({ zxid }) => zxid)) - 1;
  for await (const { zxid, data } of zk.changes("/", { from })) {
    add("feed", Buffer.from(data ?? []).toString());
    if (zxid >= end) break;
  }
  const api = `http://127.0.0.1:${server.adminPort}/v1`;
  const headers = { authorization: `digest ${auth}` };
  for await (const { id, data = "" } of eventStream(`${api}/watch?path=/&recursive&from=${from}`, headers)) {
    add("/v1/watch", data);
    if (Number(id) >= end) break;
  }
  const dashboard = new DashboardCaller(server.adminPort!);
  const [user, password] = auth.split(":");
  await dashboard.signIn({ user, password });
  const run = async (way: string, line: string) =>
    add(way, (await runHistoricalCommand(`${line} --json --server ${addressOf(server)} --auth ${auth}`)).out);
  await run("history", "history / -R");
  for (const { path, zxid, removedBy } of leaks) {
    const at = String(zxid);
    await run("get --at", `get ${path} --at ${at}`);
    await run("undo", `undo ${String(removedBy)} --dry-run --partial`);
    for (const top of [path, "/"]) {
      await run("diff", `diff --from ${at} ${top}`);
      await run("undo", `undo --from ${at} --to ${String(removedBy)} ${top} --dry-run --partial`);
      for (const query of [`state?at=${at}&depth=-1`, "changes?depth=0"])
        add(
          "/v1/history",
          await (await fetch(`${api}/history/${query}&path=${encodeURIComponent(top)}`, { headers })).text(),
        );
      const historical = dashboard.call("past", { path: top, at, after: String(zxid - 1) });
      add("dashboard", await historical.then(JSON.stringify, String));
    }
  }
  return WAYS.filter((way) => seen.get(way)!.includes("SECRET"));
}

async function overwritten(zk: Client, path: string): Promise<Leak> {
  const { mzxid: zxid } = await zk.set(path, "SECRET");
  return { path, zxid, removedBy: (await zk.set(path, "harmless")).mzxid };
}

/** Each leaks a secret and removes it from the tree. */
const LEAKS: Record<string, (zk: Client) => Promise<Leak>> = {
  async "a znode with children"(zk) {
    await zk.multi([op.create("/app"), op.create("/app/child")]);
    return overwritten(zk, "/app");
  },
  async "a znode whose parent is deleted"(zk) {
    await zk.create("/gone");
    const { stat } = await zk.create("/gone/100%2F", { data: "SECRET" });
    await zk.multi([op.delete("/gone/100%2F"), op.delete("/gone")]);
    return { path: "/gone/100%2F", zxid: stat.czxid, removedBy: (await zk.exists("/"))!.pzxid };
  },
  async "an earlier znode at the same path"(zk) {
    const { stat } = await zk.create("/again", { data: "SECRET" });
    await zk.delete("/again");
    const removedBy = (await zk.exists("/"))!.pzxid;
    await zk.create("/again");
    return { path: "/again", zxid: stat.czxid, removedBy };
  },
  "the root": (zk) => overwritten(zk, "/"),
};

describe("redact", () => {
  test("prevents an undo that is planned from files from rewriting the value", async () => {
    const dataDir = temporaryDirectory("redact");
    onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
    const { server } = await startWithAdmin({ ...ENTRIES, dataDir }, { disk: createNodeDisk() });
    const zk = await clientOf(server, "ann:pw");
    await zk.create("/db");
    const { removedBy } = await overwritten(zk, "/db");
    await redact(addressOf(server), "/db");
    const from = `0x${(removedBy - 1).toString(16)}`;
    const where = `--data-dir ${dataDir} --server ${addressOf(server)}`;
    const { code, out } = await runHistoricalCommand(`undo --from ${from} /db --yes ${where}`);
    expect(out).toContain("has been redacted");
    expect(code).toBe(1);
    expect(Buffer.from((await zk.get("/db")).data!).toString()).toBe("harmless");
  });

  test.each(Object.entries(LEAKS))(
    "hides the secret of %s, whatever happens later",
    async (_name, leakIn) => {
      const { server } = await standalone();
      const zk = await clientOf(server, "ann:pw");
      // A reader keeps the changes in memory.
      await new DashboardCaller(server.adminPort!).call("changes");
      const leak = await leakIn(zk);
      expect(await waysToRead(server, [leak])).toEqual(leak.path === "/again" ? WAYS_BUT_UNDO : WAYS);
      expect(await redact(addressOf(server), leak.path)).toMatchObject({ code: 0 });
      expect(await waysToRead(server, [leak])).toEqual([]);
      if (leak.path !== "/") {
        if (await zk.exists(leak.path)) await zk.deleteAll(leak.path);
        await zk.create("/gone");
        await zk.create(leak.path);
      }
      for (const acl of [CREATOR_ACL, OPEN_ACL]) await zk.setAcl(leak.path, acl);
      expect(await waysToRead(server, [leak])).toEqual([]);
    },
  );

  test("applies on every member, from the logs and after restarts", async () => {
    const ensemble = await InProcessEnsemble.create(3, ENTRIES);
    onTestFinished(() => ensemble.end());
    const restartAll = async () => {
      for (const id of ensemble.ids) await ensemble.stop(id);
      await ensemble.start();
      await ensemble.untilServing();
    };
    await restartAll();
    const zk = await clientOf(ensemble.server(1), "ann:pw");
    await zk.create("/k");
    const leaks = [await overwritten(zk, "/k")];
    await zk.close();
    await restartAll();
    for (const id of ensemble.ids) expect(await waysToRead(ensemble.server(id), leaks)).toEqual(WAYS);
    await ensemble.stop(1);
    const follower = 5 - (await ensemble.untilServing());
    expect(await redact(addressOf(ensemble.server(follower)), "/k")).toMatchObject({ code: 0 });
    await ensemble.start(1);
    await ensemble.untilServing();
    for (const id of ensemble.ids) expect(await waysToRead(ensemble.server(id), leaks)).toEqual([]);
    await restartAll();
    for (const id of ensemble.ids) expect(await waysToRead(ensemble.server(id), leaks)).toEqual([]);
  }, 120_000);

  test("still applies when the log that recorded it is lost, and older logs have the secret", async () => {
    const dataDir = temporaryDirectory("redact");
    onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
    const logs = () => readdirSync(join(dataDir, "version-2")).filter((name) => name.startsWith("log."));
    const start = () => startWithAdmin({ ...ENTRIES, dataDir }, { disk: createNodeDisk() });
    const first = await start();
    const zk = await clientOf(first.server, "ann:pw");
    await zk.create("/k");
    const { zxid } = await overwritten(zk, "/k");
    await zk.close();
    await first.server.close();
    const older = logs();
    const second = await start();
    await redact(addressOf(second.server), "/k");
    await second.snapshot();
    await second.server.close();
    const lost = logs().filter((name) => !older.includes(name));
    expect(lost).not.toEqual([]);
    const third = await start();
    await (await third.client()).close();
    for (const name of lost) rmSync(join(dataDir, "version-2", name));
    const get = (source: string) => runHistoricalCommand(`get /k --at ${zxid} ${source}`);
    expect(await get(`--server ${addressOf(third.server)}`)).toMatchObject({
      code: 1,
      err: expect.stringContaining("has been redacted"),
    });
    expect((await get(`--data-dir ${dataDir}`)).out, "the files are not erased").toContain("SECRET");
  });

  test("keeps the current value, the children and the completeness of the feed", async () => {
    const { server } = await standalone({ skipACL: "yes" });
    const zk = await clientOf(server, "ann:pw");
    await zk.multi([op.create("/app"), op.create("/app/child", { data: "first" })]);
    const { mzxid: childChange } = await zk.set("/app/child", "second");
    // Both values of this txn have the same mzxid.
    await zk.multi([op.set("/app", "SECRET"), op.set("/app", "harmless")]);
    await redact(addressOf(server), "/app");
    const { mzxid } = await zk.set("/app", "mistake");
    const events: string[] = [];
    for await (const { zxid, path, data } of zk.changes("/app", { from: childChange })) {
      events.push(`${path} ${data && Buffer.from(data)}`);
      if (zxid === mzxid) break;
    }
    expect(events).toEqual(["/app null", "/app null", "/app harmless", "/app mistake"]);
    const run = (line: string) => runHistoricalCommand(`${line} --server ${addressOf(server)}`);
    for (const zxid of [mzxid, childChange])
      expect(await run(`undo ${zxid} --yes`)).toMatchObject({ code: 0 });
    expect(String((await zk.get("/app")).data)).toBe("harmless");
    expect(String((await zk.get("/app/child")).data)).toBe("first");
    expect((await run("history /app")).err).toContain("their values have been redacted");
    expect((await run(`get /app --at ${childChange}`)).err).toContain("has been redacted");
    const second = await overwritten(zk, "/app");
    await redact(addressOf(server), "/app");
    expect(await waysToRead(server, [second])).toEqual([]);
  });

  test("cannot be reverted, even by the super user", async () => {
    const { server } = await standalone();
    const zk = await clientOf(server, SUPER);
    await redact(addressOf(server), "/k");
    await zk.create("/later");
    expect(await runHistoricalCommand(`undo --from 1 / --yes --server ${addressOf(server)}`)).toMatchObject({
      code: 0,
    });
    expect(await zk.exists("/later")).toBeNull();
    expect(await zk.exists(markerOf("/k"))).not.toBeNull();
    for (const path of [markerOf("/k"), REDACTIONS_PATH]) {
      await expect(zk.delete(path)).rejects.toMatchObject({ code: "BADARGUMENTS" });
      await expect(zk.multi([op.delete(path)])).rejects.toMatchObject({ code: "BADARGUMENTS" });
    }
    for (const write of [
      () => zk.create(markerOf("/other"), { mode: "ephemeral" }),
      () => zk.create(markerOf("/other"), { mode: "container" }),
      () => zk.create(`${REDACTIONS_PATH}/other`),
      () => zk.create(`${markerOf("/k")}/child`),
      () => zk.set(markerOf("/k"), "data"),
    ])
      await expect(write()).rejects.toMatchObject({ code: "BADARGUMENTS" });
  });

  test("needs ADMIN on the root and on the znode, and reports when it has changed nothing", async () => {
    const { server } = await standalone();
    const ann = await clientOf(server, "ann:pw");
    const bob = await clientOf(server, "bob:pw");
    const shared = [...CREATOR_ACL, ...parseAcl("world:anyone:crw")];
    await ann.create("/ann", { acl: shared });
    const failure = (text: string) => ({ code: 1, output: expect.stringContaining(text) });
    const address = addressOf(server);
    for (const path of ["/ann", "/ann/gone/too"])
      expect(await redact(address, path, "bob:pw")).toMatchObject(failure("You need ADMIN"));
    expect(await redact(`${address}/ann`, "/k")).toMatchObject(failure("without a chroot"));
    expect(await redact(address, "/ann /other")).toMatchObject(failure("surplus arguments"));
    expect(await ann.exists(REDACTIONS_PATH)).toBeNull();
    expect(await redact(address, "/ann")).toMatchObject({ code: 0 });
    await expect(bob.set(markerOf("/ann"), "")).rejects.toMatchObject({ code: "NOAUTH" });
    await bob.setAcl("/", shared);
    expect(await redact(address, "/ann")).toMatchObject(failure("You need ADMIN"));
  });
});

test("an ACL hides a secret only from those it excludes, and only while it lasts or once the znode is deleted", async () => {
  const { server } = await standalone();
  const zk = await clientOf(server, "ann:pw");
  await zk.create("/k");
  const leaks = [await overwritten(zk, "/k")];
  await zk.setAcl("/k", CREATOR_ACL);
  expect(await waysToRead(server, leaks, "bob:pw")).toEqual([]);
  await zk.setAcl("/k", OPEN_ACL);
  expect(await waysToRead(server, leaks, "bob:pw")).toEqual(WAYS);
  await zk.setAcl("/k", CREATOR_ACL);
  await zk.delete("/k");
  await zk.create("/k");
  for (const acl of [OPEN_ACL, OPEN_ACL]) await zk.setAcl("/k", acl);
  expect(await waysToRead(server, leaks, "bob:pw")).toEqual([]);
  expect(await waysToRead(server, leaks, "ann:pw")).toEqual(WAYS_BUT_UNDO);
});
