import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { type Client, connect, op } from "../../../src/client/index.ts";
import { HistoryReader } from "../../../src/history/history-reader.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { freePort } from "../../support/free-port.ts";
import { HistoryModel, txnsIn, znodeAt } from "../../support/history/history-model.ts";
import { randomWrites } from "../../support/history/random-writes.ts";
import { jsonLines, runHistoricalCommand } from "../../support/history/run-command.ts";
import { type ServerProcess, startServerProcess } from "../../support/servers/server-process.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { APACHE_MATRIX } from "../support/suite.ts";

const WRITES = Number(process.env.HISTORY_WRITES ?? 600);
const LONG_TIMEOUT = { timeout: 600_000 };

/** Each server is an ensemble of one, so that it can be reconfigured, and begins a new epoch at its restart. */
describe.each(["menagerie", ...APACHE_MATRIX] as const)("the files of %s", LONG_TIMEOUT, (kind) => {
  const rng = createPrng(Number(process.env.HISTORY_SEED ?? 1));
  let server: ServerProcess;
  let dataDir: string;
  const open = () => connect(server.address, { auth: [{ scheme: "digest", auth: "alice:secret" }] });
  const run = (line: string) => runHistoricalCommand(`${line} --data-dir ${dataDir}`);
  const machine = () => {
    const directory = { snapDir: `${dataDir}/version-2`, logDir: `${dataDir}/version-2` };
    return new HistoryReader({ disk: createNodeDisk(), directory, savesIndex: true });
  };

  beforeAll(async () => {
    dataDir = temporaryDirectory("history");
    writeFileSync(`${dataDir}/myid`, "1\n");
    const port = await freePort();
    const member = `127.0.0.1:${await freePort()}:${await freePort()}:participant;127.0.0.1:${port}`;
    server = await startServerProcess(kind, {
      dataDir,
      port,
      config: {
        "server.1": member,
        standaloneEnabled: false,
        reconfigEnabled: true,
        initLimit: 10,
        syncLimit: 5,
        snapCount: 100,
        preAllocSize: 64,
      },
      systemProperties: {
        "zookeeper.skipACL": "yes",
        "zookeeper.extendedTypesEnabled": "true",
        "zookeeper.audit.enable": "true",
        "znode.container.checkIntervalMs": "100",
      },
    });
    await expire(await open());
    await randomWrites(open, rng, WRITES / 2);
    await server.stop();
    // The server must start with an index beside its logs.
    await machine().index.update(async (work) => work());
    expect(readdirSync(`${dataDir}/version-2/history`)).toContain("index.log.100000001.16");
    await server.start();
    await randomWrites(open, rng, WRITES / 2);
  }, LONG_TIMEOUT.timeout);

  afterAll(async () => {
    await server?.dispose();
    rmSync(dataDir, { recursive: true, force: true });
  });

  test("a deleted subtree is found, attributed to its deleter, and restored", async () => {
    await using zk = await open();
    await zk.create("/config", { data: "precious" });
    await zk.create("/config/lease", { data: null, mode: "persistent-ttl", ttlMs: 86_400_000 });
    const { stat } = await zk.get("/config");
    await zk.multi([op.delete("/config/lease"), op.delete("/config")]);
    expect((await znodeAt(machine(), "/config", stat.pzxid))!.stat).toEqual(stat);
    const deletion = async () =>
      jsonLines((await run(`history /config --json --audit-log ${server.logFile}`)).out)[1];
    await expect
      .poll(deletion, { timeout: 30_000 })
      .toMatchObject({ kind: "delete", users: ["alice"], addresses: ["127.0.0.1"] });
    expect((await run(`undo ${(await deletion()).zxid} --yes --server ${server.address}`)).out).toContain(
      "Undone with 2 changes",
    );
    expect((await run(`diff --from ${stat.pzxid} /config`)).out).toBe("No differences.\n");
    const { out, err } = await runHistoricalCommand(`history /config --server ${server.address}`);
    expect(out + err).toContain(kind === "menagerie" ? "user alice" : "--data-dir");
  });

  test("a restored parent continues its sequence", async () => {
    await using zk = await open();
    const item = op.create("/jobs/n-", { mode: "persistent-sequential" });
    await zk.multi([op.create("/jobs"), ...Array.from({ length: 700 }, () => item)]);
    const paths = (await zk.children("/jobs")).children.sort().map((name) => `/jobs/${name}`);
    await zk.multi(paths.slice(0, -2).map((path) => op.delete(path)));
    await zk.multi([...paths.slice(-2), "/jobs"].map((path) => op.delete(path)));
    const { out } = await run(`undo ${zk.lastZxid} --txn --yes --server ${server.address}`);
    expect(out).toContain("Undone with 3 changes");
    expect((await zk.create("/jobs/n-", { mode: "persistent-sequential" })).path > paths.at(-1)!).toBe(true);
    expect((await zk.children("/jobs")).children).toHaveLength(3);
  });

  test("expiries and reconfigurations are shown as such", async () => {
    await using zk = await open();
    await zk.reconfig({
      joining: `server.9=127.0.0.1:${await freePort()}:${await freePort()}:observer;127.0.0.1:${await freePort()}`,
    });
    const [change] = jsonLines((await run("history /zookeeper/config --json")).out);
    expect(change).toMatchObject({
      cause: "reconfig",
      after: { data: Buffer.from((await zk.get("/zookeeper/config")).data!).toString() },
    });
    expect((await run(`undo ${change.zxid}`)).out).toContain("only reconfig can");
    expect(
      (await run("history /box -R")).out.match(
        /\((it expired|the container was empty)\)\n {2}by the server/g,
      ),
    ).toHaveLength(2);
  });

  test("history, states, diff and undo equal the model, and a command writes nothing", async () => {
    await server.stop();
    const model = new HistoryModel(txnsIn(`${dataDir}/version-2`));
    const { steps, conflicts } = await model.expectAnswers(machine(), rng, Math.min(200, WRITES / 25));
    expect(Math.min(steps, conflicts)).toBeGreaterThan(0);
    rmSync(`${dataDir}/version-2/history`, { recursive: true });
    const before = readdirSync(dataDir, { recursive: true });
    expect((await run("history /box")).code).toBe(0);
    expect(readdirSync(dataDir, { recursive: true })).toEqual(before);
  });
});

/** Lets a TTL znode expire, and then its container. The data makes the first log large enough to get an index file. */
async function expire(zk: Client): Promise<void> {
  await zk.create("/box", { mode: "container", data: "x".repeat(40_000) });
  await zk.create("/box/short", { mode: "persistent-ttl", ttlMs: 1 });
  await vi.waitUntil(async () => (await zk.exists("/box")) === null, { timeout: 60_000 });
  await zk.close();
}
