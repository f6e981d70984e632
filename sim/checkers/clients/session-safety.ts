import { PacketType } from "../../../src/core/zab/packets.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { decodeTxn } from "../../../src/protocol/txn.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { typeOfTxn } from "../../observe/membership-txn.ts";
import type { Checker, Facts, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

const LOOKING = 0;

/**
 * Decision 45: a server never replies to an expired session, during a hold or at its end. Otherwise the client would
 * keep using locks that others can acquire.
 */
export class SessionSafety implements Checker {
  readonly name = "session-safety";
  readonly kinds = ["committed", "voted", "sent", "arrived", "replied"] as const;
  readonly #expired = new Map<string, Zxid>();
  /** When each server's latest leaderless period ended, or Infinity if it continues. */
  readonly #heldUntilMs = new Map<number, number>();

  see(seen: Observation, { nowMs, rule }: Facts): string | undefined {
    switch (seen.kind) {
      case "committed":
        for (const { zxid, bytes } of seen.txns) {
          if (typeOfTxn(bytes) !== OpCode.closeSession) continue;
          // A close that the client requested carries the client's xid.
          const { clientId, cxid } = decodeTxn(bytes).header;
          if (cxid === 0) this.#expired.set(clientId.key, zxid);
        }
        return undefined;
      case "voted":
        if (seen.notification.state === LOOKING) this.#heldUntilMs.set(seen.from, Number.POSITIVE_INFINITY);
        return undefined;
      case "sent":
      case "arrived": {
        if (seen.packet.type !== PacketType.UPTODATE) return undefined;
        const server = seen.kind === "sent" ? seen.link.leader : seen.link.learner;
        this.#heldUntilMs.set(server, Math.min(nowMs, this.#heldUntilMs.get(server) ?? nowMs));
        return undefined;
      }
      case "replied": {
        const { server, reply } = seen;
        const zxid = this.#expired.get(reply.session);
        // A single voter begins to serve without any packet.
        if (zxid === undefined || (this.#heldUntilMs.get(server) ?? -1) < nowMs || rule.isQuorum([server]))
          return undefined;
        return `server ${server} has held session ${reply.session} and answers it, although it expired in ${show(zxid)}`;
      }
      default:
        return undefined;
    }
  }
}
