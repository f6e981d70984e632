import { createDigestMd5Initiator } from "../protocol/sasl/digest-md5-initiator.ts";
import type { ClientPorts } from "./client-ports.ts";
import { type ConnectString, parseServerList } from "./connect-string.ts";
import type { ClientMachineOptions } from "./machine/machine-options.ts";
import type { ResolvedOptions } from "./options.ts";

/** The `digest-uri` of every ZooKeeper server, regardless of its host (client-protocol 6.6). */
const SERVER_URI = "zookeeper/zk-sasl-md5";

/** Derives the state machine's options from the client's options. */
export function machineOptionsOf(
  where: ConnectString,
  options: ResolvedOptions,
  ports: ClientPorts,
): ClientMachineOptions {
  const { session, sasl, sessionTimeoutMs } = options;
  return {
    servers: where.servers,
    preferredServers: parseServerList(options.preferredServers ?? [], where.servers),
    isShuffled: options.serverOrder !== "asListed",
    chroot: where.chroot,
    clientName: options.name,
    sessionTimeoutMs,
    session:
      session === undefined
        ? undefined
        : { id: session.id, password: new Uint8Array(session.password), timeoutMs: sessionTimeoutMs },
    allowsReadOnly: options.readOnly === "allowed",
    renewsSession: options.afterExpiry !== "end",
    waitsAfterRollback: options.afterRollback !== "expire",
    movesSession: options.failover !== "reconnect" && ports.preventsMoves !== true,
    startSasl: saslStartOf(sasl, ports),
    pendingCallsMax: options.pendingCallsMax,
    requestBytesMax: options.requestBytesMax,
    replyBytesMax: options.replyBytesMax,
    backoffInitialMs: options.backoff.initialMs,
    backoffMaxMs: options.backoff.maxMs,
    rng: ports.rng,
  };
}

export function saslStartOf(
  sasl: ResolvedOptions["sasl"],
  { md5, rng }: Pick<ClientPorts, "md5" | "rng">,
): ClientMachineOptions["startSasl"] {
  if (sasl === undefined) return undefined;
  if (sasl.mechanism !== "DIGEST-MD5") return "external";
  return () => createDigestMd5Initiator({ ...sasl, digestUri: SERVER_URI, md5, rng });
}
