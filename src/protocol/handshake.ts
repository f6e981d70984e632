import type { Buffer } from "node:buffer";
import { readClientName } from "./client-name.ts";
import { Int64 } from "./int64.ts";
import { JuteError, JuteReader } from "./jute-reader.ts";
import { JuteWriter } from "./jute-writer.ts";
import { ConnectRequest, ConnectResponse } from "./records/proto.ts";

/**
 * A decoded ConnectRequest or ConnectResponse, the two headerless frames that open a connection (client-protocol 2.1).
 * Clients before 3.4, and some later ones, omit the final `readOnly` byte. The server then omits it too.
 */
export interface Handshake<T> {
  readonly record: T;
  /** Whether the readOnly byte was there (request: 45 instead of 44 bytes; response: 37 instead of 36). */
  readonly hasReadOnly: boolean;
  /** The name that a Menagerie client has appended to its request. */
  readonly clientName?: string;
}

/** Length of a session's password in bytes. */
export const PASSWORD_BYTES = 16;

/**
 * Decodes the payload of a client's first frame.
 * @throws {@link JuteError} if it is too short or its password length is invalid
 */
export function decodeConnectRequest(bytes: Uint8Array, fieldBytesMax?: number): Handshake<ConnectRequest> {
  const reader = new JuteReader(bytes, fieldBytesMax);
  const protocolVersion = reader.readInt();
  const lastZxidSeen = reader.readLong();
  const timeOut = reader.readInt();
  const sessionId = reader.readInt64();
  const passwd = reader.readBuffer();
  const hasReadOnly = reader.remaining > 0;
  const readOnly = hasReadOnly && reader.readBoolean();
  const record = { protocolVersion, lastZxidSeen, timeOut, sessionId, passwd, readOnly };
  const clientName = readClientName(reader);
  return { record, hasReadOnly, ...(clientName !== undefined && { clientName }) };
}

export function encodeConnectRequest(request: ConnectRequest, hasReadOnly = true): Buffer {
  const writer = new JuteWriter(64);
  ConnectRequest.write(writer, request);
  if (!hasReadOnly) writer.reset(writer.length - 1);
  return writer.take(0);
}

/**
 * Decodes the payload of a server's first frame.
 * @throws {@link JuteError} if it is not a ConnectResponse. For example, a server may reject a connection with a
 * ReplyHeader instead (client-protocol 15 #8).
 */
export function decodeConnectResponse(bytes: Uint8Array): Handshake<ConnectResponse> {
  const reader = new JuteReader(bytes);
  const protocolVersion = reader.readInt();
  const timeOut = reader.readInt();
  const sessionId = reader.readInt64();
  const passwd = reader.readBuffer();
  if (passwd === null) throw new JuteError("a ConnectResponse without a password");
  const hasReadOnly = reader.remaining > 0;
  const readOnly = hasReadOnly && reader.readBoolean();
  return { record: { protocolVersion, timeOut, sessionId, passwd, readOnly }, hasReadOnly };
}

/** Appends the response, with the readOnly byte only for a client that sent one itself. */
export function writeConnectResponse(
  writer: JuteWriter,
  response: ConnectResponse,
  hasReadOnly: boolean,
): void {
  ConnectResponse.write(writer, response);
  if (!hasReadOnly) writer.reset(writer.length - 1);
}

/**
 * Builds the response for an expired or unknown session or a wrong password. It is all zeros and does not reveal the
 * reason (client-protocol 2.2). Clients variously detect it by the zero timeout, the zero id or the changed id.
 */
export function refusedConnectResponse(readOnly: boolean): ConnectResponse {
  return {
    protocolVersion: 0,
    timeOut: 0,
    sessionId: Int64.ZERO,
    passwd: new Uint8Array(PASSWORD_BYTES),
    readOnly,
  };
}
