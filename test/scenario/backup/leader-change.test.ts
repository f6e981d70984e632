import { readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { BackupArchive, isReadable } from "../../../src/backup/backup-archive.ts";
import { directoryStore } from "../../../src/backup/locations/directory-store.ts";
import { restoreBackup, verifyBackups } from "../../../src/backup/restore-backup.ts";
import { connect } from "../../../src/client/index.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

test("the next leader continues the scheduled backups, in files that only their owner can read", async () => {
  const location = temporaryDirectory("backups");
  const ensemble = await InProcessEnsemble.create(3, { "backup.to": location, "backup.interval": "100ms" });
  onTestFinished(async () => {
    await ensemble.end();
    rmSync(location, { recursive: true, force: true });
  });
  await ensemble.start();
  for (const path of ["/first", "/second"]) {
    const leader = await ensemble.untilServing();
    const { clientPort, log } = ensemble.member(leader);
    const zk = await connect(`127.0.0.1:${clientPort}`);
    await zk.create(path).finally(() => zk.close());
    const successes = () => log.messages("info").filter((text) => text.includes("backup is stored")).length;
    // One backup may have begun before the write.
    const wanted = successes() + 2;
    await ensemble.until("the write is backed up", () => successes() >= wanted);
    await ensemble.stop(leader);
  }
  const archive = new BackupArchive(directoryStore(createNodeDisk(), location));
  expect((await verifyBackups(archive)).every(isReadable)).toBe(true);
  const { tree } = (await restoreBackup(archive)).database;
  expect([...tree.childNames(tree.lookup("/"))].sort()).toEqual(["first", "second", "zookeeper"]);
  // Windows has no modes for the group and for others.
  const mode = process.platform === "win32" ? 0o666 : 0o600;
  for (const name of readdirSync(location)) expect(statSync(join(location, name)).mode & 0o777).toBe(mode);
});
