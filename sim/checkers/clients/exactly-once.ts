import { ErrorCode } from "../../../src/protocol/error-code.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { decodeTxn, type TxnBody } from "../../../src/protocol/txn.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import type { SeenReply } from "../../observe/client-exchange.ts";
import type { Checker, Facts, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

/** The writes of the simulated clients that always produce a txn, unless their own server rejects them. */
const WRITES: ReadonlySet<number> = new Set([
  OpCode.create,
  OpCode.create2,
  OpCode.delete,
  OpCode.setData,
  OpCode.multi,
  OpCode.reconfig,
]);
const REJECTIONS: ReadonlySet<number> = new Set([
  ErrorCode.NOTREADONLY,
  ErrorCode.EPHEMERALONLOCALSESSION,
  ErrorCode.UNIMPLEMENTED,
]);

/**
 * Decision 45: a write has at most one txn in the history, and its reply is the result of that txn. The simulated
 * clients never use an xid twice in a session.
 */
export class ExactlyOnce implements Checker {
  readonly name = "exactly-once";
  readonly kinds = ["committed", "replied"] as const;
  /** The zxid of each committed request, by session and xid. */
  readonly #committed = new Map<string, Zxid>();

  /** The requests that a limit has rejected, which must have no txn. */
  readonly #throttled = new Set<string>();

  see(seen: Observation, facts: Facts): string | undefined {
    if (seen.kind === "replied" && this.#isRejection(seen.reply)) return this.#rejected(seen.reply);
    if (seen.kind === "replied") return checkReply(seen.server, seen.reply, facts);
    if (seen.kind !== "committed") return undefined;
    for (const { zxid, bytes } of seen.txns) {
      const { header, body } = decodeTxn(bytes);
      const { clientId, cxid } = header;
      if (cxid <= 0 || isOfFormerServer(body)) continue;
      const key = `request ${cxid} of session ${clientId.key}`;
      if (this.#throttled.has(key)) return `${key} is committed in ${show(zxid)} after its rejection`;
      const first = this.#committed.get(key);
      if (first !== undefined) return `${key} is committed twice: in ${show(first)} and in ${show(zxid)}`;
      this.#committed.set(key, zxid);
    }
    return undefined;
  }

  /** A full tree answers APIERROR too, but with an error txn, against which the reply is checked. */
  #isRejection({ err, session, xid }: SeenReply): boolean {
    if (err === ErrorCode.APIERROR) return !this.#committed.has(`request ${xid} of session ${session}`);
    return err === ErrorCode.THROTTLEDOP;
  }

  #rejected({ session, xid }: SeenReply): string | undefined {
    const key = `request ${xid} of session ${session}`;
    this.#throttled.add(key);
    const zxid = this.#committed.get(key);
    return zxid === undefined ? undefined : `${key} gets THROTTLEDOP, but is committed in ${show(zxid)}`;
  }
}

/** The leader has rejected the request because the session had moved. The client sends it again on its new connection. */
function isOfFormerServer(body: TxnBody): boolean {
  if (body.type === OpCode.multi) return body.txns.some(isOfFormerServer);
  return body.type === OpCode.error && body.err === ErrorCode.SESSIONMOVED;
}

function checkReply(server: number, reply: SeenReply, { history }: Facts): string | undefined {
  const { session, xid, op, err, zxid } = reply;
  if (!WRITES.has(op) || REJECTIONS.has(err)) return undefined;
  const answer = `server ${server} answers request ${xid} of session ${session} from ${show(zxid)}`;
  const known = history.get(zxid);
  if (known === undefined) return `${answer}, which nobody has logged`;
  if (history.hasComeToNothing(zxid) && history.tip > zxid) return `${answer}, which was truncated`;
  const { header, body } = decodeTxn(known.bytes);
  if (header.clientId.key !== session || header.cxid !== xid) return `${answer}, which is another request`;
  const logged = body.type === OpCode.error ? body.err : ErrorCode.OK;
  return logged === err ? undefined : `${answer} with the code ${err}, but that txn has ${logged}`;
}
