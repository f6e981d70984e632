import { ZXID_NONE } from "../../../protocol/zxid.ts";
import { Leader } from "../leader/leader.ts";
import { encodeBare, PacketType } from "../packets.ts";
import type { LinkSend, Packet } from "../peer-io.ts";
import type { Role } from "../role.ts";

/** A PING from a leader that runs but cannot reply to probes now. Earlier versions treat it like any other. */
export const BUSY_PING: Packet = encodeBare(PacketType.PING, ZXID_NONE);

/**
 * The packets that tell a leader's learners that it is busy and not silent. On a starved machine one turn can take
 * seconds, so the host sends them during the turn, ahead of its output.
 */
export function busyPings(role: Role | null): LinkSend[] {
  if (!(role instanceof Leader)) return [];
  return [...role.learners.values()]
    .filter(({ isOurs, phase }) => isOurs && phase === "serving")
    .map(({ link }) => ({ kind: "packet", link, bytes: BUSY_PING }));
}
