// Valid inputs that several targets start from.
import { encodeNotification } from "../../../src/core/election/notification.ts";
import { FeedRequest } from "../../../src/protocol/feed-wire.ts";
import { HistoryAction, HistoryRequest } from "../../../src/protocol/history-wire.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { logBytes, scanLog } from "../../../test/support/data/storage.ts";
import { vectorBytes } from "../../../test/support/data/vectors.ts";

/** The txns that an Apache server has logged for every kind of write. */
export function recordedTxns(): Buffer[] {
  return scanLog(vectorBytes("standalone-basic/version-2/log.1")).records.map(({ bytes }) => bytes);
}

/** The snapshot that those txns start from. */
export const firstSnapshot = (): Buffer => vectorBytes("standalone-basic/version-2/snapshot.0");

/** A log file with correct checksums, whatever `txns` contain. */
export const logOf = (txns: readonly Buffer[]): Buffer => logBytes([...txns.keys()], (at) => txns[at]!);

/** A dynamic configuration with each form of a line. */
export const MEMBERSHIP = `server.1=a:2888:3888:participant;0.0.0.0:2181\nserver.2=[::1]:2889:3889;2182
server.3=c:2888:3888:observer\ngroup.1=1:2\nweight.1=2\nweight.2=1\nversion=100000000`;

/** A vote in each state, with the configuration `config`. */
export function votesWith(config: string): Uint8Array[] {
  return (["looking", "following", "leading", "observing"] as const).map((state) =>
    encodeNotification(
      { state, leader: 2, zxid: makeZxid(1, 7), electionEpoch: 1, peerEpoch: 1 },
      Buffer.from(config),
    ),
  );
}

const HISTORY_QUERIES = [
  '{"ask":"changes","path":"/a","depth":1,"from":"0x1","last":5}',
  '{"ask":"state","path":"/","at":"2026-01-02T03:04:05Z","dataBytesMax":9}',
  '{"ask":"diff","from":"10m ago","to":"0x3"}',
  '{"ask":"undo","zxid":"0x3"}',
];

/** Requests that open, continue and close a history query. */
export const HISTORY_REQUESTS = [
  { id: 1, action: HistoryAction.next, query: null },
  { id: 1, action: HistoryAction.close, query: null },
  ...HISTORY_QUERIES.map((query) => ({ id: 1, action: HistoryAction.open, query })),
].map((request) => HistoryRequest.encode(request));

/** Requests for changes, and history queries in their older form. */
export const FEED_REQUESTS = ["now", "state", "0x2.1", ...HISTORY_QUERIES.map((query) => `?${query}`)].map(
  (from) => FeedRequest.encode({ feed: 1, isClosing: false, path: "/a", isRecursive: true, from }),
);
