import { existsSync } from "node:fs";
import { formatAddress } from "../../client/connect-string.ts";
import type { Variables } from "../script-environment.ts";
import { addressesOf, discoverAdmin } from "./admin-discovery.ts";
import { CliError } from "./cli-error.ts";
import { serverOf, transportOptionsOf } from "./connection.ts";
import type { AdminFlags } from "./flags.ts";

/** The connect string of a command that takes it as an argument or as `--server`. @throws CliError */
export function serversOf(argument: string | undefined, flags: AdminFlags, variables: Variables): string {
  if (argument !== undefined && flags.server !== undefined)
    throw new CliError("Name the servers once: as an argument or with --server.", 3);
  return argument ?? serverOf(flags, variables);
}

/** What `doctor` examines. A host without a port counts only in `--server`, so that a mistyped file is not looked up. */
export function doctorTarget(
  argument: string | undefined,
  flags: AdminFlags & { readonly dataDir?: string },
  variables: Variables,
): { readonly target: string; readonly isServers: boolean } {
  if ([argument, flags.dataDir, flags.server].filter((each) => each !== undefined).length > 1)
    throw new CliError("Name one target: an argument, --server or --data-dir.", 3);
  const provided = argument ?? flags.dataDir;
  if (provided !== undefined && (provided !== "localhost" || existsSync(provided)))
    return { target: provided, isServers: /^[^/\\]+:\d+(\/.*)?$/.test(provided) && !existsSync(provided) };
  try {
    const servers = addressesOf(provided ?? serverOf(flags, variables));
    return { target: servers.map(formatAddress).join(","), isServers: true };
  } catch (error) {
    throw error instanceof CliError ? new CliError(error.message, 3) : error;
  }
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
    const [servers, client] = [addressesOf(connectString), transportOptionsOf(flags, variables)];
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
