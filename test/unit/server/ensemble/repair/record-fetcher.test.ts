import { expect, test, vi } from "vitest";
import type { Config } from "../../../../../src/config/config.ts";
import { decodeNotification, encodeNotification } from "../../../../../src/core/election/notification.ts";
import { DataRepair } from "../../../../../src/server/ensemble/repair/data-repair.ts";
import { RecordFetcher } from "../../../../../src/server/ensemble/repair/record-fetcher.ts";
import {
  Claim,
  type RepairMessage,
  repairMessageIn,
} from "../../../../../src/server/ensemble/repair/repair-wire.ts";
import type { SuspectedLoss } from "../../../../../src/server/ensemble/repair/resume-rule.ts";
import { LOG_HEADER_BYTES } from "../../../../../src/storage/log/log-format.ts";
import { logBytes, zx } from "../../../../support/data/storage.ts";
import { type Overrides, override } from "../../../../support/override.ts";
import { memberContext, peerReady, serverContext } from "../../../../support/servers/server-parts.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";

const VOTE = encodeNotification(
  { state: "looking", leader: 1, zxid: zx(3), electionEpoch: 1, peerEpoch: 1 },
  new Uint8Array(0),
);

/** Server 2 of three, which lacks the txns after 5 and has sent its vote to the others. A tick takes 2 s. */
function fetching(suspectedLoss?: SuspectedLoss) {
  const config = {
    sessions: { tickTimeMs: 2000 },
    ensemble: { initLimitTicks: 10, syncLimitTicks: 5 },
  } satisfies Overrides<Config>;
  const filling = { wantedFrom: () => 5, offer: vi.fn(), donors: { rewind: vi.fn() } };
  const { storage, ports } = serverContext();
  const repair = override(new DataRepair(storage.storageFactory, storage.directory, ports), {
    isDamaged: true,
    isReady: false,
    suspectedLoss,
    extent: { lastZxid: 5, isExact: false },
    committed: 0,
    filling,
    remind: vi.fn(),
    observe: vi.fn(),
    isResuming: false,
  });
  const requests: string[] = [];
  const context = memberContext({
    config,
    storage: { storageFactory: { recordBytesMax: 4096 } },
    machine: { sid: 2, view: { committed: membershipOf(3), lastSeen: null } },
    notify(to: number, payload: Uint8Array) {
      const { after, skip } = repairMessageIn(payload)!;
      if (after >= 0) requests.push(`server ${to}, from byte ${skip}`);
    },
    step: vi.fn(),
  });
  const fetcher = new RecordFetcher(context, repair);
  fetcher.requestsIn(peerReady({ notify: [1, 3].map((to) => ({ to, payload: VOTE })) }));
  return {
    repair,
    requests,
    fetcher,
    receive: (from: number, request?: RepairMessage) =>
      fetcher.notified(from, decodeNotification(VOTE), request),
    sendRecords: (skip: number, bytes: Uint8Array) =>
      fetcher.replyReceived(1, { kind: "records", after: zx(5), skip, bytes }),
    tick(count: number): void {
      for (let done = 0; done < count; done++) fetcher.tick();
    },
  };
}

test("a member that appears is queried once, and its vote waits two ticks for the records", () => {
  const { receive, tick, requests, fetcher } = fetching();
  receive(1);
  receive(1);
  expect(requests).toEqual(["server 1, from byte 0"]);
  tick(1);
  expect(fetcher.holdsVotes).toBe(true);
  tick(1);
  expect(fetcher.holdsVotes).toBe(false);
});

test("a record that arrives in two replies is reassembled", () => {
  const { sendRecords, requests, repair } = fetching();
  const frame = logBytes([6]).subarray(LOG_HEADER_BYTES);
  sendRecords(0, frame.subarray(0, 30));
  sendRecords(30, frame.subarray(30));
  expect(requests).toEqual(["server 1, from byte 30"]);
  expect(repair.filling!.offer).toHaveBeenLastCalledWith([{ zxid: 6, frame }], 1);
});

test("a source that had no records is queried again after each syncLimit", () => {
  const { sendRecords, tick, requests } = fetching();
  sendRecords(0, new Uint8Array(0));
  tick(14);
  expect(requests.filter((request) => request.startsWith("server 1"))).toHaveLength(2);
});

test("the operator is reminded of the silent voters after initLimit, and then once a minute", () => {
  const { receive, tick, repair } = fetching();
  receive(1);
  tick(59);
  expect(vi.mocked(repair.remind).mock.calls).toEqual([[[3]], [[3]]]);
});

