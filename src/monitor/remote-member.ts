import { type AdminIdentity, fetchCommand } from "../admin/http/admin-client.ts";
import { saslHeaderOf } from "../admin/password-login.ts";
import { dialOptions } from "../client/connect.ts";
import {
  type Client,
  type ConnectOptions,
  connect,
  formatAddress,
  type ServerAddress,
} from "../client/index.ts";
import type { TlsConnectionOptions } from "../transport/dialling/dial-options.ts";
import { queryOverTls, sendFourLetterWord } from "../transport/dialling/four-letter-client.ts";
import { MONITOR_LIMITS } from "./limits.ts";
import { type Member, NoEndpointError } from "./member.ts";

/** A server's client address, and the command URL of its AdminServer if it has one. */
export interface MemberEndpoints extends ServerAddress {
  readonly adminUrl: string | undefined;
  /** Set if nobody has named or checked `adminUrl`: the id that its server must report to get credentials, or 0 for any. */
  readonly expectedId?: number | undefined;
}

/** A server that runs in another process. Passwords are sent only with the commands whose lists depend on the caller. */
export function memberAt(
  server: MemberEndpoints,
  { tls, auth, sasl }: ConnectOptions,
  timeoutMs: number = MONITOR_LIMITS.memberTimeoutMs,
): Member {
  const { host, port } = server;
  const login = auth?.findLast(({ scheme }) => scheme === "digest")?.auth;
  const credentials =
    login === undefined
      ? saslIdentity(sasl)
      : { authorization: `Basic ${Buffer.from(login).toString("base64")}` };
  const address = formatAddress({ host, port });
  return {
    name: address,
    address,
    serverId: undefined,
    async command(command) {
      if (server.adminUrl === undefined) throw new NoEndpointError("its AdminServer is not known");
      // The body of an error status has the reason, as JSON.
      const identity = await currentIdentity(tls);
      const call = async (name: string, login = {}): Promise<string> => {
        const options = { timeoutMs, identity: { ...identity, ...login } };
        return (await fetchCommand(new URL(`${server.adminUrl}/${name}`), options)).text;
      };
      if (!/^(top_traffic|connections|dump|wchc|watch_summary)\b/.test(command)) return call(command);
      if (server.expectedId !== undefined && Object.keys(credentials).length > 0) {
        const id = /"server_id"\s*:\s*(\d+)/.exec(await call("configuration"))?.[1];
        if (id === undefined || (server.expectedId !== 0 && Number(id) !== server.expectedId))
          throw new Error(`from here, ${server.adminUrl} leads to another server`);
      }
      return call(command, credentials);
    },
    word: (word) =>
      tls === undefined
        ? sendFourLetterWord(host, port, word, timeoutMs)
        : queryOverTls({ host, port, tls: dialOptions(tls) }, word, timeoutMs),
  };
}

/** The SASL login of a client, for an AdminServer. Kerberos has no password to send. */
export function saslIdentity(sasl: ConnectOptions["sasl"]): Pick<AdminIdentity, "saslAuthorization"> {
  return sasl?.mechanism === "DIGEST-MD5" ? { saslAuthorization: saslHeaderOf(sasl) } : {};
}

/** Like {@link pemIdentity}, after any renewal. */
export async function currentIdentity(
  tls: ConnectOptions["tls"],
): Promise<Omit<AdminIdentity, "authorization">> {
  if (tls?.load === undefined) return pemIdentity(tls);
  const { clientTlsOf } = await import("../transport/dialling/dialer-tls.ts");
  // If the options cannot be used, the call itself says why.
  const current = await clientTlsOf(dialOptions(tls)).catch(() => undefined);
  return pemIdentity(current?.options ?? tls);
}

/** Those TLS options of a client that a call of an AdminServer can use. */
export async function pemIdentity(
  tls: ConnectOptions["tls"] | TlsConnectionOptions,
): Promise<Omit<AdminIdentity, "authorization">> {
  if (tls === undefined) return {};
  const { httpsIdentityOf } = await import("../transport/dialling/https-identity.ts");
  return httpsIdentityOf(tls as TlsConnectionOptions);
}

/** Runs `use` in a session of its own. `deadlineMs` limits connecting, and each request. */
export async function inSession<T>(
  address: string,
  options: ConnectOptions,
  deadlineMs: number,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const client = await connect(address, {
    ...options,
    connectDeadlineMs: deadlineMs,
    requestDeadlineMs: deadlineMs,
  });
  return use(client).finally(() => client.close());
}
