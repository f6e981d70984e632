import { expect, test, vi } from "vitest";
import { UNLIMITED_MEMORY } from "../../../../src/base/working-memory.ts";
import { HistoryUnavailableError } from "../../../../src/history/history-errors.ts";
import { loggedChanges } from "../../../../src/server/feed/logged-changes.ts";
import { zx } from "../../../support/data/storage.ts";
import { override } from "../../../support/override.ts";
import { partsWithHistory } from "../../../support/servers/server-parts.ts";

const GONE = new HistoryUnavailableError("unavailable");

function reading(failure?: Error) {
  const [open, release] = [vi.fn(async () => {}), vi.fn()];
  const changes = () => {
    if (failure !== undefined) throw failure;
    return [];
  };
  const read = loggedChanges(
    override(partsWithHistory().history.reader, { open, within: () => ({ changes }) }),
    override({ ...UNLIMITED_MEMORY }, { claim: () => ({ release }) }),
  );
  return { open, release, read: () => read({ path: "/", isRecursive: true }, zx(1), zx(9), 1000) };
}

test("a range without changes is passed completely", async () => {
  expect(await reading().read()).toMatchObject({ after: 1, through: 9 });
});

test("only missing logs are a reason for a reset, and each failure frees its memory", async () => {
  const [purged, broken, leaderless] = [reading(GONE), reading(new Error("I/O error")), reading()];
  leaderless.open.mockRejectedValue(GONE);
  expect(await purged.read()).toBe("unavailable");
  await expect(broken.read()).rejects.toThrow("I/O error");
  await expect(leaderless.read()).rejects.toBe(GONE);
  for (const { release } of [purged, broken]) expect(release).toHaveBeenCalledOnce();
});
