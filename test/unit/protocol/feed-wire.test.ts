import { expect, test } from "vitest";
import { feedStartText, parseFeedStart } from "../../../src/protocol/feed.ts";
import { encodeFeedReply, readFeedReply } from "../../../src/protocol/feed-wire.ts";
import { JuteReader } from "../../../src/protocol/jute-reader.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";

const HEAD_BYTES = 20;

test("the events of a page keep their data when the next read overwrites its frame", () => {
  const common = {
    kind: "dataChanged",
    id: "1",
    path: "/a",
    zxid: makeZxid(0, 1),
    time: 2,
    stat: null,
    more: false,
  } as const;
  const events = [Uint8Array.of(1, 2), null, Uint8Array.of(), Uint8Array.of(3)].map((data) => ({
    ...common,
    data,
  }));
  const outcome = { from: "next", events };
  const frame = Buffer.from(encodeFeedReply(7, outcome));
  const reply = readFeedReply(new JuteReader(frame.subarray(HEAD_BYTES)));
  frame.fill(0);
  expect(reply).toEqual({ feed: 7, outcome });
});

test.each([
  ["0", "0x0"],
  ["31", "0x1f"],
  ["0X1F.10", "0x1f.10"],
  ["0x1fffffffffffff.999999999", "0x1fffffffffffff.999999999"],
  ["now", "now"],
  ["state", "state"],
])("the start %s means %s", (text, canonical) => {
  expect(feedStartText(parseFeedStart(text)!)).toBe(canonical);
});

test.each(["", "-1", "1e3", "31.2", "0x0.1", "0x1.0", "0x20000000000000"])("%j is no start", (text) => {
  expect(parseFeedStart(text)).toBeUndefined();
});
