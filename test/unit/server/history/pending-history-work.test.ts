// A request, an election or a stop arrives while history is being read or indexed.

import { describe, expect, test } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { LoggedSpan } from "../../../../src/core/feed/logged-span.ts";
import { FeedRequest } from "../../../../src/protocol/feed-wire.ts";
import { HistoryAction, HistoryRequest } from "../../../../src/protocol/history-wire.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { HistoricalSpans } from "../../../../src/server/feed/historical-spans.ts";
import { FEED_LIMITS } from "../../../../src/server/feed/limits.ts";
import { WireFeeds } from "../../../../src/server/feed/wire-feeds.ts";
import { HistoryMaintenance } from "../../../../src/server/history/history-maintenance.ts";
import { QueryPages } from "../../../../src/server/history/query-pages.ts";
import { WireQueries } from "../../../../src/server/history/wire-queries.ts";
import { zx } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";
import {
  adminContext,
  coreConnection,
  partsWithHistory,
  queryPages,
  serverParts,
} from "../../../support/servers/server-parts.ts";

describe("HistoryMaintenance", () => {
  function create() {
    const [clock, updates, appends] = [new VirtualClock(), new HeldCalls(), new HeldCalls()];
    const context = serverParts({ ports: { clock, timer: clock } });
    override(context.machine().database, { lastProcessedZxid: 1 });
    const maintenance = new HistoryMaintenance(
      context,
      override(partsWithHistory().history.reader, { index: { update: updates.call } }),
    );
    maintenance.journal.append = appends.call;
    return { maintenance, updates, appends };
  }

  test.each([
    ["updateIndex", "updates"],
    ["saveWriters", "appends"],
  ] as const)("%s does not overlap itself, and runs again after a failure", async (method, kind) => {
    const { maintenance, [kind]: calls } = create();
    await hasSettled(Promise.all([maintenance[method](), maintenance[method]()]));
    expect(calls.count).toBe(1);
    await calls.reject(0, new Error("failed"));
    await hasSettled(maintenance[method]());
    expect(calls.count).toBe(2);
  });

  test("stops when the interrupted indexing has ended and the journal is complete", async () => {
    const { maintenance, updates, appends } = create();
    await hasSettled(maintenance.updateIndex());
    const stopped = maintenance.stop();
    expect([await hasSettled(stopped), appends.count]).toEqual([false, 0]);
    await updates.reject(0, new Error("interrupted"));
    expect(await hasSettled(stopped)).toBe(false);
    await appends.resolve(0);
    await stopped;
  });
});

describe("QueryPages", () => {
  /** The first page has been read, and the last line needs a further read from the disk. */
  async function afterFirstPage() {
    const [timer, reads] = [new VirtualClock(), new HeldCalls()];
    async function* lines() {
      try {
        yield { data: "x".repeat(130 * 1024) };
        await reads.call();
        yield { data: "last" };
      } catch (error) {
        yield { error: (error as Error).message };
      }
    }
    const context = serverParts({ ports: { timer } });
    const pages = new QueryPages(context, coreConnection({ phase: "open" }), lines());
    await pages.next();
    return { pages, context, timer, reads, next: async () => Buffer.from((await pages.next())!).toString() };
  }

  test("withholds a page if the role has changed during its computation", async () => {
    const { context, reads, next } = await afterFirstPage();
    const page = next().catch((error) => error.message);
    override(context, { machine: serverParts().machine });
    await reads.resolve(0);
    expect(await page).toContain("changed its role");
  });

  test("does not count the computation of a page as the client's idle time", async () => {
    const { timer, reads, next } = await afterFirstPage();
    const page = next();
    await timer.advance(120_000);
    await reads.resolve(0);
    expect(await page).toContain('x"}\n{"data":"last"}');
  });

  test("reports the first of two aborts between pages", async () => {
    const { pages, next } = await afterFirstPage();
    pages.abort(new Error("first"));
    pages.abort(new Error("second"));
    expect(await next()).toContain('{"error":"first"}');
  });
});

test.each(["query", "feed"])("a %s rejects a request while its previous one is pending", async (kind) => {
  const reads = new HeldCalls();
  const context = partsWithHistory();
  override(context.machine(), { connections: new Map([[1, coreConnection()]]) });
  const open = () => queryPages({ next: reads.call });
  const service =
    kind === "query"
      ? new WireQueries(context, open)
      : new WireFeeds(adminContext({ hub: { open } }).hub, context);
  const request = (action: number) => {
    const writer = new JuteWriter();
    if (kind === "query") HistoryRequest.write(writer, { id: 1, action, query: "{}" });
    else
      FeedRequest.write(writer, { feed: 1, isClosing: false, path: "/", isRecursive: true, from: "state" });
    return service.serve(1, writer.bytes());
  };
  void request(HistoryAction.open);
  const early = request(HistoryAction.next);
  expect(await hasSettled(early)).toBe(true);
  await expect(early).rejects.toThrow("not been answered");
  await reads.resolve(0);
  await hasSettled(request(HistoryAction.next));
  expect(reads.count).toBe(2);
});

describe("a feed reader that waits for another one's read of the logs", () => {
  async function waiting(after: number, isWanted = () => true) {
    const reads = new HeldCalls();
    const span = override(new LoggedSpan(zx(5)), { after: 5, through: 9, bytes: 1, catchUp: () => true });
    const spans = new HistoricalSpans(
      () => reads.call().then(() => span),
      { ...FEED_LIMITS, historicalBytesMax: 100 },
      () => span,
    );
    const scope = { path: "/", isRecursive: true };
    await hasSettled(spans.load(scope, zx(5), zx(9), () => true));
    await hasSettled(spans.load(scope, zx(after), zx(9), isWanted));
    expect(reads.count).toBe(1);
    return reads;
  }

  test.each([
    ["shares the result", 6, 1],
    ["reads earlier changes itself", 4, 2],
  ])("%s", async (_name, after, count) => {
    const reads = await waiting(after);
    await reads.resolve(0);
    expect(reads.count).toBe(count);
  });

  test("does not share its failure", async () => {
    const reads = await waiting(5);
    await reads.reject(0, new Error("failed"));
    expect(reads.count).toBe(2);
  });

  test("reads nothing once it has left", async () => {
    let isWanted = true;
    const reads = await waiting(4, () => isWanted);
    isWanted = false;
    await reads.resolve(0);
    expect(reads.count).toBe(1);
  });
});

test("the unread rest of a finished query is dropped too", async () => {
  const timer = new VirtualClock();
  async function* lines() {
    yield { data: "€".repeat(60_000) };
  }
  const pages = new QueryPages(serverParts({ ports: { timer } }), coreConnection({ phase: "open" }), lines());
  expect((await pages.next())?.length).toBe(128 * 1024);
  await timer.advance(60_000);
  expect(await pages.next()).toBeNull();
});
