// Input: on a learner, each txn that the leader has committed.
// Output: the txn goes to the `AwaitTurn` stage, attached to its original request if that was made on this server.
import { OpCode } from "../../../protocol/opcode.ts";
import type { TxnHeader } from "../../../protocol/records/txn.ts";
import type { LoggedTxn } from "../../../protocol/txn.ts";
import { NO_IDS } from "../../auth/auth-scheme.ts";
import { closeSession } from "../../operations/close-session.ts";
import type { LogEntry } from "../../ready.ts";
import { Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { AwaitTurn } from "../stages/await-turn.ts";
import { Followed } from "../txns/followed.ts";

/** The `owner` of requests that were made on another server. It matches no server id. */
const OWNER_ELSEWHERE = -2;

/** Matches committed txns with this learner's requests, so that they can complete (quorum-protocol 4.5, 4.6). */
export class LeaderCommits {
  readonly #context: Context;
  readonly #next: AwaitTurn;
  /** A reusable placeholder request for txns that were requested on another server. */
  readonly #elsewhere = new Request(closeSession, null, null, 0, new Uint8Array(0), NO_IDS, 0);

  constructor(context: Context, next: AwaitTurn) {
    this.#context = context;
    this.#next = next;
    this.#elsewhere.owner = OWNER_ELSEWHERE;
  }

  /** Handles the next committed txn. Calls must be in zxid order. */
  committed(txn: LoggedTxn, entry: LogEntry): void {
    const { broadcast } = this.#context;
    if (broadcast instanceof Followed) broadcast.commit(txn.header.zxid);
    const request = this.#requestedHere(txn) ?? this.#requestedElsewhere(txn.header);
    request.txn = txn;
    request.entry = entry;
    this.#next.committed(request);
  }

  /** Returns the session's oldest pending request if it caused this txn. */
  #requestedHere(txn: LoggedTxn): Request | undefined {
    const { sessions, connections, queues } = this.#context;
    const session = sessions.get(txn.header.clientId);
    if (session === undefined) return undefined;
    const request = queues.oldestPending(session, connections.byId.get(session.connection)?.queue);
    return request !== undefined && isResultOf(request, txn) ? request : undefined;
  }

  #requestedElsewhere({ clientId }: TxnHeader): Request {
    const { sessions, pressure } = this.#context;
    const request = this.#elsewhere;
    request.session = sessions.get(clientId) ?? null;
    pressure.accepted(request);
    return request;
  }
}

/** Whether a txn of the request's session is the result of that request. Like Apache, it matches by the cxid. */
export function isResultOf(request: Request, { header, body }: LoggedTxn): boolean {
  if (request.xid !== header.cxid || request.operation.kind !== "write") return false;
  // A txn proposed before the request was forwarded cannot be its result. The cxid can still match if another process
  // resumed the session and restarted the numbering.
  if (header.zxid <= request.requestedAfter) return false;
  const { type } = request.operation;
  // Compare the types too: the leader's own closeSession and our createSession for an upgrade both have cxid 0.
  if ((type === OpCode.createSession) !== (body.type === OpCode.createSession)) return false;
  return body.type !== OpCode.closeSession || type === OpCode.closeSession;
}
