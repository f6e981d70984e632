import type { AdminFoundation } from "../admin/admin-foundation.ts";
import { AnswerPages } from "../history/answer-pages.ts";
import { historyReaderOf } from "../history/history-reader-of.ts";
import { FeedHub } from "./feed-hub.ts";
import { FEED_LIMITS, type FeedLimits } from "./limits.ts";
import { loggedChanges } from "./logged-changes.ts";
import { WireFeeds } from "./wire-feeds.ts";

/** The running server, as its feed needs it. */
export type FeedFoundation = Pick<AdminFoundation, "config" | "ports" | "storage" | "parts">;

/** The parts of a server's feed. */
export interface ServerFeed {
  readonly hub: FeedHub;
  readonly wire: WireFeeds;
}

/** Connects the feed to a server. Nothing runs until there is a reader. */
export function startFeed(foundation: FeedFoundation, limits: FeedLimits = FEED_LIMITS): ServerFeed {
  const { config, ports, parts } = foundation;
  const hub = new FeedHub({
    machine: parts.machine,
    readHistorical: loggedChanges(() => historyReaderOf(foundation)),
    clock: ports.clock,
    timer: ports.timer,
    log: ports.log,
    readersMax: config.admin.feedReadersMax,
    limits,
  });
  return { hub, wire: new WireFeeds(hub, parts, (asker, text) => new AnswerPages(foundation, asker, text)) };
}
