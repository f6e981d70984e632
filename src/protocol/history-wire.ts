// History queries on the client port (docs/guides/history.md). As in the change feed, the frames have a reserved xid, because
// replies do not keep the order of requests. A client numbers its queries, and requests one page of each at a time.

import { buffer, int, record, ustring, type ValueOf } from "./record.ts";
import { reservedFrame } from "./reserved-frame.ts";
import { ZXID_ZERO } from "./zxid.ts";

/** The opcode of history requests: "hist" in ASCII, which is far from the numbers that Apache assigns. */
export const HISTORY_OPCODE = 0x6869_7374;
/** The xid of all history requests and replies. */
export const HISTORY_XID = -HISTORY_OPCODE;

/** `open` and `next` get a reply with one page. `close` drops the rest of the result, and gets no reply. */
export const HistoryAction = { open: 0, next: 1, close: 2 } as const;

/** `query` is the JSON of a `HistoryQuery` for `open`, and null otherwise. */
export const HistoryRequest = record("HistoryRequest", { id: int, action: int, query: ustring });
export type HistoryRequest = ValueOf<typeof HistoryRequest>;

/** `page` is the next piece of the result's JSON lines, or null if the server has no more of it. */
export const HistoryReply = record("HistoryReply", { id: int, page: buffer });
export type HistoryReply = ValueOf<typeof HistoryReply>;

/** Returns the whole frame of a request. */
export function encodeHistoryRequest(request: HistoryRequest): Uint8Array {
  return reservedFrame(HISTORY_XID, (writer) => {
    writer.writeInt(HISTORY_OPCODE);
    HistoryRequest.write(writer, request);
  });
}

/** Returns the whole frame of a reply. */
export function encodeHistoryReply(reply: HistoryReply): Uint8Array {
  return reservedFrame(HISTORY_XID, (writer) => {
    writer.writeZxid(ZXID_ZERO);
    writer.writeInt(0);
    HistoryReply.write(writer, reply);
  });
}
