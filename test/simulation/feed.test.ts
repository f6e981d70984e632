import { expect, test } from "vitest";
import { runFeed } from "../../sim/feed/feed-run.ts";
import { differenceFromLog } from "../../sim/feed/stream-equals-log.ts";
import type { ChangeEvent } from "../../src/protocol/feed.ts";

// FEED_SEEDS=1-1000 runs more seeds, and FEED_SEEDS=17 replays one.
const [first = 1, last = first] = (process.env.FEED_SEEDS ?? "2").split("-").map(Number);

test.each(Array.from({ length: last - first + 1 }, (_, at) => first + at))(
  "each reader's stream equals the log under the faults of seed %i",
  async (seed) => {
    expect((await runFeed(seed)).violation).toBeUndefined();
  },
  120_000,
);

test("a seed is reproducible, and the checker detects a stream that differs from the log", async () => {
  const { readers, log, hash, violation } = await runFeed(1, 2_000);
  expect([violation, (await runFeed(1, 2_000)).hash]).toEqual([undefined, hash]);
  const { events } = readers[0]!;
  const [a, b, ...rest] = events as [ChangeEvent, ChangeEvent];
  const wrong = {
    lost: [b, ...rest],
    twice: [a, ...events],
    swapped: [b, a, ...rest],
    cut: [a, b],
    invented: [...events, a],
    data: [{ ...a, data: Uint8Array.of(1) }, b, ...rest],
    stat: [{ ...a, stat: b.stat }, b, ...rest],
    emptyState: [{ ...a, kind: "ready" as const }, b, ...rest],
  };
  for (const [name, changed] of Object.entries(wrong))
    expect(differenceFromLog({ ...readers[0]!, events: changed }, log), name).toBeDefined();
}, 120_000);
