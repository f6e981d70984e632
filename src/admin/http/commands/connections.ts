import { hostAndPort } from "../../../base/hosts.ts";
import type { ConnectionInfo } from "../../admin-view.ts";
import { listingCallerOf } from "../../caller-credentials.ts";
import { lastOperationName } from "../../last-operation.ts";
import { type CommandRequest, getCommand } from "../command.ts";
import { type JsonFields, JsonList, type JsonValue } from "../json.ts";

export const connections = getCommand(["cons"], async (request) => ({
  fields: await connectionLists(request, fullConnection),
}));

export const connectionStatReset = getCommand(["crst"], ({ view }) => {
  view.resetConnectionStatistics();
  return { fields: [] };
});

/**
 * The connections of the plain and of the TLS port, each as a list of its own. The readers of a subtree that the rules
 * hide from the caller are only counted.
 */
export async function connectionLists(
  { view, viewer }: CommandRequest,
  describe: (connection: ConnectionInfo) => JsonFields,
): Promise<Iterable<[string, JsonValue]>> {
  const mayRead = view.rulesFor(listingCallerOf(await viewer()));
  let hiddenCount = 0;
  function* described(isSecure: boolean): Iterable<JsonFields> {
    for (const connection of view.connections()) {
      if (connection.isSecure !== isSecure) continue;
      if (connection.privateSubtrees?.every(mayRead) ?? true) yield describe(connection);
      else hiddenCount++;
    }
  }
  // The fields are written one after the other, so the count is complete when its turn comes.
  function* fields(): Iterable<[string, JsonValue]> {
    yield ["connections", new JsonList(described(false))];
    yield ["secure_connections", new JsonList(described(true))];
    if (hiddenCount > 0) yield ["hidden_connections", hiddenCount];
  }
  return fields();
}

export function shortConnection(connection: ConnectionInfo): JsonFields {
  return {
    remote_socket_address: hostAndPort(connection.remoteHost, connection.remotePort),
    interest_ops: connection.interestOps,
    outstanding_requests: connection.outstandingRequests,
    packets_received: connection.packetsReceived,
    packets_sent: connection.packetsSent,
    ...(connection.tls && {
      tls_protocol: connection.tls.protocol,
      tls_cipher: connection.tls.cipher,
      x509_identity: connection.tls.identity ?? null,
      x509_issuer: connection.tls.issuer ?? null,
    }),
  };
}

function fullConnection(connection: ConnectionInfo): JsonFields {
  return {
    ...shortConnection(connection),
    session_id: connection.sessionId.toBigInt(),
    last_operation: lastOperationName(connection.lastOperation),
    established: connection.establishedWallMs,
    session_timeout: connection.sessionTimeoutMs,
    last_cxid: connection.lastCxid,
    last_zxid: connection.lastZxid,
    last_response_time: Math.floor(connection.lastResponseElapsedMs),
    last_latency: connection.lastLatencyMs,
    min_latency: connection.minLatencyMs,
    avg_latency: Math.floor(connection.avgLatencyMs),
    max_latency: connection.maxLatencyMs,
    ...(connection.clientName && { client_name: connection.clientName }),
    ...(connection.privateSubtrees && { private_subtrees: new JsonList(connection.privateSubtrees) }),
  };
}
