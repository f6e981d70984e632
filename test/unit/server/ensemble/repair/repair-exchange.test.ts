import { afterEach, expect, test, vi } from "vitest";
import { encodeTxn } from "../../../../../src/protocol/txn.ts";
import { RepairExchange } from "../../../../../src/server/ensemble/repair/repair-exchange.ts";
import { encodeStandalone, repairMessageIn } from "../../../../../src/server/ensemble/repair/repair-wire.ts";
import { SafetyHalt } from "../../../../../src/server/ensemble/safety/safety-halt.ts";
import { LOG_HEADER_BYTES } from "../../../../../src/storage/log/log-format.ts";
import { membershipOf } from "../../../../support/core/membership.ts";
import { logBytes, newDisk, zx } from "../../../../support/data/storage.ts";
import { createBody, logged } from "../../../../support/data/tree.ts";
import { nextTurn } from "../../../../support/held-calls.ts";
import { memberContext } from "../../../../support/servers/server-parts.ts";

afterEach(() => void vi.restoreAllMocks());

test.each([
  [2, 0, 0, 1],
  [2, 1, 0, 1],
  [2, -1, 0, 0],
  [2, 1, -1, 0],
  [2, 1, 5000, 0],
  [9, 1, 0, 0],
])(
  "a request of server %i for the txns after %i from byte %i gets %i replies",
  async (from, after, skip, replies) => {
    const [disk, notify] = [newDisk(), vi.fn()];
    disk.put("/data/log.1", logBytes([1, 2]));
    const voted = vi.spyOn(SafetyHalt.prototype, "voteReceived");
    const exchange = new RepairExchange(
      memberContext({
        config: { ensemble: { syncLimitTicks: 5 } },
        machine: {
          sid: 1,
          view: { committed: membershipOf([1, 2]), lastSeen: null },
          lineage: { announced: new Map() },
        },
        ports: { disk },
        storage: { directory: { logDir: "/data" }, storageFactory: { recordBytesMax: 1000 } },
        notify,
        step() {},
        candidateSeen() {},
      }),
      undefined,
    );
    exchange.received({
      kind: "notification",
      from,
      payload: encodeStandalone(from, { kind: "damaged", after: zx(after), skip, bytes: new Uint8Array(0) }),
    });
    await nextTurn();
    expect(notify).toHaveBeenCalledTimes(replies);
    expect(voted).toHaveBeenCalledTimes(from === 2 ? 1 : 0);
  },
);

test("the parts of a large record come from one read of the log", async () => {
  const disk = newDisk();
  const log = logBytes([1], () => encodeTxn(logged(1, createBody("/a", Buffer.alloc(700_000, "large")))));
  disk.put("/data/log.1", log);
  const openRead = vi.spyOn(disk, "openRead");
  let received = Buffer.alloc(0);
  const notify = (_to: number, reply: Uint8Array) => {
    received = Buffer.concat([received, repairMessageIn(reply)!.bytes]);
  };
  const exchange = new RepairExchange(memberContext({ ports: { disk }, notify }), undefined);
  for (let part = 0; part < 3; part++) {
    const request = {
      kind: "damaged",
      after: zx(0),
      skip: received.length,
      bytes: new Uint8Array(0),
    } as const;
    exchange.received({ kind: "notification", from: 2, payload: encodeStandalone(2, request) });
    await nextTurn();
  }
  expect(received.equals(log.subarray(LOG_HEADER_BYTES))).toBe(true);
  expect(openRead).toHaveBeenCalledOnce();
});
