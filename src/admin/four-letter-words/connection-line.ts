import { hostAndPort } from "../../base/hosts.ts";
import { zxidToHex } from "../../protocol/zxid.ts";
import type { ConnectionInfo } from "../admin-view.ts";
import { lastOperationName } from "../last-operation.ts";

/** A connection as `stat` shows it, without newline. */
export function shortConnectionLine(connection: ConnectionInfo): string {
  return `${counters(connection)})${encryption(connection)}`;
}

/** A connection as `cons` shows it, without newline; one without a session shows only the short form. */
export function fullConnectionLine(connection: ConnectionInfo): string {
  return `${counters(connection)}${connection.sessionId.isZero() ? "" : session(connection)})${encryption(connection)}`;
}

/** This follows the closing parenthesis, so that parsers of Apache's format still match the line. */
function encryption({ tls }: ConnectionInfo): string {
  if (tls === undefined) return "";
  const identity = tls.identity === undefined ? "" : ` x509=${JSON.stringify(tls.identity)}`;
  return ` tls=${tls.protocol} cipher=${tls.cipher}${identity}`;
}

function counters(connection: ConnectionInfo): string {
  const address = slashedAddress(connection.remoteHost, connection.remotePort);
  const { outstandingRequests, packetsReceived, packetsSent } = connection;
  const packets = `queued=${outstandingRequests},recved=${packetsReceived},sent=${packetsSent}`;
  return ` ${address}[${connection.interestOps.toString(16)}](${packets}`;
}

function session(connection: ConnectionInfo): string {
  const { lastCxid } = connection;
  return [
    `,sid=${connection.sessionId}`,
    `,lop=${lastOperationName(connection.lastOperation)}`,
    `,est=${connection.establishedWallMs}`,
    `,to=${connection.sessionTimeoutMs}`,
    lastCxid >= 0 ? `,lcxid=0x${lastCxid.toString(16)}` : "",
    `,lzxid=0x${zxidToHex(connection.lastZxid)}`,
    `,lresp=${Math.floor(connection.lastResponseElapsedMs)}`,
    `,llat=${connection.lastLatencyMs}`,
    `,minlat=${connection.minLatencyMs}`,
    `,avglat=${Math.floor(connection.avgLatencyMs)}`,
    `,maxlat=${connection.maxLatencyMs}`,
  ].join("");
}

/** Returns `/host:port`, which is how Java prints an unresolved address in four-letter words and logs. */
export function slashedAddress(host: string, port: number): string {
  return `/${hostAndPort(host, port)}`;
}
