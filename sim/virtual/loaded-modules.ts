import * as dataRepair from "../../src/server/ensemble/repair/data-repair.ts";
import * as quorumSecurity from "../../src/server/ensemble/security/quorum-security.ts";
import { FEED_LIMITS, type FeedLimits } from "../../src/server/feed/limits.ts";
import { startFeed } from "../../src/server/feed/start-feed.ts";
import * as history from "../../src/server/history/history-service.ts";
import type { LazyModules } from "../../src/server/lazy-modules.ts";

/**
 * The modules that a real server imports on demand. An import takes real time, so simulated servers get them preloaded.
 */
export function loadedModules(feedLimits: FeedLimits = FEED_LIMITS): LazyModules {
  return {
    dataRepair: async () => dataRepair,
    quorumSecurity: async () => quorumSecurity,
    feed: async () => ({ startFeed: (context) => startFeed(context, feedLimits) }),
    history: async () => history,
  };
}
