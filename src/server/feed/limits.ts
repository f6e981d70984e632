const MIB = 1024 * 1024;

/** The limits of the change feed. Those on memory hold for all readers together; docs/guides/change-feed.md lists them. */
export const FEED_LIMITS = {
  /** The newest changes, which are served without the disk. */
  recentBytesMax: 32 * MIB,
  /** Older changes: how many are read from the logs at a time, and how many are kept for other readers. */
  historicalReadBytesMax: 16 * MIB,
  historicalBytesMax: 64 * MIB,
  /** What one reader is given at a time. The last event of a page may exceed it. */
  pageBytesMax: 128 * 1024,
  /** States that are being sent at the same time, and the copies of the znodes that change meanwhile. */
  walksMax: 16,
  walkBytesMax: 64 * MIB,
  /** A reader that takes nothing of its state for this long must make room for one that waits. */
  walkIdleMs: 10_000,
  /** A reader without events gets a heartbeat this often. */
  heartbeatMs: 10_000,
  /** How long a reader that is ahead of this server waits for it to catch up. */
  catchUpMs: 5_000,
  /** How long recording continues after the last reader has left, so that it can come back cheaply. */
  lingerMs: 30_000,
};

/** Tests and the simulator use smaller limits. */
export type FeedLimits = Readonly<typeof FEED_LIMITS>;

/** The buffer size of a machine with 2 GiB (`MemoryBudget.bufferBytesMax`), from which on the full limits apply. */
const FULL_BUFFER_BYTES = 32 * MIB;

/** Returns the limits for a machine with this buffer size. */
export function feedLimitsFor(bufferBytesMax = FULL_BUFFER_BYTES): FeedLimits {
  const scaled = (bytes: number) => Math.floor(bytes * Math.min(1, bufferBytesMax / FULL_BUFFER_BYTES));
  return {
    ...FEED_LIMITS,
    recentBytesMax: scaled(FEED_LIMITS.recentBytesMax),
    historicalReadBytesMax: scaled(FEED_LIMITS.historicalReadBytesMax),
    historicalBytesMax: scaled(FEED_LIMITS.historicalBytesMax),
    walkBytesMax: scaled(FEED_LIMITS.walkBytesMax),
  };
}
