import { accessSync, constants, realpathSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { Disk } from "../../base/ports.ts";
import type { Database } from "../../core/tree/database.ts";
import { epochOf } from "../../protocol/zxid.ts";
import {
  type DataDirectory,
  inspectDataDirectory,
  openDataDirectory,
} from "../../storage/directory/data-directory.ts";
import { holderOf } from "../../storage/directory/directory-lock.ts";
import { createNodeDisk } from "../../storage/node-disk.ts";
import { createNodeLockSystem } from "../../storage/node-lock-system.ts";
import { listSets, SetAside } from "../../storage/set-aside/set-aside.ts";
import { setName } from "../../storage/set-aside/set-names.ts";
import { StartRejectedError } from "../../storage/start-rejected-error.ts";
import { type Terminal, ToolkitError } from "../toolkits/toolkit.ts";
import { type InspectedMember, inspectMember, loadSet } from "./inspect-member.ts";
import { MemberFiles } from "./member-files.ts";
import { formatReports, type MemberReport } from "./member-report.ts";
import {
  isMember,
  isObserver,
  type KeepOptions,
  planDiscard,
  planKeep,
  planSeed,
  type RecoveryInput,
  type RecoveryPlan,
  servers,
} from "./plan.ts";
import { choicesOf, lossLines, memberLines, missingIds, setChoiceLines } from "./report-text.ts";
import { loadSeed } from "./seed.ts";
import { makeSingleVoter } from "./single-voter.ts";
import { resolveSources, type ServerFlags } from "./sources.ts";

/** The options of `menagerie recover`. */
export interface RecoverCommandOptions extends Partial<KeepOptions> {
  readonly seed?: string;
  readonly discard?: readonly number[];
  readonly acknowledge?: boolean;
  readonly json?: boolean;
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

/**
 * Shows what the members hold, and carries out the choice in `options` if there is one. Resolves with the exit code.
 *
 * @throws ToolkitError, ConfigError, DiskError
 */
export async function runRecover(
  paths: readonly string[],
  options: RecoverCommandOptions,
  flags: ServerFlags,
  terminal: Terminal,
): Promise<number> {
  const isChoice = validate(options);
  const disk = createNodeDisk();
  const { local, remote } = resolveSources(paths, options.dataLogDir, flags);
  if (options.acknowledge && local.length > 0 && remote.length > 0)
    terminal.err(
      `Warning: a report cannot be acknowledged. Run this on ${servers(remote.map(({ id }) => id))} too.\n`,
    );
  if (options.acknowledge) return await acknowledge(disk, local, terminal);
  const changed =
    isChoice && !options.dryRun ? local.filter(({ id }) => options.discard?.includes(id) ?? true) : [];
  const locks: DataDirectory[] = [];
  try {
    // The locks come first, so that the files cannot change between the report and the confirmation.
    for (const member of changed) locks.push(await lock(disk, member));
    const members = [...remote];
    let kept: Database | undefined;
    for (const member of local) {
      await inspectDataDirectory({ disk, ...member.directory });
      const isRunning = !changed.includes(member) && (await isInUse(disk, member));
      const { report, database } = await inspectMember(disk, member, isRunning);
      members.push(report);
      if (member.id !== options.keep) continue;
      const { directory } = member;
      kept = options.from === undefined ? database : await loadSet({ disk, directory }, options.from);
    }
    members.sort((a, b) => a.id - b.id);
    if (isChoice) return await choose(disk, { local, members }, kept, options, terminal);
    terminal.out(options.json ? formatReports(members, choicesOf(members)) : overview(members));
    return 0;
  } catch (error) {
    throw error instanceof StartRejectedError ? new ToolkitError(error.message) : error;
  } finally {
    for (const directory of locks) await directory.release();
  }
}

/** Returns whether the options make a choice. */
function validate({
  keep,
  from,
  acknowledge,
  seed,
  discard,
  without,
  forceNewCluster,
  keepSessions,
  json,
  yes,
  dryRun,
}: RecoverCommandOptions): boolean {
  const choices = [keep, seed, discard].filter((choice) => choice !== undefined).length;
  if (choices > 1) throw new ToolkitError("Use only one of --keep, --seed and --discard.");
  if (acknowledge && (choices > 0 || json || dryRun))
    throw new ToolkitError("--acknowledge cannot be combined with a choice, --json or --dry-run.");
  if (keep === undefined && from !== undefined) throw new ToolkitError("--from needs --keep.");
  if (keep === undefined && keepSessions) throw new ToolkitError("--keep-sessions needs --keep.");
  if (keep === undefined && (without !== undefined || forceNewCluster))
    throw new ToolkitError("--without and --force-new-cluster need --keep.");
  if (choices === 0 && !acknowledge && (yes || dryRun))
    throw new ToolkitError("--yes and --dry-run need --keep, --seed or --discard.");
  if (choices === 1 && json)
    throw new ToolkitError("--json only reports. Leave it out to carry out a choice.");
  return choices === 1;
}

/** Ends the reports about the members' doubtful sets. Their servers may be running, and notice it by themselves. */
async function acknowledge(
  disk: Disk,
  members: readonly InspectedMember[],
  terminal: Terminal,
): Promise<number> {
  if (members.length === 0)
    throw new ToolkitError("--acknowledge needs the zoo.cfg or data directory of a member.");
  for (const { id, directory } of members) {
    const doubtful = (await listSets({ disk, directory })).filter(({ state }) => state === "doubtful");
    if (doubtful.length === 0) terminal.out(`Server ${id} has no doubtful txns to acknowledge.\n`);
    for (const { name } of doubtful) {
      await new SetAside({ disk, directory }, name).acknowledge();
      terminal.out(`Server ${id}: acknowledged ${name}. Its files may now be purged.\n`);
    }
  }
  return 0;
}

async function lock(disk: Disk, { id, directory }: InspectedMember): Promise<DataDirectory> {
  const owner = statSync(directory.dataDir, { throwIfNoEntry: false })?.uid ?? 0;
  if (process.getuid?.() === 0 && owner !== 0)
    throw new ToolkitError(
      `Run this as the owner of ${directory.dataDir}, or its server could not use the new files.`,
    );
  return await openDataDirectory({ disk, ...directory }).catch((error: unknown) => {
    if (!(error instanceof StartRejectedError) || error.reason !== "directory-in-use") throw error;
    throw new ToolkitError(`${(error.cause as Error).message}. Stop server ${id} first.`);
  });
}

async function isInUse(disk: Disk, { directory: { dataDir } }: InspectedMember): Promise<boolean> {
  return (
    (await disk.size(dataDir)) !== undefined &&
    (await holderOf(createNodeLockSystem(), dataDir)) !== undefined
  );
}

function overview(members: readonly MemberReport[]): string {
  const choices = choicesOf(members);
  const missing = missingIds(members);
  const lines = [
    ...members.flatMap((member) => [...memberLines(member), ""]),
    ...choices.flatMap(({ keep, losses }) => lossLines(`Keeping server ${keep}`, losses)),
    ...setChoiceLines(members),
    ...(choices.length === 0 ? ["None of these servers has readable data."] : []),
    ...(missing.length > 0
      ? [`Not compared: ${servers(missing)}. Add the output of --json from there.`]
      : []),
    "",
    "Nothing was changed. Choose with --keep ID or --discard ID; see docs/guides/recovery.md.",
  ];
  return `${lines.join("\n")}\n`;
}

async function choose(
  disk: Disk,
  input: RecoveryInput,
  kept: Database | undefined,
  options: RecoverCommandOptions,
  terminal: Terminal,
): Promise<number> {
  const { keep, seed, discard = [] } = options;
  terminal.out(input.members.map((member) => `${memberLines(member).join("\n")}\n\n`).join(""));
  let plan: RecoveryPlan;
  if (keep !== undefined) plan = planKeep(input, kept, { ...options, keep });
  else if (seed !== undefined) plan = planSeed(input, await loadSeed(disk, seed));
  else plan = planDiscard(input, discard);
  // A configuration is often mounted read-only. That must show before the data changes.
  const config = plan.singleVoter?.config;
  const configFile = config?.joining === undefined ? config?.files.configFile : undefined;
  if (configFile) accessSync(dirname(realpathSync(configFile)), constants.W_OK);
  terminal.out(`${plan.lines.join("\n")}\n\n`);
  if (options.dryRun) {
    terminal.out("This was a dry run. Nothing was changed.\n");
    return 0;
  }
  if (!options.yes) {
    terminal.out("The old files are kept. Type yes to continue: ");
    if ((await terminal.readLine())?.trim().toLowerCase() !== "yes")
      throw new ToolkitError("Not confirmed, so nothing was changed. In a script, add --yes.");
  }
  await carryOut(disk, plan, input, terminal);
  return 0;
}

async function carryOut(
  disk: Disk,
  plan: RecoveryPlan,
  { members }: RecoveryInput,
  terminal: Terminal,
): Promise<void> {
  const set = setName("replaced", Date.now());
  const prefix = `${set}.`;
  const filesOf = ({ directory }: InspectedMember): MemberFiles => new MemberFiles(disk, directory, set);
  for (const member of plan.seed?.members ?? []) {
    const path = await filesOf(member).install(plan.seed!.database, isMember(member));
    terminal.out(`Server ${member.id} starts from ${path}\n`);
  }
  for (const member of plan.discarded) {
    // An observer has promised nothing, and no leader raises its epoch for one that has accepted a higher epoch.
    const hasPromised =
      members.find(({ id }) => id === member.id)!.acceptedEpoch !== null && !isObserver(member);
    await filesOf(member).discard(hasPromised);
    terminal.out(`Server ${member.id} waits for a leader when it is started.\n`);
  }
  if (plan.singleVoter !== undefined) {
    await makeSingleVoter(
      disk,
      plan.singleVoter.config!,
      epochOf(plan.seed!.database.lastProcessedZxid),
      prefix,
    );
    terminal.out(`Server ${plan.singleVoter.id} is now the only member.\n`);
  }
  terminal.out(`Done. The old files are kept as ${prefix}* in their directories.\n`);
}
