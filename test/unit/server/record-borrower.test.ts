import { expect, test, vi } from "vitest";
import type { PeerReady } from "../../../src/core/zab/peer-face.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import type { DataRepair } from "../../../src/server/ensemble/repair/data-repair.ts";
import { RecordBorrower } from "../../../src/server/ensemble/repair/record-borrower.ts";
import {
  encodeReadable,
  type RepairMessage,
  repairMessageIn,
} from "../../../src/server/ensemble/repair/repair-wire.ts";
import type { ServerFoundation } from "../../../src/server/server-parts.ts";
import { LOG_HEADER_BYTES } from "../../../src/storage/log/log-format.ts";
import { ManualPorts } from "../../support/manual-ports.ts";
import { membershipOf } from "../../support/peers/ensemble-defaults.ts";
import { logBytes, zx } from "../../support/storage.ts";

const VOTE = new Uint8Array(40);

/** Server 2 of three, which lacks the txns after 5 and has sent its vote to the others. A tick takes 2 s. */
function borrowing(doubtfulAfter?: Zxid) {
  const ports = new ManualPorts();
  const config = {
    files: { serverId: 2 },
    sessions: { tickTimeMs: 2000 },
    ensemble: { initLimitTicks: 10, syncLimitTicks: 5 },
  };
  const foundation = {
    ports,
    config,
    storage: { kit: { recordBytesMax: 4096 } },
  } as unknown as ServerFoundation;
  const filling = { wantedAfter: 5, offer: vi.fn() };
  const repair = {
    isDamaged: true,
    isReady: false,
    doubtfulAfter,
    filling,
    remind: vi.fn(),
    takeAsTorn: vi.fn(),
  };
  const requests: string[] = [];
  const links = {
    view: () => ({ committed: membershipOf(3), lastSeen: null }),
    notify: (to: number, payload: Uint8Array) =>
      void requests.push(`server ${to}, from byte ${repairMessageIn(payload)!.skip}`),
    step: vi.fn(),
  };
  const borrower = new RecordBorrower(foundation, links, repair as unknown as DataRepair);
  borrower.withRequests({ notify: [1, 3].map((to) => ({ to, payload: VOTE })) } as unknown as PeerReady);
  return {
    repair,
    requests,
    step: links.step,
    hear: (from: number, request?: RepairMessage) =>
      borrower.notified({ kind: "notification", from, payload: VOTE }, request),
    lend: (skip: number, bytes: Uint8Array) =>
      borrower.answered(1, { kind: "records", after: zx(5), skip, bytes }),
    tick(count: number): void {
      for (let done = 0; done < count; done++) ports.tick();
    },
  };
}

test("a member that appears is asked once, and its vote waits two ticks for the records", () => {
  const { hear, tick, requests, step } = borrowing();
  hear(1);
  hear(1);
  expect(requests).toEqual(["server 1, from byte 0"]);
  tick(1);
  expect(step).not.toHaveBeenCalled();
  tick(1);
  expect(step.mock.calls).toMatchObject([[{ kind: "notification", from: 1 }]]);
});

test("a record that comes in two answers is put together", () => {
  const { lend, requests, repair } = borrowing();
  const frame = logBytes([6]).subarray(LOG_HEADER_BYTES);
  lend(0, frame.subarray(0, 30));
  lend(30, frame.subarray(30));
  expect(requests).toEqual(["server 1, from byte 30"]);
  expect(repair.filling.offer).toHaveBeenLastCalledWith([{ zxid: 6, frame }]);
});

test("a lender that had nothing is asked again after each syncLimit", () => {
  const { lend, tick, requests } = borrowing();
  lend(0, new Uint8Array(0));
  tick(14);
  expect(requests).toHaveLength(2);
});

test("the operator is reminded of the silent voters once a minute", () => {
  const { hear, tick, repair } = borrowing();
  hear(1);
  tick(59);
  expect(repair.remind.mock.calls).toEqual([[[3]]]);
});

test.each([
  [1, 5, true],
  [3, 5, false],
  [3, 4, true],
  [1, 6, false],
])(
  "if doubtful server %i can read up to txn %i, server 2 with 5 cuts its log first: %s",
  (sid, readable, cuts) => {
    const { hear, tick, repair } = borrowing(zx(5));
    hear(sid, { kind: "doubtful", after: zx(readable), skip: 0, bytes: encodeReadable(zx(readable)) });
    hear(4 - sid);
    tick(11);
    expect(repair.takeAsTorn).toHaveBeenCalledTimes(cuts ? 1 : 0);
  },
);
