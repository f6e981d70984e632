import type { ConnectOptions } from "../client/index.ts";
import type { Member } from "../monitor/member.ts";
import { memberAt } from "../monitor/remote-member.ts";
import { BadInputError } from "../tools/doctor/check.ts";
import { printable } from "../tools/printable.ts";
import { remoteServers } from "./commands/dashboard.ts";
import { fileProblem } from "./file-problems.ts";
import { transportOptionsOf } from "./frame/connection.ts";
import type { AdminFlags } from "./frame/flags.ts";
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
    // A connect string that is copied from an application may end with a chroot, which does not matter here.
    const members = remoteServers(servers.replace(/(?<=\d)\/.*/, ""), options.admin ?? "none").map((server) =>
      memberAt(server, client),
    );
    return { members, client };
  } catch (cause) {
    throw new BadInputError(`Cannot query ${servers}: ${(cause as Error).message}`, { cause });
  }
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
