// Each client numbers its own feeds and history queries.

import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { FeedEndedError } from "../../../../src/protocol/feed.ts";
import { FeedRequest } from "../../../../src/protocol/feed-wire.ts";
import { HistoryAction, HistoryRequest } from "../../../../src/protocol/history-wire.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { startFeed } from "../../../../src/server/feed/start-feed.ts";
import { WireFeeds } from "../../../../src/server/feed/wire-feeds.ts";
import { QueryPages } from "../../../../src/server/history/query-pages.ts";
import { WireQueries } from "../../../../src/server/history/wire-queries.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { becomeAdministrator, storeRule } from "../../../support/core/rule-fixture.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";
import {
  adminContext,
  coreConnection,
  holdGate,
  partsWithHistory,
  queryPages,
  serverParts,
} from "../../../support/servers/server-parts.ts";

function serving(kind: string) {
  const context = partsWithHistory();
  override(context.machine(), { connections: new Map([1, 2].map((id) => [id, coreConnection({ id })])) });
  const calls: string[] = [];
  const page = vi.fn(async () => {});
  let count = 0;
  const open = () => {
    const reader = ++count;
    return {
      next() {
        calls.push(`read ${reader}`);
        return page();
      },
      close: () => calls.push(`close ${reader}`),
    };
  };
  const wire =
    kind === "feed"
      ? new WireFeeds(adminContext({ hub: { open } }).hub, context)
      : new WireQueries(context, () => queryPages(open()));
  const send = (connection: number, id: number, action: keyof typeof HistoryAction) => {
    const writer = new JuteWriter();
    if (kind === "feed")
      FeedRequest.write(writer, {
        feed: id,
        isClosing: action === "close",
        path: "/",
        isRecursive: true,
        from: "now",
      });
    else HistoryRequest.write(writer, { id, action: HistoryAction[action], query: "{}" });
    return wire.serve(connection, writer.bytes());
  };
  return { send, calls, page };
}

test.each(["feed", "query"])(
  "a %s belongs to one number on one connection, until it is closed",
  async (kind) => {
    const { send, calls } = serving(kind);
    await Promise.all([send(1, 1, "open"), send(1, 2, "open"), send(2, 1, "open")]);
    await send(1, 1, "close");
    await Promise.all([send(1, 1, "open"), send(1, 2, "next"), send(2, 1, "next")]);
    expect(calls).toEqual(["read 1", "read 2", "read 3", "close 1", "read 4", "read 2", "read 3"]);
  },
);

test("a feed that the server has ended can resume under its number", async () => {
  const { send, calls, page } = serving("feed");
  page.mockRejectedValueOnce(new FeedEndedError("TOOSLOW", "too slow"));
  await send(1, 1, "open");
  await send(1, 1, "next");
  expect(calls).toEqual(["read 1", "read 2"]);
});

test.each([
  ["open", true, false, 50_000, true],
  ["open", true, false, 60_000, false],
  ["closed", true, false, 1000, false],
  ["open", false, true, 1000, true],
  ["open", false, false, 1000, false],
] as const)(
  "the query of a connection that is %s (serving: %s, holding: %s) survives pauses of %i ms: %s",
  async (phase, isServing, isHolding, pauseMs, survives) => {
    const [timer, freed] = [new VirtualClock(), vi.fn()];
    async function* lines() {
      try {
        for (;;) yield { data: "x".repeat(50_000) };
      } finally {
        freed();
      }
    }
    const context = serverParts({
      view: { isServing: () => isServing },
      hold: holdGate(() => isHolding),
      ports: { timer },
    });
    const pages = new QueryPages(context, coreConnection({ phase }), lines());
    await pages.next();
    for (let pause = 0; pause < 2; pause++) {
      await timer.advance(pauseMs);
      expect((await pages.next()) !== null).toBe(survives);
    }
    expect(freed).toHaveBeenCalledTimes(survives ? 0 : 1);
  },
);

test("a query cannot be opened twice under one number", async () => {
  const { send } = serving("query");
  await send(1, 1, "open");
  await expect(send(1, 1, "open")).rejects.toThrow("already open");
});

test("a feed waits for consecutive holds, and is subject to the rules for its session", async () => {
  const [harness, clock, holds] = [new CoreHarness(), new VirtualClock(), new HeldCalls()];
  storeRule(becomeAdministrator(harness.connect()), "subtree /other block");
  const { machine } = harness;
  const [connection] = machine.connections.values();
  const access = vi.spyOn(machine.rules, "accessOf");
  const hold = override(
    holdGate(() => true),
    { passed: holds.call },
  );
  const { wire, hub } = startFeed(
    partsWithHistory({
      config: { admin: { feedReadersMax: 1 } },
      ports: { clock, timer: clock },
      machine: () => machine,
      hold,
    }),
  );
  const served = wire.serve(
    connection!.id,
    FeedRequest.encode({ feed: 1, isClosing: false, path: "/", isRecursive: true, from: "now" }),
  );
  await clock.advance(1);
  await holds.resolve(0);
  expect(await hasSettled(served)).toBe(false);
  override(hold, { isHolding: false });
  await holds.resolve(1);
  await served;
  hub.close();
  expect(access.mock.lastCall![2]).toEqual(connection!.sessionId);
});
