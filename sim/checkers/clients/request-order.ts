import { OpCode } from "../../../src/protocol/opcode.ts";
import { decodeTxn, type TxnBody } from "../../../src/protocol/txn.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import type { Checker, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

/** A point in a session's order: no earlier request may take effect after `zxid`. */
interface Mark {
  readonly xid: number;
  readonly zxid: Zxid;
}

/**
 * Decision 45: a session's requests get their replies and take effect in the order in which they were sent, also across
 * elections and reconnects. A write takes effect before any later request that succeeds, or never. The xids of a
 * simulated client only increase.
 */
export class RequestOrder implements Checker {
  readonly name = "request-order";
  readonly kinds = ["committed", "replied", "closeDelayed"] as const;
  /** By session: the last write that took effect, the last successful request, and the last reply of each connection. */
  readonly #written = new Map<string, Mark>();
  readonly #completed = new Map<string, Mark>();
  readonly #answered = new Map<number, number>();
  /** Requests that the protocol cannot keep in order, because no server can tell that their handshake is the older. */
  readonly #exempt = new Set<string>();

  see(seen: Observation): string | undefined {
    if (seen.kind === "closeDelayed") for (const xid of seen.xids) this.#exempt.add(`${seen.session} ${xid}`);
    if (seen.kind === "replied") {
      const { connection, session, xid, op, err, zxid } = seen.reply;
      if (xid <= 0 || op === OpCode.sasl) return undefined;
      const last = this.#answered.get(connection) ?? 0;
      if (xid <= last) return `server ${seen.server} answers request ${xid} of ${seen.client} after ${last}`;
      this.#answered.set(connection, xid);
      if (err === 0) this.#completed.set(session, { xid, zxid });
      return undefined;
    }
    if (seen.kind !== "committed") return undefined;
    for (const { zxid, bytes } of seen.txns) {
      const { header, body } = decodeTxn(bytes);
      if (header.cxid <= 0 || !isOrdered(body)) continue;
      const session = header.clientId.key;
      if (this.#exempt.has(`${session} ${header.cxid}`)) continue;
      for (const mark of [this.#written.get(session), this.#completed.get(session)]) {
        if (mark === undefined || mark.xid < header.cxid || mark.zxid >= zxid) continue;
        return `request ${header.cxid} of session ${session} takes effect in ${show(zxid)}, after request ${mark.xid} in ${show(mark.zxid)}`;
      }
      this.#written.set(session, { xid: header.cxid, zxid });
    }
    return undefined;
  }
}

/** A rejected write has no effect, and a leader accepts a closeSession from any server. */
function isOrdered(body: TxnBody): boolean {
  if (body.type === OpCode.multi) return body.txns.every(isOrdered);
  return body.type !== OpCode.error && body.type !== OpCode.closeSession;
}
