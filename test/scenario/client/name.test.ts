import { expect, it, vi } from "vitest";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { decodeConnectRequest, encodeConnectRequest } from "../../../src/protocol/handshake.ts";
import { NO_SESSION } from "../../../src/protocol/session-id.ts";
import { startTestServer } from "../../../src/testing/index.ts";

it("history names the client that made a change, without characters that could forge other text", async () => {
  await using server = await startTestServer({
    storage: "disk",
    settings: { "history.recordClients": true },
  });
  const zk = await server.connect({
    name: `<b>caf\u00e9</b>\tuser=root\n\x1b[2J\u202e${"\u{1F600}".repeat(200)}`,
  });
  await zk.create("/a");
  await (await server.connect()).set("/a", "x");
  const shown = `<b>caf\u00e9</b>\ufffduser=root\ufffd\ufffd[2J\ufffd${"\u{1F600}".repeat(101)}`;
  await vi.waitFor(async () => {
    const authors: unknown[] = [];
    for await (const line of sendHistoryQuery(zk, { queryType: "changes", path: "/a" }))
      if (line.type === "change") authors.push([line.clientName, line.users, line.addresses]);
    expect(authors).toEqual([
      [shown, [], ["127.0.0.1"]],
      [undefined, [], ["127.0.0.1"]],
    ]);
  }, 20_000);
}, 30_000);

it.each([
  ["a name from another program", "NAME\0\0\0\x03a\nb", "a\ufffdb"],
  ["an unknown field before the name", "XXXX\0\0\0\x01xNAME\0\0\0\x01a", "a"],
  ["a name that is cut off", "NAME\0\0\0\x09a", undefined],
  ["other bytes", "\xff\xff\xff", undefined],
])("a ConnectRequest is accepted with %s", (_, trailer, expected) => {
  const record = {
    protocolVersion: 0,
    lastZxidSeen: 0,
    timeOut: 1,
    sessionId: NO_SESSION,
    passwd: null,
    readOnly: false,
  };
  const frame = Buffer.concat([encodeConnectRequest(record), Buffer.from(trailer, "latin1")]);
  expect(decodeConnectRequest(frame)).toEqual({ record, hasReadOnly: true, clientName: expected });
});
