// What `GET /v1/watch` does while it waits for a sync, a page or its reader.

import { Socket } from "node:net";
import { expect, test, vi } from "vitest";
import { watch } from "../../../src/http-api/watch-route.ts";
import { FeedEndedError } from "../../../src/protocol/feed.ts";
import { apiCall, httpRequest, httpResponse } from "../../support/admin/http-parts.ts";
import { idleClient } from "../../support/clients/idle-client.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../support/held-calls.ts";

async function watching(acceptsWrites = true) {
  const [syncs, pages] = [new HeldCalls(), new HeldCalls()];
  const feed = { next: () => pages.call().then(() => ({ events: [], from: "0x1" })), close: vi.fn() };
  const socket = new Socket();
  const response = httpResponse({ write: () => acceptsWrites });
  const request = { query: { path: "/" }, raw: httpRequest({ socket }) };
  const served = watch(
    await apiCall(
      { request, reply: { raw: response }, host: { follow: () => feed } },
      idleClient({ sync: syncs.call }),
    ),
  );
  const leave = () => {
    socket.destroy();
    response.emit("close");
  };
  return { syncs, pages, feed, response, served, leave };
}

test("the feed begins only after the sync", async () => {
  const { syncs, pages } = await watching();
  await nextTurn();
  expect(pages.count).toBe(0);
  await syncs.resolve(0);
  expect(pages.count).toBe(1);
});

test.each(["before", "after"])("a reader that leaves %s its first page frees the feed", async (order) => {
  const { syncs, pages, feed, leave } = await watching();
  await syncs.resolve(0);
  if (order === "before") leave();
  await pages.resolve(0);
  if (order === "after") leave();
  expect(feed.close).toHaveBeenCalled();
});

test("a slow reader gets one page at a time, and its request ends when it leaves", async () => {
  const { syncs, pages, response, served, leave } = await watching(false);
  await syncs.resolve(0);
  await pages.resolve(0);
  expect(pages.count).toBe(1);
  response.emit("drain");
  await nextTurn();
  await pages.resolve(1);
  leave();
  expect(await hasSettled(served)).toBe(true);
});

test("a stream reports the position behind each page, and ends at the last", async () => {
  const { syncs, feed, response, served } = await watching();
  let text = "";
  const write = (piece: string) => (text += piece);
  Object.assign(response, { write, end: write });
  const event = (id: string) => ({ id, zxid: 1, data: null, stat: null });
  feed.next = vi
    .fn()
    .mockResolvedValueOnce({ events: ["a", "b"].map(event), from: "b" })
    .mockResolvedValueOnce({ events: ["c"].map(event), from: "d" })
    .mockResolvedValueOnce({ events: [], from: "e" })
    .mockRejectedValue(new FeedEndedError("TOOSLOW", ""));
  await syncs.resolve(0);
  await served;
  expect(text.match(/(?<=^(id|event): ).*/gm)).toEqual(["a", "b", "c", "d", "e", "end", "e"]);
});

test("a feed whose first page fails is freed", async () => {
  const { syncs, feed, served } = await watching();
  feed.next = () => Promise.reject(new FeedEndedError("NOAUTH", "denied"));
  await Promise.all([expect(served).rejects.toThrow("denied"), syncs.resolve(0)]);
  expect(feed.close).toHaveBeenCalled();
});
