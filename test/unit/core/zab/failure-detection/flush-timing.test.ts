import { expect, test, vi } from "vitest";
import { FlushProbe } from "../../../../../src/core/zab/failure-detection/flush-probe.ts";
import { FlushTime } from "../../../../../src/core/zab/leader/flush-time.ts";
import { PeerOutbox } from "../../../../../src/core/zab/peer-outbox.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { override } from "../../../../support/override.ts";

test("a probe times one flush at a time, and forgets a slow flush after a fast one", () => {
  const probeFlush = vi.fn();
  const probe = new FlushProbe(override(new PeerOutbox(), { probeFlush }));
  probe.start(0);
  probe.start(200);
  expect(probe.durationMs(250)).toBe(250);
  probe.finished(300);
  expect([probe.durationMs(1000), probe.isOverdue(1000, 100)]).toEqual([300, false]);
  probe.start(1000);
  expect([1599, 1600].map((ms) => probe.isOverdue(ms, 100))).toEqual([false, true]);
  probe.finished(1010);
  expect([probe.durationMs(2000), probeFlush.mock.calls.length]).toEqual([10, 2]);
});

test("the flush time excludes idle time, and an append during a flush does not restart it", () => {
  const time = new FlushTime();
  for (let at = 0; at < 200; at += 2) {
    time.appended(makeZxid(1, at), at * 100);
    time.appended(makeZxid(1, at + 1), at * 100 + 5);
    time.persisted(makeZxid(1, at), at * 100 + 10);
    time.persisted(makeZxid(1, at + 1), at * 100 + 20);
    time.committed(100);
  }
  expect(time.ms).toBeCloseTo(10);
});
