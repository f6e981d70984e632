import type { ConnectOptions } from "../client/index.ts";
import type { Member } from "../monitor/member.ts";
import { memberAt } from "../monitor/remote-member.ts";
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

/**
 * Parses the servers of a connect string. An AdminServer is queried only on request, because the default port may
 * belong to another server on that host.
 * @throws BadInputError
 */
export function accessServers(
  servers: string,
  options: AccessOptions,
  variables: Variables,
): { readonly members: Member[]; readonly client: ConnectOptions } {
  try {
    const client = transportOptionsOf(options, variables);
    const members = remoteServers(withoutChroot(servers), options.admin ?? "none").map((server) =>
      memberAt(server, client),
    );
    return { members, client };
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
  const admin = await adminListOf(servers, options, variables);
  try {
    const client = (search.logsIn ? connectOptionsOf : transportOptionsOf)(options, variables);
    const scheme = client.tls === undefined ? "http" : "https";
    const entries = admin?.replace(/(?<=^|,) *([^,/]+:\d+) *(?=,|$)/g, `${scheme}://$1`);
    const named = remoteServers(withoutChroot(servers), entries ?? "none");
    return {
      ensemble: new EnsembleMembers(named, { ...search, client, variables, admin: options.admin }),
      client,
    };
  } catch (cause) {
    throw new BadInputError(`Cannot query ${servers}: ${(cause as Error).message}`, { cause });
  }
}

/** A connect string that is copied from an application may end with a chroot, which does not matter here. */
function withoutChroot(servers: string): string {
  return servers.replace(/(?<=\d)\/.*/, "");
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
