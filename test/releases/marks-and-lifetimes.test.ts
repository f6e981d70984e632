// Samples of the items that were added after 0.10.0. Do not edit them. `worker-queue.test.ts` has those of the queues.
import { join } from "node:path";
import { expect, it } from "vitest";
import { inspect } from "../../src/actions/inspect.ts";
import { directoryStore } from "../../src/backup/locations/directory-store.ts";
import { LastBackup } from "../../src/server/backup/last-backup.ts";
import { rejectLostLog } from "../../src/storage/directory/log-mark.ts";
import { createNodeDisk } from "../../src/storage/node-disk.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { directoryWith } from "../support/cli/directories.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";

const disk = createNodeDisk();

it("the mark beside the snapshots refuses a start without the log", async () => {
  const root = directoryWith({ "version-2/safety.log-elsewhere": "" });
  const directories = { snapDir: join(root, "version-2"), logDir: join(root, "log/version-2") };
  await expect(rejectLostLog(disk, directories)).rejects.toThrow("had a log");
});

it("the name of the last backup reveals a location that has lost its files", async () => {
  const store = directoryStore(disk, directoryWith());
  const dataDir = directoryWith({
    "backup.last": `${store.location}\n00000001-546e28a3-00000000-64d2fe38.zkbackup\n`,
  });
  const last = new LastBackup(disk, dataDir);
  expect([await last.nameIn(store), await last.hasVanished(store)]).toEqual([
    "00000001-546e28a3-00000000-64d2fe38.zkbackup",
    true,
  ]);
});

it("an export's containers and TTLs are imported", async () => {
  const file = join(
    directoryWith({
      "a.json": `{"format":"menagerie-znodes/1","root":"/a","znodes":[
        {"path":"","data":"","mode":"container"},
        {"path":"/token","data":"t","mode":"ttl","ttlMs":60000}]}`,
    }),
    "a.json",
  );
  await using server = await startTestServer();
  expect(await runMenagerie(["import", file, "--server", server.connectString])).toMatchObject({ code: 0 });
  await using zk = await server.connect();
  expect([await inspect(zk, "znode", "/a"), await inspect(zk, "znode", "/a/token")]).toMatchObject([
    { mode: "container" },
    { mode: "persistent-ttl", ttlMs: 60_000 },
  ]);
});
