import type { ChangeEvent, FeedScope } from "../../protocol/feed.ts";

/** Opens a feed without checking its `from`. */
export interface FeedOpener {
  follow(scope: FeedScope, from: string, signal: AbortSignal | undefined): AsyncIterableIterator<ChangeEvent>;
}

/** The feeds of each client. Questions about history travel over them, without being part of the public client. */
export const FEEDS_OF: WeakMap<object, FeedOpener> = new WeakMap();
