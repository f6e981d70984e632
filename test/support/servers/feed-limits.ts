import { onTestFinished, vi } from "vitest";
import { FEED_LIMITS, type FeedLimits } from "../../../src/server/feed/limits.ts";
import { type ServerFeed, startFeed } from "../../../src/server/feed/start-feed.ts";
import { modulesOf } from "../../../src/server/lazy-modules.ts";

/** Overrides the feed limits of this test's in-process servers. Their feeds appear in the result once they start. */
export function withFeedLimits(limits: Partial<FeedLimits>): ServerFeed[] {
  const feeds: ServerFeed[] = [];
  const spy = vi.spyOn(modulesOf({}), "feed").mockResolvedValue({
    startFeed(context) {
      feeds.push(startFeed(context, { ...FEED_LIMITS, ...limits }));
      return feeds.at(-1)!;
    },
  });
  onTestFinished(() => spy.mockRestore());
  return feeds;
}
