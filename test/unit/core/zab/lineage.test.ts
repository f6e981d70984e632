import { describe, expect, it } from "vitest";
import {
  type EpochStart,
  isFromOtherEnsemble,
  isOutdated,
  missingTxn,
  type StoredHistory,
} from "../../../../src/core/zab/lineage/lineage.ts";
import { readLineage, writeLineage } from "../../../../src/core/zab/lineage/lineage-codec.ts";
import { LineageTracker } from "../../../../src/core/zab/lineage/lineage-tracker.ts";
import { JuteError, JuteReader } from "../../../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { ZXID_ZERO, type Zxid, makeZxid as z } from "../../../../src/protocol/zxid.ts";

function start(epoch: number, base: Zxid, rest: Partial<EpochStart> = {}): EpochStart {
  return { epoch, base, id: epoch, isUnverified: false, ...rest };
}

const ORIGIN = start(1, ZXID_ZERO, { isUnverified: true });
const OTHER_ORIGIN = { ...ORIGIN, id: 99 };
/** Has logged txns 1 to 9 of epoch 1, and knows that those up to 5 are committed. */
const MEMBER: StoredHistory = {
  sid: 1,
  lineage: { epochs: [ORIGIN], joined: [1, 2, 3] },
  currentEpoch: 1,
  lastZxid: z(1, 9),
  committed: z(1, 5),
};

function offer(epochs: EpochStart[], joined = [1, 2, 3]) {
  return { epochs, joined, lastProposed: z(epochs.at(-1)!.epoch, 100) };
}

describe("the txn that keeps a member from following a leader", () => {
  it("does not exist if the leader lacks only txns that were never committed", () => {
    expect(missingTxn(MEMBER, offer([ORIGIN, start(2, z(1, 5))]))).toBeUndefined();
  });

  it("is a committed txn that the leader lacks, however many epochs ago", () => {
    expect(missingTxn(MEMBER, offer([ORIGIN, start(2, z(1, 4)), start(3, z(2, 7))]))).toBe(z(1, 5));
  });

  it("is any txn that the leader lacks if its quorum needed an emptied member", () => {
    const unverified = { isUnverified: true };
    expect(missingTxn(MEMBER, offer([ORIGIN, start(2, z(1, 8), unverified)]))).toBe(z(1, 9));
    expect(missingTxn(MEMBER, offer([ORIGIN, start(2, z(1, 9), unverified)]))).toBeUndefined();
  });

  it("is the last one if the same epoch number was used for a different history", () => {
    expect(missingTxn(MEMBER, offer([OTHER_ORIGIN], [2, 3]))).toBe(z(1, 9));
  });

  it("is the last one if data without a lineage is ahead of a new ensemble", () => {
    const copied = { ...MEMBER, lineage: { epochs: [], joined: [] }, committed: ZXID_ZERO };
    expect(missingTxn(copied, { ...offer([OTHER_ORIGIN], [2, 3]), lastProposed: z(1, 2) })).toBe(z(1, 9));
  });

  it("is never a committed txn that the member has lost itself", () => {
    const epochs = [ORIGIN, start(2, z(1, 3))];
    expect(missingTxn({ ...MEMBER, lastZxid: z(1, 3) }, offer(epochs))).toBeUndefined();
    const synced = { ...MEMBER, lineage: { epochs, joined: [] }, currentEpoch: 2, lastZxid: z(2, 1) };
    expect(missingTxn(synced, offer(epochs))).toBeUndefined();
  });
});

it("data of another origin belongs to another ensemble only if the member has joined this one before", () => {
  expect(isFromOtherEnsemble(MEMBER, offer([OTHER_ORIGIN]))).toBe(true);
  expect(isFromOtherEnsemble(MEMBER, offer([OTHER_ORIGIN], [2, 3]))).toBe(false);
});

it("the lineage of a peer that has missed later epochs proves nothing, unless it has another origin", () => {
  const later = { ...MEMBER, currentEpoch: 3 };
  expect(isOutdated(offer([ORIGIN, start(2, z(1, 4))]), later)).toBe(true);
  expect(isOutdated(offer([OTHER_ORIGIN]), later)).toBe(false);
});

it("a stored epoch that the log contradicts is dropped at startup", () => {
  const lineage = { epochs: [ORIGIN, start(2, z(1, 4))], joined: [] };
  expect(new LineageTracker({ lineage, committed: ZXID_ZERO }, z(1, 6)).lineage.epochs).toEqual([ORIGIN]);
});

it("a lineage survives encoding, and every shorter prefix is rejected", () => {
  const lineage = { epochs: [ORIGIN, start(7, z(1, 4), { id: 2 ** 49 + 1 })], joined: [1, 255] };
  const writer = new JuteWriter(8);
  writeLineage(writer, lineage);
  const bytes = writer.bytes();
  expect(readLineage(new JuteReader(bytes))).toEqual(lineage);
  for (let length = 0; length < bytes.length; length++)
    expect(() => readLineage(new JuteReader(bytes.subarray(0, length)))).toThrow(JuteError);
});
