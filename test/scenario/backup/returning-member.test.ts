import { rmSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { BackupArchive, isReadable } from "../../../src/backup/backup-archive.ts";
import { holesIn } from "../../../src/backup/holes.ts";
import { directoryStore } from "../../../src/backup/locations/directory-store.ts";
import { connect } from "../../../src/client/index.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

const ADMIN = { "admin.enableServer": "true", "admin.serverPort": "0", "admin.trustLocalCallers": "true" };

async function start(entriesFor: (location: string) => Record<string, string>) {
  const location = temporaryDirectory("backups");
  const ensemble = await InProcessEnsemble.create(3, entriesFor(location));
  onTestFinished(async () => {
    await ensemble.end();
    rmSync(location, { recursive: true, force: true });
  });
  await ensemble.start();
  const leader = await ensemble.untilServing();
  const follower = ensemble.ids.find((id) => id !== leader)!;
  const zk = await connect(`127.0.0.1:${ensemble.member(leader).clientPort}`);
  onTestFinished(() => zk.close());
  /** Empties the follower's disk, and returns a zxid that it has missed. Only a snapshot can bring it back. */
  const replaceDisk = async (path: string): Promise<number> => {
    await ensemble.stop(follower);
    ensemble.wipe(follower);
    await zk.create(path);
    await Promise.all(Array.from({ length: 600 }, () => zk.set(path, "x")));
    await ensemble.start(follower);
    await ensemble.untilServing();
    return Number((await zk.exists(path))!.mzxid);
  };
  const catalog = () => new BackupArchive(directoryStore(createNodeDisk(), location)).catalog();
  return { location, ensemble, leader, follower, zk, replaceDisk, catalog };
}

test("the leader takes a backup after it has sent a snapshot, long before its interval has passed", async () => {
  const { ensemble, leader, replaceDisk, catalog } = await start((location) => ({ "backup.to": location }));
  const { log } = ensemble.member(leader);
  const storedZxids = () =>
    log.lines
      .filter(({ message }) => message.includes("backup is stored"))
      .map(({ fields }) => Number(fields.zxid));
  await ensemble.until("the first backup", () => storedZxids().length > 0);
  const missed = await replaceDisk("/a");
  await ensemble.until("a backup of what the follower has missed", () => storedZxids().at(-1)! >= missed);
  expect((await catalog()).filter(isReadable).at(-1)!.parent).not.toBeNull();
});

test("the command reads a member whose log reaches the last backup, and a hole is shown", async () => {
  const { location, ensemble, leader, follower, zk, replaceDisk, catalog } = await start(() => ADMIN);
  const addressOf = (id: number) => `127.0.0.1:${ensemble.server(id).adminPort}`;
  const run = async (...args: string[]) => {
    const { code, out, err } = await runMenagerie(args);
    expect(code, err).toBe(0);
    return out + err;
  };
  const backup = (...ids: number[]) => run("backup", location, "--admin", ids.map(addressOf).join());
  await zk.create("/first");
  await backup(leader);
  await replaceDisk("/a");
  expect(await backup(follower, leader)).toContain("Wrote the incremental backup");
  expect(holesIn(await catalog())).toEqual([]);

  await replaceDisk("/b");
  expect(await backup(follower)).toContain("A full backup was needed");
  expect(await run("backup", "verify", location)).toMatch(
    /Hole: No point between .*Holes between them: 1\./s,
  );
  const rows = (await run("backup", "list", location, "--json"))
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  const holeBefore = { fromZxid: rows[1].zxid, fromTime: rows[1].time };
  expect(rows.map((row) => row.holeBefore)).toEqual([undefined, undefined, holeBefore]);
  const restored = await run("restore", location, "--dry-run", "--admin", addressOf(leader));
  expect(restored).toContain("after a hole");
  expect(restored).not.toContain("copied ensemble");
});
