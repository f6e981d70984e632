// Whichever limit ends a purge, a damaged snapshot at that limit is replaced by an older one.
import { describe, expect, test } from "vitest";
import { encodeTxn } from "../../../src/protocol/txn.ts";
import { logNames, snapshotNames } from "../../../src/storage/directory/file-names.ts";
import { type PurgeOptions, purge, purgeOldest } from "../../../src/storage/retention.ts";
import { SnapshotStore } from "../../../src/storage/snapshot/snapshot-store.ts";
import {
  logBytes,
  newDisk,
  openDirectory,
  payloadOf,
  range,
  TURNS,
  ZxidDatabase,
} from "../../support/data/storage.ts";
import { createBody, logged } from "../../support/data/tree.ts";

const FOLDER = "/data/version-2";
const LAST = 9;

/** Txn n is written at second n, and has a log and a snapshot of its own. */
async function filesWith(damaged: readonly number[]): Promise<PurgeOptions> {
  const disk = newDisk();
  await disk.makeDirectory(FOLDER);
  const database = new ZxidDatabase();
  const txn = (zxid: number) =>
    encodeTxn(logged(zxid, createBody("/n", Buffer.of()), undefined, zxid * 1000));
  for (const zxid of range(1, LAST)) {
    disk.put(`${FOLDER}/log.${zxid}`, logBytes([zxid], txn));
    database.replay(payloadOf(zxid));
    await new SnapshotStore({ disk, timer: TURNS, directory: FOLDER }).write(database.snapshotSource());
  }
  for (const path of damaged.map((zxid) => `${FOLDER}/snapshot.${zxid}`))
    disk.put(path, disk.get(path)!.subarray(0, 30));
  return { disk, directory: await openDirectory(disk), snapRetainCount: 3 };
}

const history = { ageMs: 4000, bytes: null, nowMs: LAST * 1000 };

describe.each<[string, number, (files: PurgeOptions) => Promise<unknown>]>([
  ["by count", 7, purge],
  ["by age", 4, (files) => purge({ ...files, history })],
  ["by size", 7, (files) => purge({ ...files, history: { ...history, bytes: 1 } })],
  ["for space", 7, (files) => purgeOldest(files, async () => false)],
])("a purge %s", (_name, limit, run) => {
  test.each([0, 1, 2])("keeps an intact snapshot and its logs before %i damaged ones", async (count) => {
    const oldest = limit - count;
    const files = await filesWith(range(oldest + 1, limit));

    await run(files);

    const names = await files.disk.list(FOLDER);
    expect(snapshotNames(names).map(({ zxid }) => zxid)).toEqual(range(oldest, LAST).reverse());
    expect(logNames(names).map(({ zxid }) => zxid)).toEqual(range(oldest, LAST));
  });
});
