import { ErrorCode } from "../../protocol/error-code.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { ReplyHeader } from "../../protocol/records/proto.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { formatAddress, type ServerAddress } from "../connect-string.ts";
import { Call } from "./call.ts";
import type { RequestFlow } from "./request-flow.ts";

const WRITE_XID = 2;
const SYNC_XID = 3;
const CLOSE_XID = 4;
/** A multi that changes nothing. It is committed as a txn even if an ACL denies the check. */
const EMPTY_WRITE = [{ type: OpCode.check, path: "/", version: -1 }] as const;

/**
 * Decides whether the ensemble was rebuilt or restored to a state before the client's last zxid. Its servers then close
 * every handshake without a reply, exactly like a server that lags or has no quorum.
 *
 * To tell these apart, the client opens a temporary session and sends a write and a sync. The sync's reply then has a
 * zxid at least as high as every earlier commit, so a lower zxid than the client's proves a rollback. The write proves
 * the quorum: a deposed Apache leader and its followers still open local sessions and reply to a sync.
 */
export class RollbackCheck {
  readonly #rolledBack = new Set<string>();
  #zxid: Zxid = ZXID_ZERO;
  #hasQuorum = false;
  #startsMs = Number.POSITIVE_INFINITY;

  /** Records the loss of a connection. Elections and restarts are normally over within the session timeout. */
  disconnected(sessionTimeoutMs: number, nowMs: number): void {
    this.#rolledBack.clear();
    this.#startsMs = nowMs + sessionTimeoutMs;
  }

  /** Whether a server that has closed the handshake is to be checked. */
  isDue(nowMs: number): boolean {
    return nowMs >= this.#startsMs;
  }

  /** Whether the last check of this outage has proved that `server` lacks the client's data. */
  isRolledBack(server: ServerAddress): boolean {
    return this.#rolledBack.has(formatAddress(server));
  }

  /** Sends the write and the sync, and ends the temporary session. */
  send(flow: RequestFlow, nowMs: number): void {
    this.#zxid = ZXID_ZERO;
    this.#hasQuorum = false;
    flow.encode(new Call(OpCode.multi, null, { extra: EMPTY_WRITE }), WRITE_XID, nowMs);
    flow.encode(new Call(OpCode.sync, "/"), SYNC_XID, nowMs);
    flow.encode(new Call(OpCode.closeSession, null), CLOSE_XID, nowMs);
  }

  /**
   * Takes a frame of the temporary session. After the last one, returns the ensemble's zxid, or 0 if it is unknown.
   * @throws JuteError
   */
  received(frame: Uint8Array): Zxid | undefined {
    const { xid, zxid, err } = ReplyHeader.read(new JuteReader(frame));
    if (xid === WRITE_XID) this.#hasQuorum = err === ErrorCode.OK;
    if (xid === SYNC_XID && this.#hasQuorum && err === ErrorCode.OK) this.#zxid = zxid;
    return xid === CLOSE_XID ? this.#zxid : undefined;
  }

  /**
   * Records the result of a check, and returns whether most of `servers` are rolled back. One server is not enough,
   * because it may have been started alone by mistake while the others have no quorum.
   */
  checked(server: ServerAddress, isRolledBack: boolean, servers: readonly ServerAddress[]): boolean {
    if (isRolledBack) this.#rolledBack.add(formatAddress(server));
    else this.#rolledBack.delete(formatAddress(server));
    return 2 * servers.filter((each) => this.#rolledBack.has(formatAddress(each))).length > servers.length;
  }
}
