import type { FindCriteria } from "../../../actions/find.ts";
import { wallMs } from "../../../base/real-time.ts";
import { counted } from "../../../base/text.ts";
import type { Denied, ZnodeKind } from "../../../protocol/children-scan.ts";
import { printableData } from "../../../tools/printable.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { type SessionContext, withSession } from "../../session/with-session.ts";
import { type DeleteFoundFlags, deleteFound, showFound } from "../../views/find.ts";
import { showUsage } from "../../views/usage.ts";
import { jsonLine } from "../../views/view-context.ts";

/** Apache has no pages, so the names of millions of leaked children must fit into one reply. */
const REPLY_BYTES_MAX = 512 * 1024 * 1024;

export interface DuFlags extends SessionFlags {
  readonly levels?: number;
  readonly top?: number;
}

export interface FindFlags extends SessionFlags, DeleteFoundFlags {
  readonly name?: readonly string[];
  readonly data?: readonly string[];
  /** In milliseconds. */
  readonly olderThan?: readonly number[];
  readonly newerThan?: readonly number[];
  readonly largerThan?: readonly number[];
  readonly smallerThan?: readonly number[];
  readonly kind?: readonly ZnodeKind[];
  readonly owner?: readonly string[];
  readonly empty?: boolean;
  readonly leaf?: boolean;
  readonly levels?: readonly number[];
  readonly delete?: boolean;
}

/** `menagerie du`. */
export function du(invocation: Invocation<DuFlags>): Promise<number> {
  return search(invocation, (path, context) => showUsage(path, invocation.flags, context));
}

/** `menagerie find`. */
export async function find(invocation: Invocation<FindFlags>): Promise<number> {
  const { args, flags, output } = invocation;
  const prompt = await invocation.prompt();
  if (!flags.delete && (flags.yes || flags.dryRun || flags.rate))
    throw new CliError("--yes, --dry-run and --rate apply only with --delete.");
  // Standard output has one line for each match, also with --json.
  const note = (text: string, fields?: object): void =>
    output.err(`${flags.json ? jsonLine({ type: "note", text, ...fields }) : printableData(text)}\n`);
  const given = criteriaOf(flags);
  if (flags.delete && Object.values(given).every((value) => value === undefined))
    note(`Warning: no criterion is given, so --delete selects everything below ${args[0]}.`);
  for (const reason of impossibilities(given)) throw new CliError(`Nothing can match, because ${reason}.`);
  const criteria = { ...given, nowMs: wallMs() };
  for (const [relation, ageMs] of [
    ["unchanged", given.olderThanMs],
    ["modified", given.newerThanMs],
  ] as const) {
    if (ageMs === undefined) continue;
    const cutoff = new Date(Math.max(0, criteria.nowMs - ageMs)).toISOString();
    note(`Matching znodes ${relation} since ${cutoff}.`, { cutoff });
  }
  const onUndated = (undated: number): void => {
    const advice = args[0] === "/" ? "A later search" : "A search from /, or a later one,";
    note(
      `Left out: ${counted(undated, "znode")} whose last change of children could not be dated. ${advice} may date them.`,
      { undated },
    );
  };
  return search(invocation, async (path, context) => {
    if (flags.olderThan || flags.newerThan)
      await context.checkClock({ changesData: flags.delete === true && !flags.dryRun });
    return flags.delete
      ? deleteFound(path, criteria, flags, { ...context, onUndated, prompt })
      : showFound(path, criteria, { ...context, onUndated });
  });
}

/** An empty result would look like a finding about the tree. */
function* impossibilities(criteria: FindCriteria): Iterable<string> {
  const {
    names = [],
    olderThanMs = 0,
    newerThanMs = Infinity,
    largerThanBytes = -1,
    smallerThanBytes = Infinity,
  } = criteria;
  if (names.some((name) => name.includes("/")))
    yield "--name applies to the last part of a path, which has no /";
  if (olderThanMs > newerThanMs) yield "--older-than exceeds --newer-than";
  if (largerThanBytes + 1 >= smallerThanBytes) yield "no size satisfies --larger-than and --smaller-than";
}

/** Of a repeated bound, the strictest implies the others. */
function criteriaOf(flags: FindFlags): FindCriteria {
  const { olderThan, newerThan, largerThan, smallerThan, levels } = flags;
  return {
    names: flags.name,
    texts: flags.data,
    olderThanMs: olderThan && Math.max(...olderThan),
    newerThanMs: newerThan && Math.min(...newerThan),
    largerThanBytes: largerThan && Math.max(...largerThan),
    smallerThanBytes: smallerThan && Math.min(...smallerThan),
    kinds: flags.kind,
    owners: flags.owner,
    isEmpty: flags.empty,
    isLeaf: flags.leaf,
    levels: levels && Math.min(...levels),
  };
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
