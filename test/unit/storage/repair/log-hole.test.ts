import { expect, test } from "vitest";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { LOG_HEADER_BYTES } from "../../../../src/storage/log/log-format.ts";
import { framedRecordsIn, readFramedRecords } from "../../../../src/storage/repair/framed-records.ts";
import { findHole } from "../../../../src/storage/repair/log-hole.ts";
import { logBytes, newDisk, openDirectory } from "../../../support/data/storage.ts";

const LOG = "/data/version-2/log.100000001";
const DAMAGE = { finding: "", log: { path: LOG, isGapBefore: false } };
const ZXIDS = [1, 2, 3, 4].map((counter) => makeZxid(1, counter));
const THIRD_AT = logBytes(ZXIDS.slice(0, 2)).length;

async function filesWith(log: Buffer, others: Record<string, string> = {}) {
  const disk = newDisk();
  disk.put(LOG, log);
  for (const [name, text] of Object.entries(others)) disk.put(`/data/version-2/${name}`, Buffer.from(text));
  return { disk, directory: await openDirectory(disk), recordBytesMax: 4096 };
}

test("an intact log has no hole, and a destroyed header is one", async () => {
  expect(await findHole(await filesWith(logBytes(ZXIDS)), DAMAGE)).toBeUndefined();
  const files = await filesWith(logBytes(ZXIDS).fill(0xee, 0, 4));
  expect(await findHole(files, DAMAGE)).toMatchObject({ offset: 0, previous: undefined });
});

test.each([
  [{ acceptedEpoch: "1" }, true],
  [{ acceptedEpoch: "2" }, false],
  [{ acceptedEpoch: "1", "snapshot.100000009": "" }, false],
])("next to %j, only consecutive zxids can follow a hole in epoch 1: %s", async (others, isInLastEpoch) => {
  const files = await filesWith(logBytes(ZXIDS).fill(0xee, THIRD_AT + 20, THIRD_AT + 30), others);
  expect(await findHole(files, DAMAGE)).toMatchObject({
    offset: THIRD_AT,
    previous: ZXIDS[1],
    isInLastEpoch,
  });
});

test("a source reads enough records to cover the requested bytes", async () => {
  const bytes = await readFramedRecords(
    await filesWith(logBytes(ZXIDS)),
    ZXIDS[0]!,
    THIRD_AT - LOG_HEADER_BYTES,
  );
  expect(framedRecordsIn(bytes).map(({ zxid }) => zxid)).toEqual(ZXIDS.slice(1, 3));
});
