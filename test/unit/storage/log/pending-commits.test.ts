// A write fails while later commits are waiting for it.
import { expect, test } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { TxnLog } from "../../../../src/storage/log/txn-log.ts";
import { cleanTail, newDisk, payloadOf, zx } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";

test("a failed write rejects every pending commit, and the close", async () => {
  const writes = new HeldCalls();
  const disk = newDisk(1, {
    delay: async (operation) => (operation === "write" ? writes.call() : undefined),
  });
  await disk.makeDirectory("/data");
  const log = new TxnLog({
    disk,
    clock: new VirtualClock(),
    directory: "/data",
    after: cleanTail(),
    preAllocBytes: 0,
  });
  const commits = [1, 2].map((zxid) => {
    log.append(zx(zxid), payloadOf(zxid));
    return log.commit();
  });
  const results = Promise.allSettled([...commits, log.close()]);
  await nextTurn();
  const reason = new Error("failed");
  await writes.reject(0, reason);
  expect(await hasSettled(results)).toBe(true);
  expect(await results).toEqual(new Array(3).fill({ status: "rejected", reason }));
});
