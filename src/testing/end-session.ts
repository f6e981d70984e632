import { sessionPassword } from "../core/session/session-password.ts";
import { FrameReader } from "../protocol/frame.ts";
import { decodeConnectResponse, encodeConnectRequest } from "../protocol/handshake.ts";
import { Int64 } from "../protocol/int64.ts";
import { JuteWriter } from "../protocol/jute-writer.ts";
import { OpCode } from "../protocol/opcode.ts";
import { RequestHeader } from "../protocol/records/proto.ts";
import type { SessionId } from "../protocol/session-id.ts";
import { dial } from "../transport/dialling/dialer.ts";
import type { Link } from "../transport/dialling/socket-link.ts";

/** The session timeout requested in the takeover. Its value is irrelevant, because the session is closed at once. */
const TIMEOUT_MS = 10_000;
const TAKEOVERS_MAX = 100;

/** How a takeover ends. With "unknown", the server has no such session. */
type Outcome = "closed" | "interrupted" | "unknown";

/**
 * Ends another client's session by resuming it on a new connection and closing it. To the client this looks like an
 * expiry: its connection breaks, and the session is gone when it reconnects. If it reconnects before the close has run,
 * the server drops the close, and the session is taken over again.
 *
 * Resolves once the session's ephemeral znodes are deleted.
 * @throws Error if the server does not know the session
 */
export async function endSession(host: string, port: number, id: SessionId): Promise<void> {
  for (let count = 0; count < TAKEOVERS_MAX; count++) {
    const outcome = await takeOver(host, port, id);
    if (outcome === "closed") return;
    if (outcome === "interrupted") continue;
    if (count === 0) throw new Error(`the server has no session ${id}`);
    // The previous close has run, but may still wait for the disk. A new session's txns are applied after it.
    await takeOver(host, port, Int64.ZERO);
    return;
  }
  throw new Error(`session ${id} cannot be ended: its client keeps resuming it`);
}

function takeOver(host: string, port: number, id: SessionId): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    const frames = new FrameReader();
    let isTakenOver = false;
    const finish = (outcome: Outcome): void => {
      link.close();
      resolve(outcome);
    };
    const take = (frame: Uint8Array): void => {
      const isReplyToClose = isTakenOver;
      isTakenOver ||= !decodeConnectResponse(frame).record.sessionId.equals(Int64.ZERO);
      if (isReplyToClose) finish("closed");
      else if (!isTakenOver) finish("unknown");
    };
    const link: Link = dial(
      { host, port },
      {
        opened: () => link.write(takeOverAndClose(id)),
        received(bytes) {
          frames.push(bytes);
          for (let frame = frames.next(); frame !== undefined; frame = frames.next()) take(frame);
        },
        closed: ({ message }) => {
          if (isTakenOver) resolve("interrupted");
          else reject(new Error(`session ${id} cannot be ended: ${host}:${port} ${message}`));
        },
      },
    );
  });
}

function takeOverAndClose(id: SessionId): Uint8Array {
  const connect = encodeConnectRequest({
    protocolVersion: 0,
    lastZxidSeen: 0,
    timeOut: TIMEOUT_MS,
    sessionId: id,
    passwd: sessionPassword(id),
    readOnly: false,
  });
  const frames = new JuteWriter();
  frames.writeBuffer(connect);
  frames.writeBuffer(RequestHeader.encode({ xid: 1, type: OpCode.closeSession }));
  return frames.bytes();
}
