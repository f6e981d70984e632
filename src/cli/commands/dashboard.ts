import { inspect } from "node:util";
import { isLoopback } from "../../base/hosts.ts";
import { type ConnectOptions, formatAddress, parseConnectString } from "../../client/index.ts";
import { type RunningDashboard, startDashboard } from "../../dashboard/standalone.ts";
import type { MemberEndpoints } from "../../monitor/remote-member.ts";
import { stopSignals } from "../end-on-signal.ts";
import { transportOptionsOf } from "../frame/connection.ts";
import { EnsembleMembers } from "../frame/ensemble-members.ts";
import type { AdminFlags } from "../frame/flags.ts";
import { adminListOf } from "../frame/members.ts";
import type { Output } from "../output.ts";
import type { Variables } from "../script-environment.ts";

/** The options of `menagerie dashboard`. */
export interface DashboardOptions extends AdminFlags {
  readonly port: string;
  readonly address: string;
  readonly allowHost: readonly string[];
  readonly readOnly?: boolean;
}

const LISTEN_ADVICE: Readonly<Record<string, string>> = {
  EADDRINUSE: "Choose another --port.",
  EACCES: "Choose a --port of at least 1024.",
  EADDRNOTAVAIL: "--address must be an address of this machine.",
  ENOTFOUND: "--address must be an address of this machine.",
};

/** `menagerie dashboard`: serves the dashboard until a signal arrives. Resolves with the exit code. */
export async function dashboard(
  servers: string,
  options: DashboardOptions,
  output: Output,
  variables: Variables = {},
): Promise<number> {
  let running: RunningDashboard;
  try {
    const named = remoteServers(servers, await adminListOf(servers, options, variables, 8080));
    const client = clientOptions(options, variables);
    const ensemble = new EnsembleMembers(named, {
      client,
      variables,
      admin: options.admin,
      opensSession: true,
    });
    // The list is needed before the named server can fail.
    await ensemble.all();
    running = await startDashboard({
      servers: named,
      members: () => ensemble.all(),
      address: options.address,
      port: portOf(options.port, "--port", 0),
      allowedHosts: options.allowHost,
      isReadOnly: options.readOnly === true,
      client,
      log: { error: (fields, message) => output.err(`${message}: ${inspect(fields)}\n`) },
    });
  } catch (error) {
    const { message, code = "" } = error as NodeJS.ErrnoException;
    output.err(
      `Cannot start the dashboard: ${message}${code in LISTEN_ADVICE ? `. ${LISTEN_ADVICE[code]}` : ""}\n`,
    );
    return 2;
  }
  const signalled = new Promise((resolve) => {
    for (const signal of stopSignals(process.env)) process.once(signal, resolve);
  });
  const host = ["0.0.0.0", "::"].includes(options.address) ? "localhost" : options.address;
  output.out(`The dashboard for ${servers} is at http://${formatAddress({ host, port: running.port })}/\n`);
  if (!isLoopback(options.address))
    output.err(
      "Other machines can reach it. They read what this machine may read, and passwords are not encrypted.\n",
    );
  await signalled;
  await running.close();
  return 0;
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
    throw new Error(`--admin takes ports, URLs such as http://zk1:8080/commands, or none, not "${entry}"`);
  const { origin, pathname } = new URL(entry);
  return origin + (pathname.replace(/\/+$/, "") || "/commands");
}

function portOf(text: string, option: string, lowest: number): number {
  if (/^\d+$/.test(text) && Number(text) >= lowest && Number(text) <= 65535) return Number(text);
  throw new Error(`${option} must be a port from ${lowest} to 65535, not "${text}"`);
}

/** A SASL login in the file is left out: it would give its rights to every anonymous visitor. */
function clientOptions(flags: AdminFlags, variables: Variables): ConnectOptions {
  const { tls, requestBytesMax } = transportOptionsOf(flags, {
    ...variables,
    CLIENT_JVMFLAGS: "",
    JVMFLAGS: "",
  });
  return { tls, requestBytesMax };
}
