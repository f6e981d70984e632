import { JuteReader } from "../../protocol/jute-reader.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { epochOf, ZXID_ZERO } from "../../protocol/zxid.ts";
import { type ElectionVote, PEER_STATES, type PeerState } from "./vote.ts";

/** An election message (quorum-protocol 2.1): the sender's vote, its state, and the configuration that it has. */
export interface Notification extends ElectionVote {
  /** Text of the sender's committed configuration; null from senders that attach none. */
  readonly config: string | null;
}

/** The version that this server writes. */
export const NOTIFICATION_VERSION = 2;

/** No real ensemble reaches this round. Larger numbers lose precision, which would block all further elections. */
const ROUND_MAX = 2 ** 52;
const BYTES_MIN = 28;
const BYTES_3_4_6 = 40;
const CONFIG_OFFSET = 44;

/** Encodes the payload of a frame, always in the newest format. */
export function encodeNotification(vote: Omit<ElectionVote, "version">, config: Uint8Array): Uint8Array {
  const writer = new JuteWriter(CONFIG_OFFSET + config.length);
  writer.writeInt(PEER_STATES.indexOf(vote.state));
  writer.writeLong(vote.leader);
  writer.writeLong(vote.zxid);
  writer.writeLong(vote.electionEpoch);
  writer.writeLong(vote.peerEpoch);
  writer.writeInt(NOTIFICATION_VERSION);
  writer.writeBuffer(config);
  return writer.take(0);
}

/**
 * Encodes a valid notification that no server counts as a vote: an observer's, in the 40-byte format that has no
 * configuration. Menagerie appends its own messages to it, so that Apache servers read and ignore them.
 */
export function encodeAbstention(sid: number): Uint8Array {
  const vote = { state: "observing", leader: sid, zxid: ZXID_ZERO, electionEpoch: 0, peerEpoch: 0 } as const;
  return encodeNotification(vote, new Uint8Array(0)).subarray(0, BYTES_3_4_6);
}

/**
 * Reads a notification in the format of any ZooKeeper version. It has 28 bytes before 3.4, and 40 bytes in 3.4.6. Later
 * formats have a version field, and from version 2 on also a configuration.
 *
 * @throws JuteError, or RangeError for numbers that no server sends. The caller must then drop the notification.
 */
export function decodeNotification(payload: Uint8Array): Notification {
  if (payload.length < BYTES_MIN) throw new RangeError(`a notification of ${payload.length} bytes`);
  const reader = new JuteReader(payload, payload.length);
  const stateNumber = reader.readInt();
  const state = PEER_STATES[stateNumber];
  if (state === undefined) throw new RangeError(`a notification of state ${stateNumber}`);
  const leader = reader.readZxid();
  const zxid = reader.readZxid();
  const electionEpoch = reader.readZxid();
  if (electionEpoch > ROUND_MAX) throw new RangeError(`a notification of round ${electionEpoch}`);
  const peerEpoch = payload.length === BYTES_MIN ? epochOf(zxid) : reader.readZxid();
  const hasVersion = payload.length !== BYTES_MIN && payload.length !== BYTES_3_4_6;
  const version = hasVersion ? reader.readInt() : 0;
  const config = version > 1 ? readConfig(reader) : null;
  return { state, leader, zxid, electionEpoch, peerEpoch, version, config };
}

/**
 * Returns the state of a notification's sender, or undefined if the payload has no valid state. The other fields are
 * not validated.
 */
export function stateIn(payload: Uint8Array): PeerState | undefined {
  return payload.length < BYTES_MIN ? undefined : PEER_STATES[new JuteReader(payload).readInt()];
}

function readConfig(reader: JuteReader): string {
  const config = reader.readString();
  if (config === null) throw new RangeError("a notification with a configuration of -1 bytes");
  return config;
}
