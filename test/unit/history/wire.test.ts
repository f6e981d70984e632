import { expect, onTestFinished, test, vi } from "vitest";
import { FeedConnection } from "../../../src/client/feed/feed-connection.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { type Client, CREATOR_ACL } from "../../../src/client/index.ts";
import { decodeQuery, encodeQuery } from "../../../src/protocol/history.ts";
import { HISTORY_OPCODE, HistoryAction } from "../../../src/protocol/history-wire.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { SocketLink } from "../../../src/transport/dialling/socket-link.ts";

/** Its changes fill several pages. */
const DATA = "ü".repeat(70_000);

async function setUp() {
  const server = await startTestServer();
  onTestFinished(async () => {
    vi.restoreAllMocks();
    await server[Symbol.asyncDispose]();
  });
  const zk = await server.connect();
  await zk.addAuth("digest", "owner:secret");
  await zk.create("/a", { data: DATA, acl: CREATOR_ACL });
  await zk.set("/a", "short");
  return { server, zk };
}

async function values(zk: Client): Promise<unknown[]> {
  const found: unknown[] = [];
  for await (const line of sendHistoryQuery(zk, { queryType: "changes", path: "/a" }))
    if (line.type === "change" && line.after !== null && "data" in line.after) found.push(line.after.data);
  return found;
}

test("a query has the released field names on the wire", () => {
  const query = { queryType: "diff", path: "/a", from: "0x1" } as const;
  const released = { ask: "diff", path: "/a", from: "0x1" };
  expect(JSON.parse(encodeQuery(query))).toEqual(released);
  expect(decodeQuery(JSON.stringify(released))).toEqual(query);
});

test("a query uses the history request and not the change feed", async () => {
  const { zk } = await setUp();
  const feedRequests = vi.spyOn(FeedConnection.prototype, "sendRequest");
  expect(await values(zk)).toEqual([DATA, "short"]);
  expect(feedRequests).not.toHaveBeenCalled();
});

test("a query names --data-dir if its server rejects the opcode", async () => {
  const { zk } = await setUp();
  const { write } = SocketLink.prototype;
  vi.spyOn(SocketLink.prototype, "write").mockImplementation(function (this: SocketLink, bytes) {
    const frame = Buffer.from(bytes);
    if (frame.length >= 12 && frame.readInt32BE(8) === HISTORY_OPCODE)
      frame.writeInt32BE(HISTORY_OPCODE + 1, 8);
    write.call(this, frame);
  });
  await expect(values(zk)).rejects.toThrow(/does not support history queries.*--data-dir/);
});

test("a result that loses its connection after the first page is reported as incomplete", async () => {
  const { zk } = await setUp();
  const { requestHistory } = FeedConnection.prototype;
  vi.spyOn(FeedConnection.prototype, "requestHistory").mockImplementation(function (
    this: FeedConnection,
    request,
    signal,
  ) {
    if (request.action === HistoryAction.next) this.moveOn("the test ends the connection");
    return requestHistory.call(this, request, signal);
  });
  await expect(values(zk)).rejects.toMatchObject({ code: "UNAVAILABLE" });
});

test("a large value is encoded and searched for line ends page by page", async () => {
  const { zk } = await setUp();
  const large = "x".repeat(1_000_000);
  await zk.set("/a", large);
  const encode = vi.spyOn(JSON, "stringify");
  const split = vi.spyOn(String.prototype, "split");
  const found = await values(zk);
  const longestEncoded = Math.max(...encode.mock.results.map(({ value }) => String(value).length));
  const longestSearched = Math.max(...split.mock.contexts.map((text) => String(text).length));
  expect(found.at(-1)).toBe(large);
  expect.soft(longestEncoded).toBeLessThanOrEqual(128 * 1024);
  expect.soft(longestSearched).toBeLessThanOrEqual(128 * 1024);
});
