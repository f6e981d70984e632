import { AuthFailedError, type ConnectOptions, KeeperError, parseConnectString } from "../../client/index.ts";
import { inSession, memberAt } from "../../monitor/remote-member.ts";

const DEADLINE_MS = 10_000;

/**
 * The kinds of client that a serving member rejects, such as "without a login". The probes only read.
 * @throws Error if there is no clear result
 */
export async function rejectedClients(address: string, { tls }: ConnectOptions): Promise<string[]> {
  const server = { ...parseConnectString(address).servers[0]!, adminUrl: undefined };
  const isConnectionRejected = (options: ConnectOptions): Promise<boolean> =>
    memberAt(server, options, DEADLINE_MS)
      .word("srvr")
      .then(
        (reply) => !reply.startsWith("Zookeeper version"),
        (error: NodeJS.ErrnoException) => (error.code === "ETIMEDOUT" ? Promise.reject(error) : true),
      );
  const rejected: string[] = [];
  if (tls !== undefined) {
    const { cert: _cert, key: _key, keyStore: _keyStore, ...trustOnly } = tls;
    if (await isConnectionRejected({})) rejected.push("without TLS");
    if (await isConnectionRejected({ tls: trustOnly })) rejected.push("without a certificate");
  }
  // This comes last, because it also shows that the connections above did not fail for an outage.
  await inSession(address, { tls, failover: "reconnect" }, DEADLINE_MS, (client) => client.get("/")).catch(
    (error) => {
      if (error instanceof AuthFailedError) rejected.push("without a login", "without read permission");
      else if (error instanceof KeeperError && error.code === "NOAUTH")
        rejected.push("without read permission");
      else throw error;
    },
  );
  return rejected;
}
