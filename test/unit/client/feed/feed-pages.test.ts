import { getEventListeners } from "node:events";
import { expect, test, vi } from "vitest";
import { ClientFeeds } from "../../../../src/client/feed/client-feeds.ts";
import { feedPages } from "../../../../src/client/feed/feed-pages.ts";
import { HISTORY_PAGES, HistoryPages } from "../../../../src/client/feed/history-pages.ts";
import { sendHistoryQuery } from "../../../../src/client/feed/send-history-query.ts";
import { CHANGES_MISSING, FeedEndedError } from "../../../../src/protocol/feed.ts";
import { HistoryAction } from "../../../../src/protocol/history-wire.ts";
import { collect, NEVER_ABORTED } from "../../../support/clients/action-world.ts";
import {
  callContext,
  idleClient,
  idleConnection,
  idleFeedConnection,
} from "../../../support/clients/idle-client.ts";
import { override } from "../../../support/override.ts";

const SCOPE = { path: "/", isRecursive: true };
const END_CODES = ["BEHIND", "BUSY", "DISABLED", "NOAUTH", "TOOSLOW", "UNAVAILABLE"] as const;
const EVENTS: Record<string, object[]> = {
  empty: [],
  page: [{ kind: "created" }],
  reset: [{ kind: "reset", reason: `${CHANGES_MISSING} after 0x1` }],
  otherReset: [{ kind: "reset", reason: "A rule has changed" }],
};

/** Reads a feed from three servers with these replies, and returns what it has done. A page's position is its number. */
async function follow(script: string, from = "0") {
  const [replies, stop] = [script.split(" "), new AbortController()];
  const [log, positions]: [string[], string[]] = [[], []];
  const connection = {
    moveOn: () => log.push("move"),
    async sendRequest(request: { from: string }) {
      const number = positions.push(request.from);
      const reply = replies.shift()!;
      if (replies.length === 0) stop.abort();
      if (reply === "waiting") return { from: "state", events: [] };
      if (reply in EVENTS) return { from: String(number), events: EVENTS[reply] };
      return reply === "lost" ? reply : new FeedEndedError(END_CODES.find((code) => code === reply)!, "");
    },
  };
  try {
    const request = { ...SCOPE, feed: 1, isClosing: false, from };
    for await (const page of feedPages(idleFeedConnection(connection), request, () => 3, stop.signal))
      log.push(page.from);
  } catch (error) {
    log.push((error as FeedEndedError).code);
  }
  return { log: log.join(" "), positions };
}

test.each([
  ["NOAUTH page", "NOAUTH"],
  ["BUSY DISABLED BUSY page", "move move BUSY"],
  ["BUSY BUSY page BUSY BUSY page", "move move 3 move move 6"],
  ["empty BUSY empty BUSY empty BUSY", "1 move 3 move 5 BUSY"],
  ["BUSY BUSY empty empty BUSY", "move move 3 4 move"],
  ["BUSY BUSY empty lost empty BUSY", "move move 3 5 BUSY"],
  ["lost TOOSLOW lost TOOSLOW TOOSLOW BUSY page", "move 7"],
  ["reset reset reset reset page", "move move 3 move 5"],
  ["page otherReset page", "1 2 3"],
  ["waiting otherReset", "2"],
  ["page waiting lost page", "1 state 4"],
  ["page waiting reset", "1 state 3"],
  ["waiting reset page", "move 3"],
  ["empty reset empty reset empty reset", "1 move 3 move 5 6"],
  [`${"BEHIND UNAVAILABLE ".repeat(6)}page`, `${"move ".repeat(11)}UNAVAILABLE`],
])("a feed that gets %s does %s", async (script, log) => {
  expect((await follow(script)).log).toBe(log);
});

test("a feed accepts the state that it has asked for, and then continues after its last delivered page", async () => {
  expect(await follow("reset lost empty reset BUSY page", "state")).toEqual({
    log: "1 3 move move 6",
    positions: ["state", "1", "1", "3", "3", "3"],
  });
});

