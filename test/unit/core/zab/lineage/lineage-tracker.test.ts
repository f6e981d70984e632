import { expect, test } from "vitest";
import { EPOCHS_MAX } from "../../../../../src/core/zab/lineage/lineage.ts";
import { LineageTracker } from "../../../../../src/core/zab/lineage/lineage-tracker.ts";
import { makeZxid, ZXID_ZERO } from "../../../../../src/protocol/zxid.ts";
import { newDatabase } from "../../../../support/data/tree.ts";
import { override } from "../../../../support/override.ts";

const FIRST = { epoch: 1, base: ZXID_ZERO, id: 11, isUnverified: true };
const SECOND = { epoch: 2, base: makeZxid(1, 5), id: 22, isUnverified: false };
const STORED = { epochs: [FIRST], joined: [1] };
const tracking = () => new LineageTracker({ lineage: STORED, committed: ZXID_ZERO }, SECOND.base);

test("an abandoned role leaves neither its epoch nor a lowered vote", () => {
  const tracker = tracking();
  tracker.yieldedEpoch = 0;
  tracker.propose(SECOND);
  tracker.setUnverified(true);
  tracker.abandon();
  expect([tracker.latest, tracker.yieldedEpoch]).toEqual([STORED, undefined]);
});

test("each change within the epoch is stored once, and a lineage of another epoch is ignored", () => {
  const tracker = tracking();
  expect([[1], [2], [2], [3, 1]].map((sids) => tracker.addJoined(sids))).toEqual([false, true, false, true]);
  tracker.setUnverified(false);
  expect([tracker.addJoined([]), tracker.addJoined([])]).toEqual([true, false]);
  expect(tracker.update({ epochs: [FIRST, SECOND], joined: [] })).toBe(false);
  expect(tracker.lineage.joined).toEqual([1, 2, 3]);
});

test("an epoch without an election has the id of the latest election", () => {
  const tracker = tracking();
  tracker.propose(SECOND);
  tracker.enter();
  tracker.roll(3, makeZxid(2, 9));
  expect(tracker.enter().epochs.map(({ id }) => id)).toEqual([11, 22, 22]);
  tracker.addJoined([2]);
  expect(tracker.latest.joined).toEqual([1, 2]);
});

test("the start of an epoch does not replace the last committed txn", () => {
  const tracker = tracking();
  for (const zxid of [SECOND.base, makeZxid(2, 0)])
    tracker.served(zxid, override(newDatabase(), { lastChangeZxid: SECOND.base }));
  expect(tracker.committed).toBe(SECOND.base);
});

test("a full lineage drops its oldest epoch", () => {
  const tracker = tracking();
  for (let epoch = 2; epoch <= EPOCHS_MAX + 1; epoch++) {
    tracker.roll(epoch, SECOND.base);
    tracker.enter();
  }
  const { epochs } = tracker.lineage;
  expect([epochs[0]!.epoch, epochs.length]).toEqual([2, EPOCHS_MAX]);
});
