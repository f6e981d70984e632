import { once } from "node:events";
import type { OutgoingHttpHeaders, ServerResponse } from "node:http";
import type { OpenFeed } from "../admin/api-host.ts";
import { setIdleTimeout } from "../admin/http/request-body.ts";
import { strictOptions, string } from "../base/arguments/index.ts";
import { oneLineJson } from "../base/text.ts";
import { znodePath } from "../protocol/argument-schemas.ts";
import {
  FEED_START_FORMS,
  FeedEndedError,
  type FeedPage,
  feedStartText,
  parseFeedStart,
} from "../protocol/feed.ts";
import { type ApiCall, flag, isSet } from "./api-call.ts";
import { apiErrorOf, badRequest } from "./api-error.ts";
import type { EventFormatter } from "./event-formatter.ts";

const QUERY = strictOptions({ path: znodePath.required(), recursive: flag, from: string.default("now") });

/** How long an EventSource waits before it connects again. */
const RETRY_MS = 1_000;
/** A reader that accepts no bytes for this long is disconnected. */
const STALL_MS = 300_000;

/** `GET /v1/watch`: the change feed as server-sent events. */
export async function watch(call: ApiCall): Promise<void> {
  const { request, reply, host } = call;
  const { path, recursive, from } = QUERY.read(request.query, "The query");
  // An EventSource reconnects with its first URL, so the header must take precedence.
  const text = String(request.headers["last-event-id"] || from);
  const start = parseFeedStart(text);
  if (start === undefined)
    throw badRequest(`from and Last-Event-ID must be ${FEED_START_FORMS}, not "${text}".`);
  let feed: OpenFeed | undefined;
  try {
    feed = await call.withClient(async (client) => {
      // After this, "now" and "state" include every write that was acknowledged by any server.
      await client.sync().catch(interrupted);
      return host.follow(String(client.session?.id), { path, isRecursive: isSet(recursive) }, start);
    });
    const first = await feed.next();
    if (request.raw.socket.destroyed) return;
    const response = beginStream(call);
    if (start === "now" && isEventSource(call) && first.events.length === 0)
      response.write(positionText(first.from));
    await stream(feed, first, response, call.eventFormatter);
  } catch (error) {
    const failure = apiErrorOf(error);
    // An EventSource gives up permanently after any status but 200, so transient errors are reported inside a stream.
    if (failure?.status !== 503 || reply.sent || !isEventSource(call)) throw error;
    beginStream(call).end(endText(failure, feedStartText(start)));
  } finally {
    feed?.close();
  }
}

function isEventSource({ request }: ApiCall): boolean {
  return request.headers.accept?.includes("text/event-stream") === true;
}

/** The client counts a sync as a write, but one that is lost has changed nothing. */
function interrupted(error: Error): never {
  throw apiErrorOf(error)?.code === "UNKNOWN" ? new FeedEndedError("UNAVAILABLE", error.message) : error;
}

function beginStream({ request, reply }: ApiCall): ServerResponse {
  setIdleTimeout(request.raw, STALL_MS);
  // Without the second header, nginx holds the events back until its buffer is full.
  reply.headers({ "content-type": "text/event-stream; charset=utf-8", "x-accel-buffering": "no" }).hijack();
  // No empty line follows: some browsers would treat it as an event without an id, and forget their position.
  reply.raw.writeHead(200, reply.getHeaders() as OutgoingHttpHeaders).write(`retry: ${RETRY_MS}\n`);
  return reply.raw;
}

/** Takes a page from the feed only when the reader has taken the previous one. */
async function stream(
  feed: OpenFeed,
  first: FeedPage,
  response: ServerResponse,
  formatter: EventFormatter,
): Promise<void> {
  const gone = new AbortController();
  response.once("close", () => {
    gone.abort();
    feed.close();
  });
  let page = first;
  try {
    for (; ; page = await feed.next())
      if (!response.write(pageText(page, formatter))) await once(response, "drain", { signal: gone.signal });
  } catch (error) {
    if (error instanceof FeedEndedError && !gone.signal.aborted) response.end(endText(error, page.from));
    else response.destroy();
  }
}

/** An id without data is not an event, but it moves the position from which an EventSource resumes. */
function pageText({ events, from }: FeedPage, formatter: EventFormatter): string {
  const text = events.map((event) => formatter.format(event)).join("");
  return text + (events.at(-1)?.id === from ? "" : `id: ${from}\n\n`);
}

/**
 * Some implementations of EventSource ignore an id without data, and would reconnect with `from=now` and miss changes.
 * This event has a name, so it does not reach their `onmessage`.
 */
function positionText(from: string): string {
  return `event: position\nid: ${from}\ndata: ${JSON.stringify({ from })}\n\n`;
}

function endText({ code, message }: { code: string; message: string }, from: string): string {
  return `event: end\nid: ${from}\ndata: ${oneLineJson({ code, message, from })}\n\n`;
}