test("feeds share a connection until the last ends, and each new connection gets all credentials", async () => {
  const client = {
    close: vi.fn(async () => {}),
    addAuth: vi.fn(async (_: string, _auth: Uint8Array | null) => {}),
  };
  const connect = vi.fn(() =>
    idleFeedConnection({
      client,
      forget() {},
      sendRequest: async () => ({ from: "1", events: [SCOPE] }),
    }),
  );
  const feeds = new ClientFeeds(
    idleConnection().machine,
    callContext({ dispatcher: { async submit() {} } }).dispatcher,
    connect,
  );
  for (const byte of [1, 2, 1]) feeds.authenticated("digest", Uint8Array.of(byte));
  for (const round of [1, 2]) {
    const both = [1, 2].map(() => feeds.follow(SCOPE, "", "1", undefined));
    for (const events of both) await events.next();
    for (const events of both) {
      expect(client.close).toHaveBeenCalledTimes(round - 1);
      await events.return!();
    }
    expect(connect).toHaveBeenCalledTimes(round);
  }
  expect(client.addAuth.mock.calls.map(([, auth]) => auth![0])).toEqual([1, 2, 1, 2]);
});

test("a history query is repeated after a lost connection only before its first page", async () => {
  const page = Uint8Array.of(1);
  const replies = ["lost", page, "lost", page, null];
  const requestHistory = vi.fn(async (_: { action: number }) => replies.shift());
  expect(
    await collect(
      new HistoryPages(() => 3).read(idleFeedConnection({ requestHistory }), 1, "", NEVER_ABORTED),
    ),
  ).toEqual([page]);
  const { open, next } = HistoryAction;
  expect(requestHistory.mock.calls.map(([{ action }]) => action)).toEqual([open, open, next]);
});

test("a history query fails if the servers keep closing the connection before its first page", async () => {
  const replies = [...Array(20).fill("lost"), null];
  const requestHistory = vi.fn(async () => replies.shift());
  const pages = new HistoryPages(() => 2).read(idleFeedConnection({ requestHistory }), 1, "", NEVER_ABORTED);
  await expect(collect(pages)).rejects.toThrow("lost 6 times before the server answered");
});

test("the lines of a history result may be split anywhere, and only the closing line completes it", async () => {
  const query = (pages: Uint8Array[]) => {
    const client = idleClient({ state: "connected", chroot: "/app", [HISTORY_PAGES]: () => pages });
    return collect(sendHistoryQuery(client, { queryType: "changes", path: "/" }));
  };
  const bytes = [...Buffer.from('{"path":"/app/語"}\n{"path":"/app"}\n{"type":"end"}\n')].map((byte) =>
    Uint8Array.of(byte),
  );
  expect(await query(bytes)).toEqual([{ path: "/語" }, { path: "/" }]);
  await expect(query(bytes.slice(0, -5))).rejects.toMatchObject({ code: "UNAVAILABLE" });
});

test.each([
  [0, "now"],
  [5, "5"],
])("a feed that begins at zxid %i and cannot sync starts from %s, and cleans up", async (lastZxid, from) => {
  const { machine } = idleConnection({ machine: { lastZxid } });
  const sendRequest = vi.fn(async () => ({ from: "9", events: [{ path: "/a" }] }));
  const connection = { sendRequest, forget: vi.fn(), client: { close() {} } };
  const feeds = new ClientFeeds(
    machine,
    callContext({ dispatcher: { submit: () => Promise.reject(new Error("lost")) } }).dispatcher,
    () => idleFeedConnection(connection),
  );
  const { signal } = new AbortController();
  const events = feeds.follow(SCOPE, "", "now", signal);
  override(machine, { lastZxid: 8 });
  await events.next();
  await events.return!();
  expect(sendRequest).toHaveBeenCalledWith(expect.objectContaining({ from }), expect.anything());
  expect([connection.forget.mock.calls, getEventListeners(signal, "abort")]).toEqual([[[1]], []]);
});

test("a history query moves on from Apache's servers, and fails once it has tried as many as there are", async () => {
  const page = Uint8Array.of(1);
  const replies = ["unimplemented", page, null, "unimplemented", "unimplemented"];
  const connection = { requestHistory: async () => replies.shift(), moveOn: vi.fn(), client: {} };
  const history = new HistoryPages(() => 2);
  const read = (id: number) => collect(history.read(idleFeedConnection(connection), id, "{}", NEVER_ABORTED));
  expect(await read(1)).toEqual([page]);
  await expect(read(2)).rejects.toMatchObject({ code: "UNIMPLEMENTED" });
  expect([replies, connection.moveOn.mock.calls.length]).toEqual([[], 2]);
});

test("a finished query stops listening to its client", async () => {
  const stop = vi.fn();
  const client = idleClient({
    state: "connected",
    chroot: "",
    on: () => stop,
    [HISTORY_PAGES]: () => [Buffer.from('{"type":"end"}\n')],
  });
  await collect(sendHistoryQuery(client, { queryType: "changes", path: "/" }));
  expect(stop).toHaveBeenCalledOnce();
});
