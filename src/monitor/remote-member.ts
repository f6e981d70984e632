import { fetchCommand } from "../admin/http/admin-client.ts";
import { dialOptions } from "../client/connect.ts";
import { type ConnectOptions, formatAddress, type ServerAddress } from "../client/index.ts";
import { queryOverTls, sendFourLetterWord } from "../transport/four-letter-client.ts";
import { MONITOR_LIMITS } from "./limits.ts";
import type { Member } from "./member.ts";

/** A server's client address, and the command URL of its AdminServer if it has one. */
export interface MemberEndpoints extends ServerAddress {
  readonly adminUrl: string | undefined;
}

/** A server that runs in another process. */
export function memberAt(server: MemberEndpoints, { tls }: ConnectOptions): Member {
  const { host, port } = server;
  const timeoutMs = MONITOR_LIMITS.memberTimeoutMs;
  const address = formatAddress({ host, port });
  const pem = (value: unknown) => (typeof value === "string" ? value : undefined);
  const identity = { ca: pem(tls?.ca), cert: pem(tls?.cert), key: pem(tls?.key) };
  return {
    name: address,
    address,
    serverId: undefined,
    async command(command) {
      if (server.adminUrl === undefined) throw new Error("its AdminServer is not known");
      // The body of an error status has the reason, as JSON.
      return (await fetchCommand(new URL(`${server.adminUrl}/${command}`), { timeoutMs, identity })).text;
    },
    word: (word) =>
      tls === undefined
        ? sendFourLetterWord(host, port, word, timeoutMs)
        : queryOverTls({ host, port, tls: dialOptions(tls) }, word, timeoutMs),
  };
}
