// A returning member with a small disk decides how to store the txns that it has missed.
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { range } from "../../support/data/storage.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";

const MIB = 2 ** 20;
const VALUE = Buffer.alloc(MIB / 2, 1);
const MISSED_MIB = 8;

/** Server 1 has logged `ownMiB`, and has then missed 8 MiB. These enlarge the tree if `grows`. */
async function missedWrites(ownMiB: number, grows: boolean) {
  const settings = { "history.keep": "7d", "autopurge.purgeInterval": "1", snapCount: "4", forceSync: "no" };
  const ensemble = await InProcessEnsemble.create(3, { ...settings, "snapshot.minInterval": "0" });
  onTestFinished(() => ensemble.end());
  await ensemble.start(2, 3);
  await ensemble.untilServing();
  await ensemble.start(1);
  await ensemble.untilServing();
  {
    await using zk = await connect(`127.0.0.1:${ensemble.member(1).clientPort}`);
    await zk.create("/v");
    for (const _ of range(1, 2 * ownMiB)) await zk.set("/v", VALUE);
  }
  await ensemble.stop(1);
  await using zk = await connect(`127.0.0.1:${ensemble.member(3).clientPort}`);
  for (const n of range(1, 2 * MISSED_MIB))
    await (grows ? zk.create(`/v/${n}`, { data: VALUE }) : zk.set("/v", VALUE));
  await zk.create("/last");

  const folder = join(ensemble.member(1).dataDir, "version-2");
  const files = (): string[] => readdirSync(folder);
  const usedBytes = (): number =>
    files().reduce(
      (sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0),
      0,
    );
  const lines = (): string =>
    ensemble
      .member(1)
      .log.lines.map(({ message }) => message)
      .join("\n");
  return {
    ensemble,
    files,
    lines,
    /** Starts server 1 on a disk of 20 MiB with this much free, on which a purge frees what it deletes. */
    async start(freeMiB: number, entries: Readonly<Record<string, string>> = {}): Promise<void> {
      const capacity = usedBytes() + freeMiB * MIB;
      const measureDisk = async () => ({
        freeBytes: Math.max(0, capacity - usedBytes()),
        totalBytes: 20 * MIB,
      });
      await ensemble.startWith(1, { measureDisk }, entries);
    },
    async expectServed(): Promise<void> {
      await ensemble.untilServing();
      expect(lines()).toContain("sends DIFF");
      await using own = await connect(`127.0.0.1:${ensemble.member(1).clientPort}`);
      expect(await own.exists("/last")).not.toBeNull();
    },
  };
}

const NO_PURGE = { "autopurge.snapRetainCount": "1000" };

it.each([
  { name: "it barely fits", ownMiB: 1, freeMiB: 9, grows: false },
  { name: "it fits, and the snapshot of the larger tree would not", ownMiB: 1, freeMiB: 8.7, grows: true },
  { name: "it fits after a purge", ownMiB: 20, freeMiB: 7, grows: false },
])("logs what it has missed if $name", async ({ ownMiB, freeMiB, grows }) => {
  const { expectServed, files, lines, start } = await missedWrites(ownMiB, grows);
  await start(freeMiB);
  await expectServed();
  expect(lines()).not.toContain("ends its history");
  expect(files().filter((name) => name.startsWith("dropped."))).toEqual([]);
});

it("saves a snapshot if only that fits, and can delete its old files for space", async () => {
  const { ensemble, expectServed, files, lines, start } = await missedWrites(2, false);
  await start(3, NO_PURGE);
  await expectServed();
  expect(lines()).toMatch(/the 9 MiB of txns that this server has missed do not fit .* ends its history/);
  await ensemble.until("old files are deleted", () =>
    lines().includes("set-aside files that hold no set-aside txn"),
  );
  expect(files().filter((name) => /\.(unknown|doubtful)$/.test(name))).toEqual([]);
  await ensemble.stop(1);
  await start(3, NO_PURGE);
  await expectServed();
});

it("writes neither if neither fits, says so, and returns once there is space", async () => {
  const { ensemble, expectServed, files, start } = await missedWrites(1, true);
  const data = (): string[] => files().filter((name) => /log\.|snapshot\./.test(name));
  const before = data();
  await start(7, NO_PURGE);
  expect((await ensemble.server(1).ended)?.message).toMatch(
    /do not fit .* nor does a snapshot of 9 MiB .* Add space/,
  );
  expect(data()).toEqual(before);
  await ensemble.stop(1);
  await start(15, NO_PURGE);
  await expectServed();
});
