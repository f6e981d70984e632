import { ZXID_NONE } from "../../../protocol/zxid.ts";
import { Leader } from "../leader/leader.ts";
import { encodeBare, PacketType } from "../packets.ts";
import type { LinkSend, Packet } from "../peer-io.ts";
import type { Role } from "../role.ts";

/**
 * A PING from a leader that is running, but cannot reply to its learners' probes (`session-probe.ts`) now. Its zxid of
 * -1 marks it.
 */
export const BUSY_PING: Packet = encodeBare(PacketType.PING, ZXID_NONE);

/**
 * Returns the packets that tell a leader's learners that it is busy, so that they do not report it as silent and
 * replace it (`leader-monitor.ts`). On a machine that is starved of processor time, one turn of the event loop can take
 * seconds. The host (`server/ensemble/member.ts`) therefore sends these packets during the turn, ahead of its output.
 */
export function busyPings(role: Role | null): LinkSend[] {
  if (!(role instanceof Leader)) return [];
  return [...role.learners.values()]
    .filter(({ isOurs, phase }) => isOurs && phase === "serving")
    .map(({ link }) => ({ kind: "packet", link, bytes: BUSY_PING }));
}
