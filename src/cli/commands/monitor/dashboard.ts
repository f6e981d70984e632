import { inspect } from "node:util";
import { isLoopback } from "../../../base/hosts.ts";
import { type ConnectOptions, formatAddress } from "../../../client/index.ts";
import { type RunningDashboard, startDashboard } from "../../../dashboard/standalone.ts";
import { EnsembleMembers } from "../../../monitor/ensemble-members.ts";
import { requireUsableTls, transportOptionsOf } from "../../frame/connection.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { AdminFlags } from "../../frame/flags.ts";
import { refuseInheritedAdministrator } from "../../frame/lent-credentials.ts";
import { adminListOf, portOf, remoteServers, serversOf } from "../../frame/members.ts";
import type { Variables } from "../../installation/script-environment.ts";
import { serverStopSignals } from "../../process/end-on-signal.ts";

/** The flags of `menagerie dashboard`. */
export interface DashboardFlags extends AdminFlags {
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
export async function dashboard({
  args,
  flags,
  variables,
  output,
}: Invocation<DashboardFlags>): Promise<number> {
  const servers = serversOf(args[0], flags, variables);
  let running: RunningDashboard;
  try {
    const named = remoteServers(servers, await adminListOf(servers, flags, variables, 8080));
    const client = clientOptions(flags, variables);
    await requireUsableTls(client);
    await refuseInheritedAdministrator({
      servers,
      flags,
      variables,
      lentOptions: clientOptions,
      advice: "Open a server's built-in dashboard, or use a certificate from `menagerie certs client NAME`",
      warn: (text) => output.err(`Waiting, because ${text}\n`),
    });
    const ensemble = new EnsembleMembers(named, {
      client,
      variables,
      admin: flags.admin,
      opensSession: true,
      warn: output.err,
    });
    // The list is needed before the named server can fail.
    await ensemble.all();
    running = await startDashboard({
      servers: named,
      members: () => ensemble.all(),
      address: flags.address,
      port: portOf(flags.port, "--port", 0),
      allowedHosts: flags.allowHost,
      isReadOnly: flags.readOnly === true,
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
    for (const signal of serverStopSignals(process.env)) process.once(signal, resolve);
  });
  const host = ["0.0.0.0", "::"].includes(flags.address) ? "localhost" : flags.address;
  output.out(`The dashboard for ${servers} is at http://${formatAddress({ host, port: running.port })}/\n`);
  if (!isLoopback(flags.address))
    output.err(
      "Other machines can reach it. They read what this machine may read, and passwords are not encrypted.\n",
    );
  await signalled;
  await running.close();
  return 0;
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
