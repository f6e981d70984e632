// What `GET /v1/watch` does while it waits for a sync, a page or its reader.

import { EventEmitter } from "node:events";
import { expect, test, vi } from "vitest";
import { watch } from "../../../src/http-api/watch-route.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../support/held-calls.ts";

function watching(acceptsWrites = true) {
  const [syncs, pages] = [new HeldCalls(), new HeldCalls()];
  const feed = { next: () => pages.call().then(() => ({ events: [], from: "0x1" })), close: vi.fn() };
  const socket = { destroyed: false };
  const response: EventEmitter = Object.assign(new EventEmitter(), {
    writeHead: () => response,
    write: () => acceptsWrites,
    destroy() {},
  });
  const served = watch({
    request: { query: { path: "/" }, headers: {}, raw: { socket } },
    reply: { raw: response, headers: () => ({ hijack() {} }), getHeaders() {} },
    host: { follow: () => feed },
    withClient: (work: (client: object) => unknown) => work({ sync: syncs.call }),
  } as never);
  const leave = () => {
    socket.destroyed = true;
    response.emit("close");
  };
  return { syncs, pages, feed, response, served, leave };
}

test("the feed begins only after the sync", async () => {
  const { syncs, pages } = watching();
  await nextTurn();
  expect(pages.count).toBe(0);
  await syncs.resolve(0);
  expect(pages.count).toBe(1);
});

test.each(["before", "after"])("a reader that leaves %s its first page frees the feed", async (order) => {
  const { syncs, pages, feed, leave } = watching();
  await syncs.resolve(0);
  if (order === "before") leave();
  await pages.resolve(0);
  if (order === "after") leave();
  expect(feed.close).toHaveBeenCalled();
});

test("a slow reader gets one page at a time, and its request ends when it leaves", async () => {
  const { syncs, pages, response, served, leave } = watching(false);
  await syncs.resolve(0);
  await pages.resolve(0);
  expect(pages.count).toBe(1);
  response.emit("drain");
  await nextTurn();
  await pages.resolve(1);
  leave();
  expect(await hasSettled(served)).toBe(true);
});
