import { CHANGES_MISSING, FeedEndedError, type FeedPage } from "../../protocol/feed.ts";
import type { FeedRequest } from "../../protocol/feed-wire.ts";
import { ConnectionError } from "../errors.ts";
import type { FeedConnection } from "./feed-connection.ts";
import { FeedError } from "./feed-error.ts";

/** How many consecutive times servers may report that they lag or cannot read the changes. */
const TRANSIENT_REJECTIONS_MAX = 12;

/** The pages of one feed, from whichever server has them. It ends or throws once `signal` is aborted. */
export async function* feedPages(
  connection: FeedConnection,
  request: FeedRequest,
  serverCount: () => number,
  signal: AbortSignal,
): AsyncGenerator<FeedPage, void, undefined> {
  let { from } = request;
  let rejections = 0;
  let pagesInARow = 0;
  while (!signal.aborted) {
    const outcome = await connection.sendRequest({ ...request, from }, signal);
    if (outcome instanceof ConnectionError) throw outcome;
    if (outcome === "lost" || outcome instanceof Error) {
      pagesInARow = 0;
      if (outcome === "lost" || outcome.code === "TOOSLOW") continue;
      if (++rejections >= attemptsMax(outcome.code, serverCount()))
        throw outcome instanceof FeedEndedError ? new FeedError(outcome.code, outcome.message) : outcome;
      connection.moveOn(outcome.message);
    } else if (from !== "state" && pagesInARow === 0 && awaitsReset(outcome)) {
      // The server's first answer is a reset, and its reason will decide whether the position is still of use.
    } else if (from !== "state" && lacksChanges(outcome) && ++rejections < serverCount()) {
      // A server that was synchronised by a snapshot lacks changes that the others still have. Any other reset must be
      // accepted, because the next server may not know its cause, such as a login during the feed.
      pagesInARow = 0;
      connection.moveOn("it no longer has the changes that a feed needs");
    } else {
      // A server sends its first page before it knows whether it can serve the feed.
      if (++pagesInARow > 1 || outcome.events.length > 0) rejections = 0;
      from = outcome.from;
      yield outcome;
    }
  }
}

function attemptsMax(code: FeedError["code"], serverCount: number): number {
  if (code === "NOAUTH") return 1;
  return code === "BEHIND" || code === "UNAVAILABLE" ? TRANSIENT_REJECTIONS_MAX : serverCount;
}

function awaitsReset({ from, events }: FeedPage): boolean {
  return from === "state" && events.length === 0;
}

function lacksChanges({ events }: FeedPage): boolean {
  return events[0]?.reason?.startsWith(CHANGES_MISSING) === true;
}
