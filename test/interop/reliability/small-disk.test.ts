// These tests need root on Linux. Each mounts a tmpfs in a mount namespace of its own.
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { freePort } from "../../support/free-port.ts";
import { spawnChild } from "../../support/processes/spawn-child.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { until } from "../../support/until.ts";

const MB = 1_000_000;
const DATA_BYTES = MB;
/** What docs/guides/install.md asks for. */
const DOCUMENTED_BYTES = 5 * DATA_BYTES + 1000 * MB;

/** The purge settings that `menagerie init` writes. */
async function initSettings(directory: string): Promise<Record<string, string>> {
  const dir = join(directory, "ensemble");
  expect((await runMenagerie(["init", "127.0.0.1", "--dir", dir])).code).toBe(0);
  const lines = readFileSync(join(dir, "zoo.cfg"), "utf8").match(/^(autopurge|history)\..*/gm)!;
  return Object.fromEntries(lines.map((line) => line.split("=")));
}

async function serverOnDisk(
  bytes: number,
  more: (mount: string) => Record<string, string | number> = () => ({}),
) {
  const directory = temporaryDirectory("small-disk");
  const mount = temporaryDirectory("mount");
  const script = `mount -t tmpfs -o size=${bytes} disk "$0" && echo && exec cat`;
  const holder = spawnChild(["unshare", "--mount", "sh", "-c", script, mount], { stdio: "pipe" });
  onTestFinished(() => {
    holder.kill("SIGKILL");
    for (const path of [directory, mount]) rmSync(path, { recursive: true, force: true });
  });
  await once(holder.stdout!, "data");
  const launcher = ["nsenter", "--mount", "--target", String(holder.pid)];
  const adminPort = await freePort();
  const config = {
    ...(await initSettings(directory)),
    "admin.enableServer": true,
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": adminPort,
    "admin.trustLocalCallers": true,
    ...more(mount),
  };
  const server = await startServerProcess("menagerie", { config, launcher, dataDir: mount });
  onTestFinished(() => server.dispose());
  const root = `/proc/${holder.pid}/root${mount}`;
  return {
    server,
    mount,
    root,
    admin: `127.0.0.1:${adminPort}`,
    freeBytes: () => statfsSync(root).bavail * statfsSync(root).bsize,
    menagerie(...args: string[]) {
      const command = [...launcher, process.execPath, join(REPOSITORY, "dist/bin/menagerie.js"), ...args];
      return spawnSync(command[0]!, command.slice(1), { encoding: "utf8" });
    },
  };
}

/** Rewrites the same znodes as fast as the server can, and returns the number of writes. */
async function rewrite(address: string, value: Buffer, totalBytes: number): Promise<number> {
  await using zk = await connect(address, { requestDeadlineMs: 60_000 });
  const znodes = DATA_BYTES / value.length;
  for (let at = 0; at < znodes; at++) if (!(await zk.exists(`/n${at}`))) await zk.create(`/n${at}`);
  let count = 0;
  const lane = async (): Promise<void> => {
    while (count * value.length < totalBytes) await zk.set(`/n${count++ % znodes}`, value);
  };
  await Promise.all(Array.from({ length: 128 }, lane));
  return count;
}

async function writesIn(address: string): Promise<number> {
  await using zk = await connect(address);
  const names = (await zk.children("/")).children.filter((name) => name !== "zookeeper");
  const stats = await Promise.all(names.map((name) => zk.exists(`/${name}`)));
  return stats.reduce((sum, stat) => sum + stat!.version, 0);
}

it.each([100_000, ...inFullTier(1000)])(
  "the settings of init last on the documented disk, in a burst of writes of %i bytes",
  async (valueBytes) => {
    const { server, menagerie } = await serverOnDisk(DOCUMENTED_BYTES);
    const startMs = Date.now();
    const writes = await rewrite(server.address, Buffer.alloc(valueBytes, 1), 1.5 * DOCUMENTED_BYTES);
    expect(server.log()).toMatch(/WARN.*history was shortened/);
    const reachMs = () =>
      Date.parse(/back to (\S+)\./.exec(menagerie("status", "--server", server.address).stdout)![1]!);
    await until("status shows the shortened history", () => reachMs() > startMs + 1000, 30_000);

    await server.kill();
    await server.start();
    expect(await writesIn(server.address)).toBe(writes);
  },
  900_000,
);

it("a start and a purge free a disk that history and another program have filled", async () => {
  const { server, mount, root, freeBytes, menagerie } = await serverOnDisk(100 * MB, () => ({
    snapCount: 50,
  }));
  const value = Buffer.alloc(100_000, 1);
  let writes = await rewrite(server.address, value, 40 * MB);
  const purge = () => menagerie("purge", "--config", server.directory, "-n", "3");
  expect(purge()).toMatchObject({
    status: 0,
    stdout: "",
    stderr: expect.stringContaining("because of history.keep"),
  });
  await server.kill();
  writeFileSync(join(root, "other-program"), Buffer.alloc(freeBytes()));
  await server.start();
  expect(server.log()).toContain("history was shortened");
  writes += await rewrite(server.address, value, MB);
  await server.kill();

  writeFileSync(join(root, "other-program"), "");
  await server.start();
  writes += await rewrite(server.address, value, 30 * MB);
  await server.kill();
  writeFileSync(join(root, "other-program"), Buffer.alloc(freeBytes()));
  const { status, stdout, stderr } = purge();
  expect([status, stderr]).toEqual([0, expect.stringContaining("so history was shortened")]);
  expect(stdout).toMatch(new RegExp(`^(Removing file: .*\\t${mount}/version-2/.*\\n)+$`));
  await server.start();
  expect(await writesIn(server.address)).toBe(writes);
}, 120_000);

it("backups on the log's disk fail before they fill it, and the stored ones stay", async () => {
  const { server, mount, root, admin, freeBytes, menagerie } = await serverOnDisk(60 * MB, (at) => ({
    "backup.to": `${at}/backups`,
    "backup.interval": "1s",
    "backup.fullInterval": "1s",
    "backup.keep": 1000,
  }));
  await using zk = await connect(server.address);
  for (let at = 0; at < 8; at++) await zk.create(`/n${at}`, { data: randomBytes(500_000) });
  const hasFailed = async () => {
    await zk.set("/", "changed");
    return server.log().includes("There is no room for this backup");
  };
  await until("a backup is refused", hasFailed, 90_000);
  const parts = () => readdirSync(join(root, "backups")).filter((name) => name.endsWith(".zkbackup"));
  const stored = parts();
  for (const source of [
    ["--admin", admin],
    ["--data-dir", mount],
  ]) {
    const { status, stdout } = menagerie("backup", `${mount}/manual.backup`, "--json", ...source);
    expect([status, JSON.parse(stdout)]).toMatchObject([
      1,
      { error: "disk", message: expect.stringContaining("must keep") },
    ]);
  }
  expect(freeBytes()).toBeGreaterThan(12 * MB);
  await zk.set("/", "still serving");
  expect(parts()).toEqual(expect.arrayContaining(stored));
  expect(menagerie("backup", "verify", `${mount}/backups`).status).toBe(0);
  // Another disk is not affected.
  expect(menagerie("backup", join(server.directory, "backups"), "--admin", admin).status).toBe(0);
}, 180_000);
