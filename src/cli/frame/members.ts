import { withoutUserInfo } from "../../base/shown-path.ts";
import { formatAddress, parseConnectString, type ServerAddress } from "../../client/connect-string.ts";
import { MisuseError } from "../../client/errors.ts";
import type { ConnectOptions } from "../../client/index.ts";
import { discoverAdmin } from "../../monitor/admin-discovery.ts";
import { EnsembleMembers, type MemberSearch } from "../../monitor/ensemble-members.ts";
import { BadInputError } from "../../monitor/health/check.ts";
import type { MemberEndpoints } from "../../monitor/remote-member.ts";
import { printable } from "../../tools/printable.ts";
import { fileProblem } from "../installation/file-problems.ts";
import type { Variables } from "../installation/script-environment.ts";
import type { Output } from "../print/output.ts";
import { CliError } from "./cli-error.ts";
import { connectOptionsOf, requireUsableTls, serverOf, transportOptionsOf } from "./connection.ts";
import type { AdminFlags } from "./flags.ts";

/** The servers of a connect string, without its chroot. @throws CliError */
export function addressesOf(connectString: string): readonly ServerAddress[] {
  try {
    return parseConnectString(connectString).servers;
  } catch (error) {
    throw error instanceof MisuseError ? new CliError(error.message) : error;
  }
}

/** The connect string of a command that takes it as an argument or as `--server`. @throws CliError */
export function serversOf(argument: string | undefined, flags: AdminFlags, variables: Variables): string {
  if (argument !== undefined && flags.server !== undefined)
    throw new CliError("Name the servers once: as an argument or with --server.", 3);
  return argument ?? serverOf(flags, variables);
}

/**
 * The value of `--admin` for a command that polls every member. Without that flag it has one entry for each server:
 * the URL that the server reports, or `none`.
 *
 * @param assumedPort is used for a server that reports nothing, unless it shares its host with another
 */
export async function adminListOf(
  connectString: string,
  flags: AdminFlags,
  variables: Variables,
  assumedPort?: number,
): Promise<string | undefined> {
  if (flags.admin !== undefined) return flags.admin;
  try {
    const servers = addressesOf(connectString);
    const client = transportOptionsOf(flags, variables);
    await requireUsableTls(client);
    const entries = servers.map(async (server) => {
      const found = await discoverAdmin(server, client);
      if (found.url !== undefined) return found.url;
      const isAlone = servers.filter(({ host }) => host === server.host).length === 1;
      return assumedPort !== undefined && isAlone && !found.hasReported ? String(assumedPort) : "none";
    });
    return (await Promise.all(entries)).join(",");
  } catch (error) {
    // The command hits the same invalid input, and reports it with its own exit code.
    if (error instanceof CliError) return undefined;
    throw error;
  }
}

/** Pairs each server of a connect string with its AdminServer, as `--admin` describes them. */
export function remoteServers(connectString: string, admin: string | undefined): MemberEndpoints[] {
  const { servers, chroot } = parseConnectString(connectString);
  if (chroot !== "")
    throw new Error(`it shows the whole tree, so leave ${chroot} out of the list of servers`);
  const entries = (admin ?? "8080").split(",").map((entry) => entry.trim());
  const isForAll = entries.length === 1 && /^(\d+|none)$/.test(entries[0]!);
  if (!isForAll && entries.length !== servers.length)
    throw new Error(
      `--admin needs one port for all servers, or one entry for each of the ${servers.length} servers`,
    );
  return servers.map(({ host, port }, index) => {
    // One port cannot belong to several servers of one host.
    const isAmbiguous = isForAll && servers.filter((other) => other.host === host).length > 1;
    if (isAmbiguous && admin !== undefined && admin !== "none")
      throw new Error(`several servers run on ${host}, so --admin needs one entry for each server`);
    return {
      host,
      port,
      adminUrl: isAmbiguous ? undefined : adminUrlOf(host, entries[isForAll ? 0 : index]!),
    };
  });
}

function adminUrlOf(host: string, entry: string): string | undefined {
  if (entry === "none") return undefined;
  if (/^\d+$/.test(entry))
    return `http://${formatAddress({ host, port: portOf(entry, "--admin", 1) })}/commands`;
  if (!/^https?:\/\//.test(entry) || !URL.canParse(entry))
    throw new Error(
      `--admin takes ports, URLs such as http://zk1:8080/commands, or none, not "${withoutUserInfo(entry)}"`,
    );
  const { origin, pathname } = new URL(entry);
  return origin + (pathname.replace(/\/+$/, "") || "/commands");
}

/** @throws Error that names the option */
export function portOf(text: string, option: string, lowest: number): number {
  if (/^\d+$/.test(text) && Number(text) >= lowest && Number(text) <= 65535) return Number(text);
  throw new Error(`${option} must be a port from ${lowest} to 65535, not "${text}"`);
}

/** The servers of a connect string, each with its AdminServer if that is named or reported. @throws BadInputError */
export async function namedServers(
  servers: string,
  options: AdminFlags,
  variables: Variables,
  logsIn = false,
): Promise<{ readonly named: MemberEndpoints[]; readonly client: ConnectOptions }> {
  const admin = await adminListOf(servers, options, variables);
  try {
    const client = (logsIn ? connectOptionsOf : transportOptionsOf)(options, variables);
    await requireUsableTls(client);
    const scheme = client.tls === undefined ? "http" : "https";
    const entries = admin?.replace(/(?<=^|,) *([^,/]+:\d+) *(?=,|$)/g, `${scheme}://$1`);
    // A connect string that is copied from an application may end with a chroot, which does not matter here.
    return { named: remoteServers(servers.replace(/(?<=\d)\/.*/, ""), entries ?? "none"), client };
  } catch (cause) {
    throw new BadInputError(`Cannot query ${withoutUserInfo(servers)}: ${(cause as Error).message}`, {
      cause,
    });
  }
}

/** The named servers and the other members of their ensemble. @throws BadInputError */
export async function accessEnsemble(
  servers: string,
  options: AdminFlags,
  variables: Variables,
  search: Pick<MemberSearch, "opensSession" | "warn" | "login"> & { readonly logsIn?: boolean } = {},
): Promise<{ readonly ensemble: EnsembleMembers; readonly client: ConnectOptions }> {
  const { named, client } = await namedServers(servers, options, variables, search.logsIn);
  // A shell that loaded admin.env earlier still names removed members, which must disappear from every report.
  const warn = servers === variables.MENAGERIE_SERVER ? undefined : search.warn;
  return {
    ensemble: new EnsembleMembers(named, { ...search, warn, client, variables, admin: options.admin }),
    client,
  };
}

/** Runs one of these tools. Input that it cannot use is reported in one line, with exit code 3. */
export async function reportBadInput(output: Output, tool: () => Promise<number>): Promise<number> {
  try {
    return await tool();
  } catch (error) {
    const problem = error instanceof BadInputError ? error.message : fileProblem(error);
    if (problem === undefined) throw error;
    output.err(`${printable(problem)}\n`);
    return 3;
  }
}
