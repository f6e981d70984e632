// Some limits grow with the memory or with jute.maxbuffer, and others are fixed. None may reject what another admits.
import { describe, expect, onTestFinished, test } from "vitest";
import { FIELD_BYTES_MAX as BACKUP_FIELD_BYTES_MAX } from "../../../../src/backup/snapshot-stream.ts";
import { PROXY_DEFAULTS } from "../../../../src/cli/frame/proxy-flags.ts";
import { MULTI_READ_BYTES_MAX } from "../../../../src/core/operations/multi-read.ts";
import { REQUEST_BYTES_MAX } from "../../../../src/core/pipeline/flow/back-pressure.ts";
import { OUTPUT_BYTES_MAX as HELD_BYTES_MAX } from "../../../../src/core/pipeline/hold/held-clients.ts";
import { CommittedLog } from "../../../../src/core/tree/committed-log.ts";
import { OUTPUT_BYTES_FULL, OUTPUT_BYTES_MAX } from "../../../../src/protocol/flow-control.ts";
import { FRAME_BYTES_MAX } from "../../../../src/protocol/frame.ts";
import { packetDataBytesMax } from "../../../../src/protocol/quorum-stream.ts";
import { linkLimitsFor } from "../../../../src/server/ensemble/link-limits.ts";
import { LinkOutbox } from "../../../../src/server/ensemble/link-outbox.ts";
import { feedLimitsFor } from "../../../../src/server/feed/limits.ts";
import { ProcessBudget, processMemory } from "../../../../src/server/memory/process-budget.ts";
import { SNAPSHOT_FIELD_BYTES_MAX } from "../../../../src/storage/snapshot/snapshot-decoder.ts";
import { expandedBytesMaxFor } from "../../../../src/storage/snapshot/snapshot-reader.ts";
import { RECORD_BYTES_MAX as DOCTOR_RECORD_BYTES_MAX } from "../../../../src/tools/doctor/data/scan-log.ts";
import { defaultBacklogBytes } from "../../../../src/transport/client-port/backlog-budget.ts";
import { FakeNetLink } from "../../../support/core/fake-net-link.ts";
import { range, TURNS, zx } from "../../../support/data/storage.ts";

const MIB = 1024 * 1024;
const LARGE_VALUE = new Uint8Array(50_000_000);

/** The link to a learner that reads nothing. */
function stalledLink(budget: ProcessBudget, uncommittedBytes = 0) {
  const net = Object.assign(new FakeNetLink(), { takesAtOnce: false });
  const failures: string[] = [];
  const outbox = new LinkOutbox({
    net,
    timer: TURNS,
    limits: linkLimitsFor(budget),
    uncommittedBytes: () => uncommittedBytes,
    failed: (reason) => failures.push(reason),
    async *readLog() {},
    progress() {},
    snapshotSent() {},
    logFailed() {},
  });
  onTestFinished(() => outbox.close());
  return { net, outbox, failures };
}

describe.each(range(8, 19).map((power) => 2 ** power))("with %i MiB of memory", (mebibytes) => {
  const bytes = mebibytes * MIB;
  function newBudget(): ProcessBudget {
    const heapBytes = Math.min(bytes / 2, 4096 * MIB);
    const budget = new ProcessBudget(null, { ...processMemory(), bytes, heapBytes, servers: new Set() });
    onTestFinished(() => budget.release());
    return budget;
  }

  test.each(["", "gz", "snappy"] as const)("the snapshot of a full tree can be read (%j)", (compression) => {
    expect(expandedBytesMaxFor(compression, bytes)).toBeGreaterThan(2 * newBudget().treeBytesMax());
  });

  test("a learner may lag by the requests that seven members have in flight", () => {
    const budget = newBudget();
    expect(linkLimitsFor(budget).bytesMax).toBeGreaterThan(
      7 * Math.min(REQUEST_BYTES_MAX, budget.bufferBytesMax),
    );
  });

  test("the change feed can keep what it reads at a time, and that fills a page", () => {
    const { historicalBytesMax, historicalReadBytesMax, pageBytesMax } = feedLimitsFor(
      newBudget().bufferBytesMax,
    );
    expect(historicalReadBytesMax).toBeLessThan(historicalBytesMax);
    expect(historicalReadBytesMax).toBeGreaterThan(pageBytesMax);
  });

  describe.each([FRAME_BYTES_MAX, LARGE_VALUE.length])("and values of %i bytes", (valueBytes) => {
    const value = LARGE_VALUE.subarray(0, valueBytes);

    test("a learner can get the whole log in memory, and a new write", () => {
      const budget = newBudget();
      const log = new CommittedLog(500, budget);
      for (const at of range(1, 500)) log.appendOwned(zx(at), value, zx(at - 1));
      const { failures, outbox } = stalledLink(budget);
      outbox.stream({ kind: "txns", link: 1, txns: [...log] });
      outbox.send(value);
      expect(failures).toEqual([]);
    });

    test("simultaneous writes of 100 clients do not cost the quorum", () => {
      const { failures, outbox } = stalledLink(newBudget(), 100 * valueBytes);
      for (const _ of range(1, 100)) outbox.send(value);
      expect(failures).toEqual([]);
    });

    test("a hung learner is closed at an eighth of the memory, and its socket has little of that", () => {
      const { failures, net, outbox } = stalledLink(newBudget());
      let sentBytes = 0;
      for (; failures.length === 0 && sentBytes < bytes; sentBytes += valueBytes) outbox.send(value);
      expect(sentBytes).toBeGreaterThan(bytes / 8);
      expect(sentBytes - net.bufferedBytes).toBeLessThan(bytes / 8 + 3 * valueBytes);
      expect(net.bufferedBytes).toBeLessThanOrEqual(8 * MIB);
    });

    test("a client can send or receive one", () => {
      expect(defaultBacklogBytes(bytes)).toBeGreaterThan(valueBytes + OUTPUT_BYTES_FULL);
    });
  });
});

describe("with jute.maxbuffer at 50 MB", () => {
  test.each(
    Object.entries({
      BACKUP_FIELD_BYTES_MAX,
      DOCTOR_RECORD_BYTES_MAX,
      SNAPSHOT_FIELD_BYTES_MAX,
    }),
  )("%s admits the largest txn", (_, limit) => {
    expect(limit).toBeGreaterThan(packetDataBytesMax(2 * LARGE_VALUE.length));
  });

  test.each(
    Object.entries({
      HELD_BYTES_MAX,
      MULTI_READ_BYTES_MAX,
      OUTPUT_BYTES_MAX,
      maxFrameBytes: PROXY_DEFAULTS.maxFrameBytes,
    }),
  )("%s admits the largest reply", (_, limit) => {
    expect(limit).toBeGreaterThan(LARGE_VALUE.length + OUTPUT_BYTES_FULL);
  });
});
