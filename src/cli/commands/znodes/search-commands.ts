import type { FindCriteria } from "../../../actions/find.ts";
import { counted } from "../../../base/text.ts";
import type { Denied, ZnodeKind } from "../../../protocol/children-scan.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { type SessionContext, withSession } from "../../session/with-session.ts";
import { type DeleteFoundFlags, deleteFound, showFound } from "../../views/find.ts";
import { showUsage } from "../../views/usage.ts";

/** Apache has no pages, so the names of millions of leaked children must fit into one reply. */
const REPLY_BYTES_MAX = 512 * 1024 * 1024;

export interface DuFlags extends SessionFlags {
  readonly levels?: number;
  readonly top?: number;
}

export interface FindFlags extends SessionFlags, DeleteFoundFlags {
  readonly name?: string;
  readonly olderThan?: number;
  readonly newerThan?: number;
  readonly largerThan?: number;
  readonly smallerThan?: number;
  readonly kind?: readonly ZnodeKind[];
  readonly owner?: string;
  readonly empty?: boolean;
  readonly leaf?: boolean;
  readonly levels?: number;
  readonly delete?: boolean;
}

/** `menagerie du`. */
export function du(invocation: Invocation<DuFlags>): Promise<number> {
  return search(invocation, (path, context) => showUsage(path, invocation.flags, context));
}

/** `menagerie find`. */
export async function find(invocation: Invocation<FindFlags>): Promise<number> {
  const { flags } = invocation;
  const prompt = await invocation.prompt();
  if (!flags.delete && (flags.yes || flags.dryRun || flags.rate))
    throw new CliError("--yes, --dry-run and --rate apply only with --delete.");
  const criteria: FindCriteria = {
    name: flags.name,
    olderThanMs: flags.olderThan,
    newerThanMs: flags.newerThan,
    largerThanBytes: flags.largerThan,
    smallerThanBytes: flags.smallerThan,
    kinds: flags.kind,
    owner: flags.owner,
    isEmpty: flags.empty,
    isLeaf: flags.leaf,
    levels: flags.levels,
  };
  return search(invocation, (path, context) =>
    flags.delete
      ? deleteFound(path, criteria, flags, { ...context, prompt })
      : showFound(path, criteria, context),
  );
}

/** Like du(1) and find(1), the commands fail after their output if they could not read everything. */
async function search(
  invocation: Invocation<SessionFlags>,
  view: (path: string, context: SessionContext) => Promise<Denied>,
): Promise<number> {
  let exitCode: number = CliExit.ok;
  const work = async (context: SessionContext): Promise<void> => {
    const { count, paths } = await view(checkPath(invocation.args[0] ?? "/"), context);
    if (count === 0) return;
    for (const path of paths) context.err(`${path}: not readable`);
    context.err(`Left out, with all descendants: ${counted(count, "znode")} that an ACL or a rule hides.`);
    exitCode = CliExit.failed;
  };
  await withSession(invocation, work, { replyBytesMax: REPLY_BYTES_MAX });
  return exitCode;
}
