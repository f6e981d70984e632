import { expect, test } from "vitest";
import { decodeQuery, encodeQuery } from "../../../src/protocol/history.ts";
import { encodeHistoryReply, HistoryReply } from "../../../src/protocol/history-wire.ts";

test.each([undefined, 0, 2 ** 20])("a reply frames a page of %s bytes", (length) => {
  const frame = Buffer.from(
    encodeHistoryReply({ id: 7, page: length === undefined ? null : new Uint8Array(length) }),
  );
  const { id, page } = HistoryReply.decode(frame.subarray(20));
  expect([frame.readInt32BE(), id, page?.length]).toEqual([frame.length - 4, 7, length]);
});

test("a query keeps its zeros, and any JSON is left for validation", () => {
  const query = { queryType: "diff", path: "/", depth: 0, dataBytesMax: 0 } as const;
  expect(decodeQuery(encodeQuery(query))).toEqual(query);
  expect(decodeQuery("null")).toEqual({});
});
