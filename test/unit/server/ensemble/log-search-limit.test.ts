import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import type { PeerInput } from "../../../../src/core/zab/peer-io.ts";
import { connectMemberStorage } from "../../../../src/server/ensemble/member-storage.ts";
import { logBytes, newDisk, range, zx } from "../../../support/data/storage.ts";
import { override } from "../../../support/override.ts";
import { memberContext } from "../../../support/servers/server-parts.ts";

/** A leader whose first attempt to open its log takes this long. `initLimit` is 20 s. */
function withSlowLog(openMs: number) {
  const timer = new VirtualClock();
  const disk = newDisk();
  disk.put("/data/log.1", logBytes(range(1, 9)));
  const openRead = vi.fn(disk.openRead.bind(disk));
  openRead.mockImplementationOnce(
    (path) => new Promise((opened) => timer.after(openMs, () => opened(openRead(path)))),
  );
  override(disk, { openRead });
  const step = vi.fn<(input: PeerInput) => void>();
  const context = memberContext({ ports: { disk, timer }, storage: { log: { lastDurableZxid: 9 } }, step });
  const storage = connectMemberStorage(context, () => {});
  const search = () =>
    timer.runUntil(
      new Promise((resolve) => {
        step.mockImplementationOnce(resolve);
        storage.inspection({ link: 1, zxid: zx(7), snapshotSizeFactor: 0 });
      }),
    );
  return { timer, openRead, search };
}

test.each([
  { searchMs: 9_999, above: 8 },
  { searchMs: 10_001, above: undefined },
])("the log is offered only within half of initLimit: $searchMs ms", async ({ searchMs, above }) => {
  expect(await withSlowLog(searchMs).search()).toMatchObject({ kind: "logInspected", above });
});

test("while a read hangs, learners get a snapshot without another search", async () => {
  const { timer, openRead, search } = withSlowLog(600_000);
  expect(await search()).toMatchObject({ above: undefined });
  expect(await search()).toMatchObject({ above: undefined });
  expect(openRead).toHaveBeenCalledOnce();
  await timer.advance(600_000);
  expect(await search()).toMatchObject({ above: 8 });
});
