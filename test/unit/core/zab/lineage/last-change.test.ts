import { expect, test } from "vitest";
import { NO_LINEAGE } from "../../../../../src/core/zab/lineage/lineage.ts";
import { LineageTracker } from "../../../../../src/core/zab/lineage/lineage-tracker.ts";
import { ZXID_ZERO, zxidFromHalves } from "../../../../../src/protocol/zxid.ts";
import { newDatabase } from "../../../../support/data/tree.ts";
import { override } from "../../../../support/override.ts";

const zxid = (counter: number) => zxidFromHalves(1, counter);

test.each([
  [true, "the snapshot hides it", { snapshotZxid: zxid(5) }],
  [false, "it may follow the snapshot", { snapshotZxid: zxid(4) }],
  [false, "the member knows its own", { snapshotZxid: zxid(5), lastChangeZxid: zxid(6) }],
])("the leader's last change is adopted (%s) if %s", (isAdopted, _name, database) => {
  const tracker = new LineageTracker({ lineage: NO_LINEAGE, committed: ZXID_ZERO }, ZXID_ZERO);
  const bounds = { min: zxid(3), max: zxid(5) };
  tracker.adoptLastChange(override(newDatabase(), { lastChangeZxid: undefined, ...database }), bounds);
  expect(tracker.committedChange).toBe(isAdopted ? bounds : undefined);
});
