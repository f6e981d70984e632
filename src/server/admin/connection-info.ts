import type { ConnectionInfo } from "../../admin/admin-view.ts";
import type { Connection } from "../../core/pipeline/connections/connection.ts";
import type { ClientConnection, Encryption } from "../../transport/client-port/client-connection.ts";

const READ = 1;
const WRITE = 4;

/**
 * Describes a connection for `cons`, from the machine's counters and the transport's state. As in Apache, a connection
 * without a session shows the time limit for opening one as its timeout.
 */
export function connectionInfo(
  connection: Connection,
  transport: ClientConnection | undefined,
  sessionlessTimeoutMs: number,
  isDelayed = false,
): ConnectionInfo {
  const { stats } = connection;
  // Apache shows a throttled connection as one that it does not read.
  const isReading = transport?.isReading === true && !isDelayed;
  const isWriting = transport !== undefined && transport.outputBytes > 0;
  return {
    remoteHost: connection.peerAddress,
    remotePort: connection.peerPort,
    ...(connection.clientName && { clientName: connection.clientName }),
    isSecure: connection.isSecure,
    ...(transport?.encryption && { tls: tlsInfo(connection, transport.encryption) }),
    interestOps: (isReading ? READ : 0) | (isWriting ? WRITE : 0),
    outstandingRequests: connection.outstanding,
    packetsReceived: stats.packetsReceived,
    packetsSent: stats.packetsSent,
    sessionId: connection.sessionId,
    lastOperation: stats.lastOperation,
    establishedWallMs: connection.establishedWallMs,
    sessionTimeoutMs: connection.session === null ? sessionlessTimeoutMs : connection.sessionTimeoutMs,
    lastCxid: stats.lastCxid,
    lastZxid: stats.lastZxid,
    lastResponseElapsedMs: stats.lastResponseElapsedMs,
    lastLatencyMs: stats.lastLatencyMs,
    minLatencyMs: stats.minLatencyMs,
    avgLatencyMs: stats.avgLatencyMs,
    maxLatencyMs: stats.maxLatencyMs,
  };
}

function tlsInfo({ ids }: Connection, { protocol, cipher, certificate }: Encryption) {
  return {
    protocol,
    cipher,
    identity: ids.find(({ scheme }) => scheme === "x509")?.id ?? certificate?.subject,
    issuer: certificate?.issuer,
  };
}
