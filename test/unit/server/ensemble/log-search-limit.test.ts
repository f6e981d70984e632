import { expect, test } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { connectMemberStorage } from "../../../../src/server/ensemble/member-storage.ts";
import { logBytes, newDisk, range, zx } from "../../../support/data/storage.ts";
import { override } from "../../../support/override.ts";
import { memberContext } from "../../../support/servers/server-parts.ts";

test.each([
  { searchMs: 9_999, above: 8 },
  { searchMs: 10_001, above: undefined },
])("the log is offered only within half of initLimit: $searchMs ms", async ({ searchMs, above }) => {
  const timer = new VirtualClock();
  const disk = newDisk();
  disk.put("/data/log.1", logBytes(range(1, 9)));
  const openRead = disk.openRead.bind(disk);
  override(disk, {
    openRead: (path) => new Promise((resolve) => timer.after(searchMs, () => resolve(openRead(path)))),
  });
  const result = new Promise((step) => {
    const context = memberContext({ ports: { disk, timer }, storage: { log: { lastDurableZxid: 9 } }, step });
    connectMemberStorage(context, () => {}).inspection({ link: 1, zxid: zx(7), snapshotSizeFactor: 0 });
  });
  expect(await timer.runUntil(result)).toMatchObject({ kind: "logInspected", above });
});
