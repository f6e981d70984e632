import { expect, test, vi } from "vitest";
import { nextTurn } from "../../../../src/base/pacing.ts";
import type { ClientPorts } from "../../../../src/client/client-ports.ts";
import { FeedConnection } from "../../../../src/client/feed/feed-connection.ts";
import { FeedError } from "../../../../src/client/feed/feed-error.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { FEED_XID } from "../../../../src/protocol/feed-wire.ts";
import { encodeHistoryReply, HISTORY_XID, HistoryAction } from "../../../../src/protocol/history-wire.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { MachineClient } from "../../../support/core/machine-client.ts";
import { ManualPorts } from "../../../support/core/manual-ports.ts";
import { override } from "../../../support/override.ts";

/** A connection on which feed 1 and history query 2 wait for a page. */
async function waiting() {
  const [login, ownLogin] = [
    { step: vi.fn(), close() {} },
    { step: vi.fn(), close() {} },
  ];
  const ports = Object.assign(new ManualPorts(), { login, newLogin: () => ownLogin });
  const client = idleClient({ state: "connected", when: async () => {} });
  const handler = { opened() {}, received: vi.fn(), closed: vi.fn() };
  let own!: ClientPorts;
  const connection = new FeedConnection(ports, 1000, (given) => {
    own = given;
    return client;
  });
  own.dial({ host: "a", port: 1 }, handler);
  const { signal } = new AbortController();
  const feed = connection.sendRequest(
    { feed: 1, path: "/", isRecursive: true, isClosing: false, from: "now" },
    signal,
  );
  const query = connection.requestHistory({ id: 2, action: HistoryAction.open, query: "" }, signal);
  await nextTurn();
  return { connection, ports, own, ownLogin, client, handler, feed, query, server: ports.dialed[0]!.handler };
}

test("it has a login of its own, and does not move", async () => {
  const { own, ownLogin } = await waiting();
  expect(own.login).toBe(ownLogin);
  expect(own.preventsMoves).toBe(true);
});

test("a page may exceed replyBytesMax, and outlasts its frame", async () => {
  const { server, query } = await waiting();
  const page = new Uint8Array(2000).fill(1);
  const frame = encodeHistoryReply({ id: 2, page });
  server.received(frame);
  frame.fill(0);
  expect(await query).toEqual(page);
});

test("a malformed reply fails every request, and ends the link", async () => {
  const { server, feed, query, handler, ports } = await waiting();
  server.received(Buffer.from("HTTP"));
  expect([await feed, await query]).toMatchObject([{ name: "ConnectionError" }, { name: "ConnectionError" }]);
  expect([handler.closed.mock.calls.length, ports.dialed[0]!.isClosed]).toEqual([1, true]);
});

test("UNIMPLEMENTED goes to the requests, and other errors go to the client", async () => {
  const { server, feed, query, handler } = await waiting();
  for (const err of [ErrorCode.AUTHFAILED, ErrorCode.UNIMPLEMENTED])
    for (const xid of [FEED_XID, HISTORY_XID]) server.received(new MachineClient().replyFrame(xid, 0, err));
  expect([await feed, await query]).toMatchObject([{ code: "UNIMPLEMENTED" }, "unimplemented"]);
  expect(handler.received).toHaveBeenCalledTimes(2);
});

test.each(["connected", "suspended"] as const)(
  "closed requests end while %s, and only a connected client reports that",
  async (state) => {
    const { connection, client, ports, feed, query } = await waiting();
    override(client, { state });
    ports.sentBytes = 0;
    for (const id of [1, 2]) connection.forget(id);
    expect(await Promise.race([Promise.all([feed, query]), nextTurn()])).toEqual(["lost", "lost"]);
    expect(ports.sentBytes > 0).toBe(state === "connected");
  },
);

test("only transient rejections are retryable", () => {
  const codes = ["NOAUTH", "UNIMPLEMENTED", "DISABLED", "BUSY", "BEHIND", "UNAVAILABLE"] as const;
  expect(codes.filter((code) => new FeedError(code, "").retryable)).toEqual([
    "BUSY",
    "BEHIND",
    "UNAVAILABLE",
  ]);
});
