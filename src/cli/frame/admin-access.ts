import { type AdminIdentity, fetchCommand } from "../../admin/http/admin-client.ts";
import { formatAddress, type ServerAddress } from "../../client/connect-string.ts";
import type { ConnectOptions } from "../../client/options.ts";
import { discoverAdmin } from "../../monitor/admin-discovery.ts";
import { EnsembleMembers } from "../../monitor/ensemble-members.ts";
import { pemIdentity, saslIdentity } from "../../monitor/remote-member.ts";
import { isOwnHost } from "../../transport/sockets/own-host.ts";
import type { Variables } from "../installation/script-environment.ts";
import { CliError } from "./cli-error.ts";
import { credentialsOf, requireUsableTls, serverOf, tlsFilesOf, transportOptionsOf } from "./connection.ts";
import type { AdminFlags } from "./flags.ts";
import { addressesOf } from "./members.ts";

const DEFAULT_PORT = 8080;
const PROBE_TIMEOUT_MS = 2000;
const LOGIN_PROBE_TIMEOUT_MS = 10_000;

/** The AdminServers that a command may call, and its identity there. */
export interface AdminAccess {
  /** The URLs below which the commands are. There is at least one. */
  readonly urls: readonly URL[];
  readonly identity: AdminIdentity;
}

/** Resolves `ADMIN_FLAGS`: the AdminServers of `--admin`, or else those that the servers report. @throws CliError */
export async function adminAccessOf(flags: AdminFlags, variables: Variables): Promise<AdminAccess> {
  const client = transportOptionsOf(flags, variables);
  const isPlain = flags.admin?.split(",").every((entry) => entry.trim().startsWith("http://"));
  if (!isPlain) await requireUsableTls(client);
  const pem = await pemIdentity(client.tls);
  const auth = credentialsOf(flags, variables).at(-1);
  const urls = await urlsOf(flags, variables, client);
  if (auth !== undefined)
    return { urls, identity: { ...pem, authorization: `Basic ${Buffer.from(auth).toString("base64")}` } };
  // An address may have rights that a key store's certificate lacks, and either may have rights that the SASL user lacks.
  const schemes =
    client.tls?.cert !== undefined ? ["x509"] : pem.cert === undefined ? ["ip"] : ["ip", "x509"];
  const identities: AdminIdentity[] = schemes.map((authorization) => ({ ...pem, authorization }));
  const sasl = saslIdentity(client.sasl);
  if (sasl.saslAuthorization !== undefined) identities.push({ ...identities[0]!, ...sasl });
  for (const identity of identities.slice(0, -1))
    if (await isAdministrator(urls, identity)) return { urls, identity };
  return { urls, identity: identities.at(-1)! };
}

/** Asks for a part of a backup that does not exist. A server checks the caller first, and then does nothing. */
async function isAdministrator(urls: readonly URL[], identity: AdminIdentity): Promise<boolean> {
  const probes = urls.map(async (url) => {
    const options = { identity, timeoutMs: LOGIN_PROBE_TIMEOUT_MS };
    const { status } = await fetchCommand(commandUrl(url, "backup?part=none"), options);
    if (status === 503) throw new Error("it is not serving");
    return status !== 401 && status !== 403;
  });
  // Without a response, the command itself reports what is wrong.
  return Promise.any(probes).catch(() => true);
}

/** The AdminServer of a member on this machine that the connect string leaves out, as in the chart's fourth pod. */
async function ownMemberUrl(
  named: readonly ServerAddress[],
  client: ConnectOptions,
  variables: Variables,
): Promise<string | undefined> {
  const ensemble = new EnsembleMembers(
    named.map((server) => ({ ...server, adminUrl: undefined })),
    { client, variables },
  );
  await ensemble.all();
  for (const other of ensemble.found?.others ?? [])
    if (await isOwnHost(other.host)) return (await discoverAdmin(other, client)).url;
  return undefined;
}

/**
 * The AdminServer on this machine's default port, if the command line names no server and one responds there. With it,
 * `backup` and `restore` need no flag on a server's own host, whatever its client port is. A server on the default client
 * port takes precedence, because all other commands use that one.
 */
export async function localAdmin(
  flags: AdminFlags,
  variables: Variables,
  defaults = { adminPort: DEFAULT_PORT, server: serverOf({}, {}) },
): Promise<string | undefined> {
  if ((flags.admin ?? flags.server) !== undefined || variables.MENAGERIE_SERVER) return undefined;
  const tls = tlsFilesOf(flags, variables);
  const url = `${tls === undefined ? "http" : "https"}://127.0.0.1:${defaults.adminPort}/commands`;
  const identity = await pemIdentity(tls);
  const response = await fetchCommand(new URL(`${url}/ruok`), {
    timeoutMs: PROBE_TIMEOUT_MS,
    identity,
  }).catch(() => undefined);
  if (!/"command"\s*:\s*"ruok"/.test(response?.text ?? "")) return undefined;
  const [server] = addressesOf(defaults.server);
  const usual = await discoverAdmin(server!, transportOptionsOf(flags, variables));
  return "isUnreachable" in usual ? url : usual.url;
}

async function urlsOf(flags: AdminFlags, variables: Variables, client: ConnectOptions): Promise<URL[]> {
  const servers = () => addressesOf(serverOf(flags, variables));
  if (flags.admin !== undefined) {
    const scheme = client.tls === undefined ? "http" : "https";
    return flags.admin
      .split(",")
      .map((entry) => entry.trim())
      .flatMap((entry) =>
        /^[1-9]\d{0,3}$|^[1-5]\d{4}$|^6[0-5]\d{3}$/.test(entry) && Number(entry) < 65_536
          ? servers().map(({ host }) => formatAddress({ host, port: Number(entry) }))
          : entry,
      )
      .map((address) => commandsUrl(address, scheme));
  }
  const found = await Promise.all(servers().map((server) => discoverAdmin(server, client)));
  const urls = found.flatMap(({ url }) => (url === undefined ? [] : new URL(url)));
  if (urls.length > 0) return urls;
  const mayUseOwn = flags.server === undefined && found.some(({ isOnOtherLoopback }) => isOnOtherLoopback);
  const own = mayUseOwn ? await ownMemberUrl(servers(), client, variables) : undefined;
  if (own !== undefined) return [new URL(own)];
  throw new CliError(
    found.map((each) => ("problem" in each ? each.problem : "")).join("\n"),
    1,
    "UNREACHABLE",
  );
}

function commandsUrl(address: string, scheme: string): URL {
  const withPort = /:\d+(\/|$)/.test(address) ? address : `${address}:${DEFAULT_PORT}`;
  const text = address.includes("://") ? address : `${scheme}://${withPort}`;
  if (/^\d*$/.test(address) || !/^https?:[^@]*$/.test(text) || !URL.canParse(text))
    throw new CliError("--admin takes addresses such as zk1:8080 or https://zk1:8443, with commas between");
  const url = new URL(text);
  return url.pathname === "/" ? new URL("/commands", url) : url;
}

/** The URL of one command. `commands` is one of {@link AdminAccess.urls}. */
export function commandUrl(commands: URL, name: string): URL {
  return new URL(`${commands.href.replace(/\/+$/, "")}/${name}`);
}
