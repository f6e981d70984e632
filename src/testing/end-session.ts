import { sessionPassword } from "../core/session/session-password.ts";
import { FrameReader } from "../protocol/frame.ts";
import { decodeConnectResponse, encodeConnectRequest } from "../protocol/handshake.ts";
import { JuteWriter } from "../protocol/jute-writer.ts";
import { OpCode } from "../protocol/opcode.ts";
import { RequestHeader } from "../protocol/records/proto.ts";
import type { SessionId } from "../protocol/session-id.ts";
import { dial } from "../transport/dialling/dialer.ts";
import type { Link } from "../transport/dialling/socket-link.ts";

/** The session timeout requested in the takeover. Its value is irrelevant, because the session is closed at once. */
const TIMEOUT_MS = 10_000;
const TAKEOVERS_MAX = 100;

/**
 * Ends another client's session by resuming it on a new connection and closing it. To the client this looks like an
 * expiry: its connection breaks, and the session is gone when it reconnects. If it reconnects before the close has run,
 * the server drops the close, and the session is taken over again.
 *
 * Resolves once the session's ephemeral znodes are deleted.
 * @throws Error if the server does not know the session
 */
export async function endSession(host: string, port: number, id: SessionId): Promise<void> {
  let hasEnded = await takeOver(host, port, id);
  for (let count = 1; !hasEnded; count++) {
    if (count === TAKEOVERS_MAX)
      throw new Error(`session ${id} cannot be ended: its client keeps resuming it`);
    // The previous close may have run although its reply was lost.
    hasEnded = await takeOver(host, port, id).catch(() => true);
  }
}

/** Resolves with whether the server has replied to the close. */
function takeOver(host: string, port: number, id: SessionId): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const frames = new FrameReader();
    let isTakenOver = false;
    const finish = (error?: Error): void => {
      link.close();
      if (error === undefined) resolve(true);
      else reject(error);
    };
    const take = (frame: Uint8Array): void => {
      const isReplyToClose = isTakenOver;
      isTakenOver ||= decodeConnectResponse(frame).record.sessionId.equals(id);
      if (isReplyToClose) finish();
      else if (!isTakenOver) finish(new Error(`the server has no session ${id}`));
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
          if (isTakenOver) resolve(false);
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
