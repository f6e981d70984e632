import type { ConnectOptions } from "../client/index.ts";
import type { MemberEndpoints } from "../monitor/remote-member.ts";
import { BadInputError } from "../tools/doctor/check.ts";
import { printable } from "../tools/printable.ts";
import { remoteServers } from "./commands/dashboard.ts";
import { fileProblem } from "./file-problems.ts";
import { connectOptionsOf, transportOptionsOf } from "./frame/connection.ts";
import { EnsembleMembers, type MemberSearch } from "./frame/ensemble-members.ts";
import type { AdminFlags } from "./frame/flags.ts";
import { adminListOf } from "./frame/members.ts";
import type { Output } from "./output.ts";
import type { Variables } from "./script-environment.ts";

/** The options with which `doctor`, `migrate` and `top` reach running servers. */
export type AccessOptions = AdminFlags;

/** The servers of a connect string, each with its AdminServer if that is named or reported. @throws BadInputError */
export async function namedServers(
  servers: string,
  options: AccessOptions,
  variables: Variables,
  logsIn = false,
): Promise<{ readonly named: MemberEndpoints[]; readonly client: ConnectOptions }> {
  const admin = await adminListOf(servers, options, variables);
  try {
    const client = (logsIn ? connectOptionsOf : transportOptionsOf)(options, variables);
    const scheme = client.tls === undefined ? "http" : "https";
    const entries = admin?.replace(/(?<=^|,) *([^,/]+:\d+) *(?=,|$)/g, `${scheme}://$1`);
    // A connect string that is copied from an application may end with a chroot, which does not matter here.
    return { named: remoteServers(servers.replace(/(?<=\d)\/.*/, ""), entries ?? "none"), client };
  } catch (cause) {
    throw new BadInputError(`Cannot query ${servers}: ${(cause as Error).message}`, { cause });
  }
}

/** The named servers and the other members of their ensemble. @throws BadInputError */
export async function accessEnsemble(
  servers: string,
  options: AccessOptions,
  variables: Variables,
  search: Pick<MemberSearch, "opensSession"> & { readonly logsIn?: boolean } = {},
): Promise<{ readonly ensemble: EnsembleMembers; readonly client: ConnectOptions }> {
  const { named, client } = await namedServers(servers, options, variables, search.logsIn);
  return {
    ensemble: new EnsembleMembers(named, { ...search, client, variables, admin: options.admin }),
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
