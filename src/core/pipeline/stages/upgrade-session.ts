// Input: requests from `CheckSession`, on an ensemble member.
// Output: every request goes to `Enqueue`. If a local session creates an ephemeral znode, a createSession request that
// makes the session global is inserted first.

import { readBulkMulti } from "../../../protocol/bulk-multi.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { CreateRequest } from "../../../protocol/records/proto.ts";
import { MOVABLE_SESSION_CXID } from "../../move/cxids.ts";
import { isEphemeralFlags } from "../../operations/create-flags.ts";
import { createSession } from "../../operations/create-session.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import { decideUpgrade } from "../../session/session-upgrade.ts";
import { REQUEST_HEADER_BYTES, type Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { ownRequest } from "../sources/own-request.ts";
import type { Stage } from "../stage.ts";

/** Upgrades a local session when it creates an ephemeral znode, which needs a global owner (client-protocol 7.4). */
export class UpgradeSession implements Stage {
  readonly #context: Context;
  readonly #next: Stage;
  readonly #reader: JuteReader;

  constructor(context: Context, next: Stage) {
    this.#context = context;
    this.#next = next;
    this.#reader = new JuteReader(new Uint8Array(0), context.options.fieldBytesMax);
  }

  take(request: Request): void {
    const { session, rejection } = request;
    if (session?.isLocal === true && request.needsTxn && rejection === ErrorCode.OK)
      this.#upgradeIfNeeded(request, session);
    this.#next.take(request);
  }

  #upgradeIfNeeded(request: Request, session: TrackedSession): void {
    const { makesTxns, options, sessions, turn, outbox } = this.#context;
    const decision = decideUpgrade(session, this.#createsEphemeral(request), options.upgradesLocalSessions);
    // On a leader, `Prepare` reports EPHEMERALONLOCALSESSION in the proper order of checks, for each operation of a
    // multi. A learner forwards a multi rather than rejecting it, because an earlier operation may fail first.
    const isRejectedHere = !makesTxns && request.operation.type !== OpCode.multi;
    if (decision === "reject" && isRejectedHere) request.rejection = ErrorCode.EPHEMERALONLOCALSESSION;
    if (decision !== "upgrade") return;
    sessions.upgrade(session, turn.elapsedMs);
    outbox.event({ kind: "sessionUpgraded", session: session.id });
    const { timeoutMs } = session;
    const cxid = request.connection?.move ? MOVABLE_SESSION_CXID : 0;
    this.#next.take(ownRequest(turn, createSession, session, (body) => body.writeInt(timeoutMs), cxid));
  }

  #createsEphemeral(request: Request): boolean {
    const reader = this.#reader;
    reader.reset(request.frame);
    reader.position = REQUEST_HEADER_BYTES;
    try {
      switch (request.operation.type) {
        case OpCode.create:
        case OpCode.create2:
        case OpCode.createIfNotExists:
          return isEphemeralFlags(CreateRequest.read(reader).flags);
        case OpCode.multi:
          return readBulkMulti(reader).ops.some((op) => "flags" in op && isEphemeralFlags(op.flags));
        default:
          return false;
      }
    } catch (error) {
      // `Prepare` will hit the same decoding error and report it.
      if (error instanceof JuteError) return false;
      throw error;
    }
  }
}
