import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { serverSource } from "../../../../src/server/backup/server-source.ts";
import { yieldingSource } from "../../../../src/server/backup/yielding-source.ts";
import { collect } from "../../../support/clients/action-world.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { zx } from "../../../support/data/storage.ts";
import { nextTurn } from "../../../support/held-calls.ts";
import { assembleServer, partsWithHistory } from "../../../support/servers/server-parts.ts";

async function* threeChunks() {
  for (const text of "abc") yield Buffer.from(text);
}

test.each([
  ["txns", 0, 0],
  ["txns", 10_000, 10_000],
  ["snapshot", 10_000, 10_000],
  ["txns", 1_000_000, 60_000],
])("reading the %s beside a sync of %i ms takes %i ms", async (part, syncMs, expectedMs) => {
  const clock = new VirtualClock();
  const own = serverSource(partsWithHistory({}, (await assembleServer()).parts));
  const checkpoint = await own.checkpoint();
  const source = yieldingSource(
    { ...own, txns: threeChunks, snapshot: async () => ({ checkpoint, chunks: threeChunks() }) },
    clock,
    () => clock.now().elapsedMs < syncMs,
  );
  const chunks = part === "txns" ? source.txns(zx(0), zx(3)) : (await source.snapshot()).chunks;
  const ended = vi.fn();
  void collect(chunks).then((read) => ended(read.join(""), clock.now().elapsedMs));
  await nextTurn();
  await clock.advance(120_000);
  expect(ended).toHaveBeenCalledWith("abc", expectedMs);
});

test("a snapshot stops pausing when the znodes that clients have changed take 1 MiB", async () => {
  const [clock, harness] = [new VirtualClock(), new CoreHarness()];
  const client = harness.connect();
  const value = Buffer.alloc(600_000);
  const paths = ["/a", "/b", "/c", "/d"];
  for (const path of paths) zk.create(client, path, { data: value });
  const { parts } = await assembleServer();
  const own = serverSource(partsWithHistory({ machine: () => harness.machine }, parts));
  const { chunks, close } = await yieldingSource(own, clock, () => true).snapshot();
  const reader = chunks[Symbol.asyncIterator]();
  await reader.next();
  const continued = vi.fn();
  void reader.next().then(continued);
  for (const [path, calls] of [
    ["/c", 0],
    ["/d", 1],
  ] as const) {
    zk.setData(client, path, value);
    await nextTurn();
    await clock.advance(1000);
    expect(continued).toHaveBeenCalledTimes(calls);
  }
  close!();
});