test.each([
  [1, 5, true],
  [3, 5, false],
  [3, 4, true],
  [1, 6, false],
])(
  "if doubtful server %i can read up to txn %i, server 2 with 5 truncates its log first: %s",
  (sid, readable, cuts) => {
    const { receive, tick, repair } = fetching("torn");
    receive(sid, {
      kind: "doubtful",
      after: zx(readable),
      skip: 0,
      bytes: Claim.encode({ readable, committed: 0 }),
    });
    receive(4 - sid);
    tick(2);
    expect(repair.isResuming).toBe(cuts);
  },
);

const FRAME = logBytes([6]).subarray(LOG_HEADER_BYTES);

test("the parts of a record are kept per source, and repeated or outdated replies are ignored", () => {
  const { sendRecords, fetcher, repair } = fetching();
  sendRecords(0, FRAME.subarray(0, 20));
  sendRecords(0, FRAME.subarray(0, 20));
  fetcher.replyReceived(3, { kind: "records", after: zx(5), skip: 0, bytes: new Uint8Array(0) });
  fetcher.replyReceived(1, { kind: "records", after: zx(4), skip: 20, bytes: new Uint8Array(5) });
  sendRecords(20, FRAME.subarray(20, 40));
  sendRecords(40, FRAME.subarray(40));
  expect(repair.filling!.offer).toHaveBeenLastCalledWith([{ zxid: 6, frame: FRAME }], 1);
});

test.each(["its last part", "further damage", "the repair of its source"])(
  "a partial record is dropped after %s, and votes wait again",
  (event) => {
    const { sendRecords, receive, fetcher, repair, requests, tick } = fetching();
    receive(1, { kind: "damaged", after: zx(9), skip: 0, bytes: new Uint8Array(0) });
    sendRecords(0, FRAME.subarray(0, 20));
    tick(2);
    vi.mocked(repair.filling!.offer).mockReturnValue(true);
    if (event === "its last part") sendRecords(20, FRAME.subarray(20));
    else if (event === "further damage") vi.mocked(repair.observe).mock.calls[0]![1]();
    else receive(1);
    expect(fetcher.holdsVotes).toBe(true);
    fetcher.unreachable(1);
    receive(1);
    expect(requests.at(-1)).toBe("server 1, from byte 0");
  },
);

test("the wait before a log is cut begins again after an interruption", () => {
  const { receive, fetcher, repair, tick } = fetching("torn");
  const claim = (readable: number) =>
    receive(1, { kind: "doubtful", after: zx(4), skip: 0, bytes: Claim.encode({ readable, committed: 0 }) });
  for (const readable of [4, 6, 4]) {
    claim(readable);
    tick(1);
  }
  fetcher.unreachable(1);
  tick(5);
  expect(repair.isResuming).toBe(false);
  claim(4);
  tick(2);
  expect(repair.isResuming).toBe(true);
});

test("a vote that the machine has withdrawn is not repeated", () => {
  const { fetcher, requests, tick } = fetching();
  fetcher.requestsIn(peerReady({ forgetsNotifications: true, notify: [{ to: 3, payload: VOTE }] }));
  tick(5);
  expect(requests).toEqual(["server 3, from byte 0"]);
});

test("a damaged source is queried again when it has progressed or after syncLimit, but not for a sign of life", () => {
  const { receive, requests, tick, repair } = fetching();
  for (const [after, count] of [
    [3, 1],
    [-1, 1],
    [3, 1],
    [4, 2],
  ] as const) {
    receive(1, { kind: "damaged", after: zx(after), skip: 0, bytes: new Uint8Array(0) });
    expect(requests).toHaveLength(count);
  }
  tick(5);
  expect(vi.mocked(repair.filling!.donors.rewind).mock.calls).toEqual([[1]]);
});

test("a record from a damaged member starts again only if no part has arrived for syncLimit", () => {
  const { receive, sendRecords, tick, requests } = fetching();
  receive(1, { kind: "damaged", after: zx(2), skip: 0, bytes: Claim.encode({ readable: 9, committed: 0 }) });
  sendRecords(0, FRAME.subarray(0, 20));
  tick(5);
  expect(requests.at(-2)).toBe("server 1, from byte 20");
  tick(5);
  expect(requests.at(-2)).toBe("server 1, from byte 0");
});

test("the member goes on waiting while the parts of a large record arrive", () => {
  const { receive, sendRecords, tick, fetcher } = fetching();
  receive(1);
  for (let skip = 0; skip < 30; skip += 10) {
    sendRecords(skip, FRAME.subarray(skip, skip + 10));
    tick(1);
  }
  expect(fetcher.holdsVotes).toBe(true);
});

test("a record that is of no use does not prolong the wait when it is sent again", () => {
  const { receive, sendRecords, tick, fetcher } = fetching();
  receive(1);
  for (let round = 0; round < 2; round++) {
    sendRecords(0, FRAME.subarray(0, 20));
    sendRecords(20, FRAME.subarray(20));
    tick(1);
  }
  expect(fetcher.holdsVotes).toBe(false);
});
