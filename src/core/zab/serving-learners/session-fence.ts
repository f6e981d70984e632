import { ANY_VERSION } from "../../../protocol/any-version.ts";
import { JuteReader } from "../../../protocol/jute-reader.ts";
import { JuteWriter } from "../../../protocol/jute-writer.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { DeleteRequest } from "../../../protocol/records/proto.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import { isMoveCxid } from "../../move/cxids.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import type { PeerContext } from "../peer-context.ts";

/** A leader accepts these requests from any server, not only from the session's owner, so they are never fenced. */
const UNOWNED_TYPES: readonly number[] = [OpCode.sync, OpCode.createSession, OpCode.closeSession];

/**
 * Keeps a session's writes in order when its client reconnects among an observer master and its observers.
 *
 * A leader accepts a session's writes only from its *owner*, the server through which the client last connected. But an
 * observer master and its observers share one link, so the leader sees one owner for all of them. It would apply a
 * delayed write of the old connection after the client's later writes. The observer master therefore numbers the
 * *handshakes* of a session, which are the requests to resume it, and *fences* a server whose handshake is older than
 * the one in use: it replaces that server's writes by a request that fails.
 *
 * An observer's handshake alone fences nobody, because it may itself be a delayed one that the client has abandoned. It
 * is in use once a request has followed it. A handshake at the observer master itself is in use at once, for as long as
 * its connection is open.
 */
export class SessionFence {
  readonly #context: PeerContext;
  /**
   * For each session: the number of each server's last handshake, and the highest number that a request has followed.
   */
  readonly #resumed = new WeakMap<TrackedSession, { readonly bySid: Map<number, number>; used: number }>();
  #handshakes = 0;

  constructor(context: PeerContext) {
    this.#context = context;
  }

  /** Server `sid` asks the leader to resume the session. */
  resumed(id: SessionId, sid: number): void {
    const session = this.#context.server?.sessions.get(id);
    if (session === undefined) return;
    const resumed = this.#resumed.get(session) ?? { bySid: new Map(), used: 0 };
    resumed.bySid.set(sid, ++this.#handshakes);
    this.#resumed.set(session, resumed);
  }

  /** Returns the frame to forward for server `sid`: the client's own, or one that fails if the client has left. */
  check(id: SessionId, sid: number, frame: Uint8Array): Uint8Array {
    const { server, sid: ownSid } = this.#context;
    const session = server?.sessions.get(id);
    const resumed = session && this.#resumed.get(session);
    if (resumed === undefined) return frame;
    const handshake = resumed.bySid.get(sid) ?? 0;
    // The number of this server's own handshake, if the connection that made it is still open.
    const connected = server!.connections.has(session!.connection) ? (resumed.bySid.get(ownSid) ?? 0) : 0;
    if (handshake < Math.max(resumed.used, connected)) return failingFrame(frame);
    // A server sends the txn that records a session's move (`pipeline/sources/move-record.ts`) by itself, even if the
    // client has gone. That request therefore does not show that the handshake is in use.
    if (!isMoveCxid(new JuteReader(frame).readInt())) resumed.used = handshake;
    return frame;
  }
}

/**
 * Replaces a write by one that is certain to fail. The write cannot simply be dropped, because the server that sent it
 * waits for a txn with its cxid. The replacement deletes the root, which every leader rejects with an error txn.
 */
export function failingFrame(frame: Uint8Array): Uint8Array {
  const reader = new JuteReader(frame);
  const cxid = reader.readInt();
  if (UNOWNED_TYPES.includes(reader.readInt())) return frame;
  const writer = new JuteWriter(32);
  writer.writeInt(cxid);
  writer.writeInt(OpCode.delete);
  DeleteRequest.write(writer, { path: "/", version: ANY_VERSION });
  return writer.bytes();
}
