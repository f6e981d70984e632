// A learner sends a probe to learn that its leader has read its report of active sessions. The leader has then
// restarted the timeouts of those sessions, so the learner may renew their *leases*: the time for which it keeps a
// client connected without hearing from the leader (docs/internals/session-leases.md).
// `failure-detection/leader-probes.ts` sends the probes.
//
// A probe is a REVALIDATE of session 0, which never exists. Every leader replies to it, Apache's too, and only after it
// has read the report that was sent before it. In place of a timeout it carries the id of its sender. If the recipient
// replies to status messages (`failure-detection/status-message.ts`), a number follows, the *token*, by which the
// sender can ask on the election port whether the probe has been confirmed.
import { JuteReader } from "../../protocol/jute-reader.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { ZXID_NONE } from "../../protocol/zxid.ts";
import { encodeWithData, PacketType } from "./packets.ts";
import type { Packet } from "./peer-io.ts";

/** Encodes the probe of server `sid`. */
export function encodeProbe(sid: number, token?: number): Packet {
  const body = new JuteWriter(16);
  body.writeRaw(new Uint8Array(8));
  body.writeInt(sid | 0);
  if (token !== undefined) body.writeInt(token);
  return encodeWithData(PacketType.REVALIDATE, ZXID_NONE, body.bytes());
}

/** Returns the token in the data of a probe, if it has one. */
export function tokenOfProbe(data: Uint8Array): number | undefined {
  return data.length < 16 ? undefined : new JuteReader(data.subarray(12)).readInt();
}

/** Encodes the reply to a probe: session 0 is not valid. */
export function encodeProbeReply(): Packet {
  return encodeWithData(PacketType.REVALIDATE, ZXID_NONE, new Uint8Array(9));
}

/**
 * Whether the data of a REVALIDATE belongs to a probe or to its reply.
 * @throws JuteError if the data is too short
 */
export function isProbe(data: Uint8Array): boolean {
  return new JuteReader(data).readInt64().isZero();
}
