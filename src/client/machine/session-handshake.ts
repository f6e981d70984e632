import { writeClientName } from "../../protocol/client-name.ts";
import { decodeConnectResponse, PASSWORD_BYTES } from "../../protocol/handshake.ts";
import type { JuteWriter } from "../../protocol/jute-writer.ts";
import { ConnectRequest } from "../../protocol/records/proto.ts";
import { NO_SESSION } from "../../protocol/session-id.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { Session } from "../types.ts";
import type { ClientMachineOptions } from "./machine-options.ts";

/** Appends the first frame of a connection, which asks for a session (client-protocol 2.1). */
export function writeConnectRequest(
  writer: JuteWriter,
  options: ClientMachineOptions,
  session: Session | undefined,
  lastZxidSeen: Zxid,
): void {
  const start = writer.length;
  writer.writeInt(0);
  ConnectRequest.write(writer, {
    protocolVersion: 0,
    lastZxidSeen,
    timeOut: options.sessionTimeoutMs,
    sessionId: session?.id ?? NO_SESSION,
    passwd: session?.password ?? new Uint8Array(PASSWORD_BYTES),
    readOnly: options.allowsReadOnly,
  });
  if (options.clientName) writeClientName(writer, options.clientName);
  writer.setInt(start, writer.length - start - 4);
}

export interface ConnectReply {
  /** The session, or undefined if it has expired or is unknown to the server. */
  readonly session: Session | undefined;
  readonly isReadOnly: boolean;
}

/**
 * Decodes the server's reply to the handshake.
 * @throws JuteError if the frame is not a ConnectResponse
 */
export function readConnectResponse(frame: Uint8Array): ConnectReply {
  const { record } = decodeConnectResponse(frame);
  const isRejected = record.timeOut <= 0 || record.sessionId.isZero();
  const session = {
    id: record.sessionId,
    password: new Uint8Array(record.passwd ?? []),
    timeoutMs: record.timeOut,
  };
  return { session: isRejected ? undefined : session, isReadOnly: record.readOnly };
}
