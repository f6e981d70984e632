import { existsSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { configFromEntries } from "../../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { until } from "../../support/until.ts";

test("a backup fails while the earlier ones have vanished, even across a restart, but not if backup.to is new", async () => {
  const root = directoryWith();
  async function errorsOfBackup(location: string): Promise<string[]> {
    const errors: string[] = [];
    let isStored = false;
    const log = {
      ...SILENT_LOG,
      error: (_fields: object, message: string) => void errors.push(message),
      info(_fields: object, message: string): void {
        isStored ||= message.includes("backup is stored");
      },
    };
    const entries = { dataDir: join(root, "data"), clientPort: "0", "admin.enableServer": "false" };
    const server = await startServer(configFromEntries({ ...entries, "backup.to": join(root, location) }), {
      log,
    });
    await until("the backup has ended", () => isStored || errors.length > 0, 20_000).finally(() =>
      server.close(),
    );
    return errors;
  }
  for (const location of ["old", "share/zk", "share/zk"]) expect(await errorsOfBackup(location)).toEqual([]);
  renameSync(join(root, "share"), join(root, "unmounted"));
  expect(await errorsOfBackup("share/zk")).toEqual([expect.stringContaining("have vanished")]);
  expect(existsSync(join(root, "share"))).toBe(false);
  rmSync(join(root, "data/backup.last"));
  expect(await errorsOfBackup("share/zk")).toEqual([]);
});

test("a member that has never led writes nothing to the mount point either", async () => {
  const root = directoryWith();
  const ensemble = await InProcessEnsemble.create(3, {
    "backup.to": join(root, "share/zk"),
    "backup.interval": "1s",
  });
  onTestFinished(() => ensemble.end());
  await ensemble.start(2, 3);
  await ensemble.untilServing();
  await ensemble.start(1);
  const hasSeenOne = (id: number) => existsSync(join(ensemble.member(id).dataDir, "backup.last"));
  await until("every member has seen a backup", () => ensemble.ids.every(hasSeenOne), 60_000);
  for (const id of ensemble.ids) await ensemble.stop(id);

  renameSync(join(root, "share"), join(root, "unmounted"));
  await ensemble.start(1, 2);
  const errors = () => [1, 2].flatMap((id) => ensemble.member(id).log.messages("error"));
  await until("the new leader's backup has failed", () => errors().join().includes("have vanished"), 60_000);
  expect(existsSync(join(root, "share"))).toBe(false);
});
