// The change feed on the client port. Its frames have the usual headers, with a reserved xid, because their replies do
// not keep the order of the requests. A client numbers its feeds, and requests one page of each at a time.
import { type ChangeEvent, FEED_OPCODE, FeedEndedError, type FeedPage } from "./feed.ts";
import type { JuteReader } from "./jute-reader.ts";
import { boolean, buffer, type Codec, int, long, record, type ValueOf, vector, zxid } from "./record.ts";
import { Stat } from "./records/data.ts";
import { reservedFrame } from "./reserved-frame.ts";
import { ZXID_ZERO } from "./zxid.ts";

/** The xid of all requests and replies of the feed. */
export const FEED_XID = -FEED_OPCODE;

const text: Codec<string> = {
  bytesMin: 4,
  read: (reader) => reader.readString() ?? "",
  write: (writer, value) => writer.writeString(value),
};

const statOrNull: Codec<Stat | null> = {
  bytesMin: 1,
  read: (reader) => (reader.readBoolean() ? Stat.read(reader) : null),
  write(writer, stat) {
    writer.writeBoolean(stat !== null);
    if (stat !== null) Stat.write(writer, stat);
  },
};

/** Requests the next page, or closes the feed. The other fields open the feed if the connection does not have it. */
export const FeedRequest = record("FeedRequest", {
  feed: int,
  isClosing: boolean,
  path: text,
  isRecursive: boolean,
  from: text,
});
export type FeedRequest = ValueOf<typeof FeedRequest>;

const Event = record("FeedEvent", {
  kind: text,
  id: text,
  path: text,
  zxid,
  time: long,
  data: buffer,
  stat: statOrNull,
  more: boolean,
  reason: text,
});

/** `endCode` and `endMessage` are empty for a page. */
const FeedReply = record("FeedReply", {
  feed: int,
  endCode: text,
  endMessage: text,
  from: text,
  events: vector(Event),
});

/** Returns the whole frame of a request. */
export function encodeFeedRequest(request: FeedRequest): Uint8Array {
  return reservedFrame(FEED_XID, (writer) => {
    writer.writeInt(FEED_OPCODE);
    FeedRequest.write(writer, request);
  });
}

/** Returns the whole frame of a reply. */
export function encodeFeedReply(feed: number, outcome: FeedPage | FeedEndedError): Uint8Array {
  const fields =
    outcome instanceof FeedEndedError
      ? { endCode: outcome.code, endMessage: outcome.message, from: "", events: [] }
      : {
          endCode: "",
          endMessage: "",
          from: outcome.from,
          events: outcome.events.map((event) => ({ reason: "", ...event })),
        };
  return reservedFrame(FEED_XID, (writer) => {
    writer.writeZxid(ZXID_ZERO);
    writer.writeInt(0);
    FeedReply.write(writer, { feed, ...fields });
  });
}

/** Reads what follows the reply header. The result shares no memory with the frame. @throws JuteError */
export function readFeedReply(reader: JuteReader): { feed: number; outcome: FeedPage | FeedEndedError } {
  const { feed, endCode, endMessage, from, events } = FeedReply.read(reader);
  if (endCode !== "")
    return { feed, outcome: new FeedEndedError(endCode as FeedEndedError["code"], endMessage) };
  return { feed, outcome: { from, events: (events ?? []).map(eventOf) } };
}

function eventOf({ reason, ...fields }: ValueOf<typeof Event>): ChangeEvent {
  const event = { ...fields, data: fields.data && new Uint8Array(fields.data) } as ChangeEvent;
  return reason === "" ? event : { ...event, reason };
}
