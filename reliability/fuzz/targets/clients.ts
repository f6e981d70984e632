// What arrives on the client port.
import { deepStrictEqual } from "node:assert";
import { parseFeedStart } from "../../../src/protocol/feed.ts";
import { encodeFeedReply, FeedRequest, readFeedReply } from "../../../src/protocol/feed-wire.ts";
import { FrameLengthError, FrameReader } from "../../../src/protocol/frame.ts";
import { decodeConnectRequest } from "../../../src/protocol/handshake.ts";
import { JuteError, JuteReader } from "../../../src/protocol/jute-reader.ts";
import { byOpcode } from "../../../src/protocol/operations/by-opcode.ts";
import { buffer } from "../../../src/protocol/record.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { CoreHarness, connectPayload, encode } from "../../../test/support/core/core-harness.ts";
import { clientExchanges } from "../../../test/support/data/vectors.ts";
import { inTwoChunks, isAccepted, joinRecords, splitRecords, type Target } from "../target.ts";
import { FEED_REQUESTS } from "./recorded.ts";

const REPLY_HEAD_BYTES = 20;

function recordedRequests(): Buffer[] {
  const frames = clientExchanges().flatMap((exchange) => exchange.frames);
  return frames.filter(({ from }) => from === "client").map(({ payload }) => payload);
}

/** Framing, the handshake, and the record of each operation. */
export function clientFrames(): Target {
  const codecOf = byOpcode(({ request }) => request);
  const decode = (frame: Buffer): unknown => {
    const reader = new JuteReader(frame);
    return reader.readInt() === 0 ? decodeConnectRequest(frame) : codecOf(reader.readInt())?.read(reader);
  };
  return {
    // The recording also has a deliberately truncated request.
    seeds: recordedRequests()
      .filter((payload) => isAccepted(() => decode(payload)))
      .map((payload) => encode(buffer, payload)),
    rejections: [JuteError, FrameLengthError],
    read(input) {
      const frames = new FrameReader();
      for (const chunk of inTwoChunks(input)) {
        frames.push(chunk);
        for (let frame = frames.next(); frame !== undefined; frame = frames.next()) decode(frame);
      }
    },
  };
}

/** A session with the whole core of a new server. A restart from its log must give the same tree. */
export function clientRequests(): Target {
  const requests = recordedRequests().filter((payload) => payload.readInt32BE() !== 0);
  return {
    seeds: requests.map((_, at) =>
      joinRecords([connectPayload(), ...requests.slice(0, 2), ...requests.slice(at, at + 6)]),
    ),
    read(input) {
      const harness = new CoreHarness({ server: { hasExtendedTypes: true, enforcesQuota: true } });
      const client = harness.open();
      for (const frame of splitRecords(input)) client.send(frame);
      harness.advance(70_000);
      const [before, after] = [harness, harness.restart()].map(({ machine }) =>
        machine.database.tree.treeDigest(),
      );
      deepStrictEqual([after!.key, harness.digestMismatches], [before!.key, []]);
    },
  };
}

/** The records of the change feed. The first byte chooses between a request and a reply. */
export function feedMessages(): Target {
  const event = {
    id: "0x1",
    path: "/a",
    zxid: makeZxid(0, 1),
    time: 5,
    data: Buffer.from("x"),
    stat: null,
    more: false,
  };
  const reply = encodeFeedReply(1, { events: [{ kind: "created", ...event }], from: "0x1" });
  return {
    seeds: [
      ...FEED_REQUESTS.map((bytes) => Uint8Array.of(0, ...bytes)),
      Uint8Array.of(1, ...reply.subarray(REPLY_HEAD_BYTES)),
    ],
    rejections: [JuteError],
    read(input) {
      const reader = new JuteReader(input.subarray(1));
      return input[0] === 0 ? parseFeedStart(FeedRequest.read(reader).from) : readFeedReply(reader);
    },
  };
}
