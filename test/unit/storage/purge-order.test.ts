import { expect, it } from "vitest";
import { purge } from "../../../src/storage/retention.ts";
import { SnapshotStore } from "../../../src/storage/snapshot/snapshot-store.ts";
import { newDisk, openDirectory, payloadOf, range, TURNS, ZxidDatabase } from "../../support/data/storage.ts";

const FOLDER = "/data/version-2";

it("a purge deletes one file at a time, and logs only once the deletion of their snapshots is durable", async () => {
  const disk = newDisk();
  await disk.makeDirectory(FOLDER);
  for (const zxid of [2, 6, 11, 16, 21]) {
    const target = new ZxidDatabase();
    for (const earlier of range(1, zxid)) target.replay(payloadOf(earlier));
    await new SnapshotStore({ disk, timer: TURNS, directory: FOLDER }).write(target.snapshotSource());
  }
  for (const log of ["log.1", "log.5", "log.a"]) disk.put(`${FOLDER}/${log}`, Buffer.of(1));
  const directory = await openDirectory(disk);
  const events: string[] = [];
  for (const method of ["remove", "syncDirectory"] as const) {
    const original = disk[method].bind(disk);
    disk[method] = async (path: string) => {
      events.push(method === "remove" ? path.slice(FOLDER.length + 1) : "sync");
      await new Promise((next) => setImmediate(next));
      await original(path);
      events.push("done");
    };
  }

  await purge({ disk, directory, snapRetainCount: 3 });

  const steps = ["snapshot.2", "snapshot.6", "sync", "log.1", "log.5", "sync"];
  expect(events).toEqual(steps.flatMap((step) => [step, "done"]));
});
