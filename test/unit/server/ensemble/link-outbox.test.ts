import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { encodeCommit, encodeProposal } from "../../../../src/core/zab/packets.ts";
import type { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { LinkOutbox } from "../../../../src/server/ensemble/link-outbox.ts";
import type { LogRecord } from "../../../../src/storage/log/log-format.ts";
import { FakeNetLink } from "../../../support/core/fake-net-link.ts";
import { range, TURNS, zx } from "../../../support/data/storage.ts";

const KIB = 1024;
const LIMITS = { bytesMax: 1024 * KIB, packetsMax: 2000, windowBytes: 512 * KIB };
const WHOLE_LOG = { kind: "log", link: 1, after: zx(0), through: zx(500) } as const;

/** An outbox over a log of 500 txns of 1 KiB each, for a learner whose reads the test triggers. */
function slowLink(uncommittedBytes = 0, readMs = 0) {
  const clock = new VirtualClock();
  const net = Object.assign(new FakeNetLink(), { takesAtOnce: false });
  const progress = vi.fn();
  async function* readLog(): AsyncIterable<LogRecord[]> {
    if (readMs > 0) await new Promise<void>((read) => clock.after(readMs, read));
    yield range(1, 500).map((zxid) => ({ zxid: zx(zxid), bytes: Buffer.alloc(KIB), offset: 0, checksum: 0 }));
  }
  const events = { progress, encoded: vi.fn(), failed: vi.fn(), snapshotSent: vi.fn(), logFailed: vi.fn() };
  return {
    clock,
    net,
    ...events,
    outbox: new LinkOutbox({
      net,
      timer: { ...TURNS, after: (ms, callback) => clock.after(ms, callback) },
      readLog,
      limits: LIMITS,
      uncommittedBytes: () => uncommittedBytes,
      ...events,
    }),
  };
}

async function someTurns(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await setImmediate();
}

test("a log is sent in slices of 64 KiB, and only four of them wait for a slow learner", async () => {
  const { net, progress, outbox } = slowLink();
  outbox.stream(WHOLE_LOG);
  await someTurns();
  expect(progress).toHaveBeenCalledTimes(4);
  expect(Math.round(net.bufferedBytes / (64 * KIB))).toBe(4);
  net.takesAtOnce = true;
  net.take();
  await someTurns();
  expect(net.sent.length).toBeGreaterThan(500 * KIB);
});

test("a closed link abandons queued snapshots and those that are added later", () => {
  const { outbox } = slowLink();
  const walk = { writeNext: vi.fn(), abandon: vi.fn() };
  outbox.stream(WHOLE_LOG);
  outbox.stream({ kind: "snapshot", link: 1, walk });
  outbox.close();
  expect(walk.abandon).toHaveBeenCalledTimes(1);
  outbox.stream({ kind: "snapshot", link: 1, walk });
  expect(walk.abandon).toHaveBeenCalledTimes(2);
});

test("packets behind a stream count as queued only until they are sent", async () => {
  const { net, outbox } = slowLink();
  net.takesAtOnce = true;
  outbox.stream(WHOLE_LOG);
  outbox.send(new Uint8Array(7));
  expect(outbox.traffic).toEqual({ packetsSent: 2, queuedPackets: 1, queuedBytes: 7 });
  await someTurns();
  expect(outbox.traffic).toEqual({ packetsSent: 2, queuedPackets: 0, queuedBytes: 0 });
});

function sendKib(outbox: LinkOutbox, count: number): void {
  for (let sent = 0; sent < count; sent++) outbox.send(new Uint8Array(KIB));
}

async function readAll(net: FakeNetLink): Promise<void> {
  do {
    net.take();
    await someTurns();
  } while (net.bufferedBytes > 0);
}

test("txns from memory are paced whatever their size, and arrive intact before later packets", async () => {
  const { net, outbox } = slowLink();
  const txns = [10, 3000 * KIB, 64 * KIB, 1].map((size, at) => ({
    zxid: zx(at + 1),
    bytes: Buffer.alloc(size, "abcdefg"),
  }));
  const later = Buffer.alloc(900 * KIB, "1234567");
  outbox.stream({ kind: "txns", link: 1, txns });
  await someTurns();
  outbox.send(later);
  expect(net.bufferedBytes).toBeLessThan(330 * KIB);
  await readAll(net);
  const packets = txns.flatMap(({ zxid, bytes }) => [encodeProposal(zxid, bytes), encodeCommit(zxid)]);
  expect(net.sent.equals(Buffer.concat([...packets, later]))).toBe(true);
});

test.each([0, 100])("with %i KiB of uncommitted proposals, the limit is that much higher", (kib) => {
  const { failed, outbox } = slowLink(kib * KIB);
  outbox.stream(WHOLE_LOG);
  sendKib(outbox, 1024 + kib);
  expect(failed).not.toHaveBeenCalled();
  outbox.send(new Uint8Array(1));
  expect(failed).toHaveBeenCalledExactlyOnceWith(
    expect.stringMatching(/while it was catching up.*more memory/),
  );
});

test("a hung learner is closed before small packets fill the heap", () => {
  const { failed, outbox } = slowLink();
  sendKib(outbox, 513);
  for (let sent = 0; sent <= LIMITS.packetsMax; sent++) outbox.send(new Uint8Array(1));
  expect(failed).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(/2001 packets.*hangs.*larger heap/));
});

test("a value above the limit is sent in parts, which do not extend the learner's timeout", async () => {
  const { net, outbox, progress } = slowLink();
  outbox.send(new Uint8Array(5000 * KIB));
  expect(net.bufferedBytes).toBe(LIMITS.windowBytes);
  await readAll(net);
  expect(net.sent.length).toBe(5000 * KIB);
  expect(progress).not.toHaveBeenCalled();
});

test("a catch-up outruns writes of several slices in each turn", async () => {
  const { failed, net, outbox } = slowLink();
  net.takesAtOnce = true;
  outbox.stream({ kind: "txns", link: 1, txns: [{ zxid: zx(1), bytes: new Uint8Array(1500 * KIB) }] });
  for (let turn = 0; turn < 12; turn++) {
    outbox.send(new Uint8Array(200 * KIB));
    await setImmediate();
  }
  expect(failed).not.toHaveBeenCalled();
  expect(outbox.traffic.queuedBytes).toBe(0);
});

test.each([
  { readMs: 4999, reports: 0 },
  { readMs: 600_000, reports: 1 },
])(
  "a read of $readMs ms for a slow learner reports $reports failures of the log",
  async ({ readMs, reports }) => {
    const { clock, outbox, logFailed } = slowLink(0, readMs);
    outbox.stream({ kind: "log", link: 1, after: zx(0), through: zx(500) });
    await clock.advance(60_000);
    outbox.close();
    expect(logFailed).toHaveBeenCalledTimes(reports);
  },
);

test("a slice is reported as garbage before the next is allocated", async () => {
  const { net, encoded, outbox } = slowLink();
  net.takesAtOnce = true;
  const writeNext = (out: JuteWriter) => {
    out.writeRaw(Buffer.alloc(100 * KIB));
    return encoded.mock.calls.length === 3;
  };
  outbox.stream({ kind: "snapshot", link: 1, walk: { writeNext, abandon() {} } });
  await someTurns();
  expect(encoded.mock.calls).toEqual([[0], [100 * KIB], [100 * KIB]]);
});
