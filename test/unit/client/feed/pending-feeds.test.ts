import { describe, expect, test, vi } from "vitest";
import { ClientFeeds } from "../../../../src/client/feed/client-feeds.ts";
import { FeedConnection } from "../../../../src/client/feed/feed-connection.ts";
import { HistoryAction } from "../../../../src/protocol/history-wire.ts";
import {
  callContext,
  idleClient,
  idleConnection,
  idleFeedConnection,
} from "../../../support/clients/idle-client.ts";
import { ManualPorts } from "../../../support/core/manual-ports.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";

const SCOPE = { path: "/", isRecursive: true };

describe("the feeds of a client", () => {
  function start() {
    const [syncs, pages, closes] = [new HeldCalls(), new HeldCalls(), new HeldCalls()];
    const addAuth = vi.fn(async () => {});
    const connect = vi.fn(() =>
      idleFeedConnection({
        client: { close: closes.call, addAuth },
        forget() {},
        sendRequest: () => pages.call().then(() => ({ from: "2", events: [{ path: "/a" }, { path: "/b" }] })),
      }),
    );
    const feeds = new ClientFeeds(
      idleConnection().machine,
      callContext({ dispatcher: { submit: syncs.call } }).dispatcher,
      connect,
    );
    const follow = () => {
      const stop = new AbortController();
      const events = feeds.follow(SCOPE, "", "1", stop.signal);
      return { events, first: events.next(), stop };
    };
    return { feeds, follow, syncs, pages, closes, connect, addAuth };
  }

  test("open no connection after a stop during the sync", async () => {
    const { follow, syncs, connect } = start();
    const { first, stop } = follow();
    stop.abort();
    await syncs.resolve(0);
    expect((await first).done).toBe(true);
    expect(connect).not.toHaveBeenCalled();
  });

  test("drop the rest of a page after a stop", async () => {
    const { follow, syncs, pages } = start();
    const { events, first, stop } = follow();
    await syncs.resolve(0);
    await pages.resolve(0);
    expect((await first).value).toEqual({ path: "/a" });
    stop.abort();
    expect((await events.next()).done).toBe(true);
  });

  test("get credentials that are added while a page is pending", async () => {
    const { feeds, follow, syncs, addAuth } = start();
    follow();
    await syncs.resolve(0);
    feeds.authenticated("digest", Buffer.from("a:b"));
    expect(addAuth).toHaveBeenCalledWith("digest", Buffer.from("a:b"), expect.anything());
  });

  test("end only when the session of an earlier feed is closed too", async () => {
    const { feeds, follow, syncs, closes } = start();
    for (const feed of [0, 1]) {
      const { stop } = follow();
      await syncs.resolve(feed);
      stop.abort();
    }
    const ended = Promise.resolve(feeds.endAll());
    await closes.resolve(1);
    expect(await hasSettled(ended)).toBe(false);
    await closes.resolve(0);
    await ended;
  });

  test.each(["running", "stopped"])("end only when the session of a %s feed is closed", async (state) => {
    const { feeds, follow, syncs, closes } = start();
    const { stop } = follow();
    await syncs.resolve(0);
    if (state === "stopped") stop.abort();
    const ended = Promise.resolve(feeds.endAll());
    expect(await hasSettled(ended)).toBe(false);
    await closes.resolve(0);
    expect(await hasSettled(ended)).toBe(true);
  });
});

describe.each(["feed", "history"])("a %s request", (kind) => {
  function start() {
    const [connected, write, stop] = [new HeldCalls(), vi.fn(), new AbortController()];
    let dial!: () => { close(): void };
    const connection = new FeedConnection(
      override(new ManualPorts(), { dial: () => ({ write, close() {} }) }),
      1000,
      (ports) => {
        dial = () => ports.dial({ host: "a", port: 1 }, { opened() {}, received() {}, closed() {} });
        return idleClient({ state: "connected", when: connected.call });
      },
    );
    const reply =
      kind === "feed"
        ? connection.sendRequest({ ...SCOPE, feed: 1, isClosing: false, from: "now" }, stop.signal)
        : connection.requestHistory({ id: 1, action: HistoryAction.open, query: "" }, stop.signal);
    return { connected, write, stop, dial, reply };
  }

  test("is not sent if it was stopped as the connection opened", async () => {
    const { connected, write, stop, dial, reply } = start();
    dial();
    stop.abort();
    await connected.resolve(0);
    expect(write).not.toHaveBeenCalled();
    expect(await reply).toBe("lost");
  });

  test("is lost with its own link, and not with an earlier one", async () => {
    const { connected, dial, reply } = start();
    const [earlier, own] = [dial(), dial()];
    await connected.resolve(0);
    earlier.close();
    expect(await hasSettled(reply)).toBe(false);
    own.close();
    expect(await reply).toBe("lost");
  });
});
