import { quorumSystemOf } from "../../core/quorum/quorum-system.ts";
import type { Database } from "../../core/tree/database.ts";
import { epochOf, type Zxid, zxidText } from "../../protocol/zxid.ts";
import { ToolkitError } from "../toolkits/toolkit.ts";
import type { InspectedMember } from "./inspect-member.ts";
import { isLoss, lossOf } from "./losses.ts";
import { type MemberReport, withHistory } from "./member-report.ts";
import { lossLines, missingIds } from "./report-text.ts";
import { isCoveredBy, makeSeed } from "./seed.ts";
import { membersFileOf, ownVoterLine } from "./single-voter.ts";

/** The members that a choice concerns. */
export interface RecoveryInput {
  readonly local: readonly InspectedMember[];
  /** The reports of all members, including the local ones. */
  readonly members: readonly MemberReport[];
}

/** A validated choice. */
export interface RecoveryPlan {
  /** What the operator confirms. */
  readonly lines: readonly string[];
  /** The tree, and the members that get it. The kept one is first. */
  readonly seed?: { readonly database: Database; readonly members: readonly InspectedMember[] };
  readonly discarded: readonly InspectedMember[];
  /** The member that becomes the only voter. */
  readonly singleVoter?: InspectedMember | undefined;
}

/** The options that go with `--keep`. */
export interface KeepOptions {
  readonly keep: number;
  /** The name of a set of that member's set-aside files, which is kept instead of its present data. */
  readonly from?: string | undefined;
  readonly without?: readonly number[] | undefined;
  readonly forceNewCluster?: boolean | undefined;
  readonly keepSessions?: boolean | undefined;
  readonly dataLogDir?: string | undefined;
}

/** Plans to continue with one member's tree. `database` is that tree, and becomes the seed. @throws ToolkitError */
export function planKeep(
  input: RecoveryInput,
  database: Database | undefined,
  options: KeepOptions,
): RecoveryPlan {
  const { local, members } = input;
  const { keep, from, without = [], forceNewCluster = false } = options;
  const kept = localMember(input, keep, "--keep");
  const report = from === undefined ? reportOf(input, kept) : historyOf(reportOf(input, kept), from);
  if (database === undefined)
    throw new ToolkitError(
      `Server ${keep} has no readable data to keep${from === undefined ? "" : ` in ${from}`}.`,
    );
  requireStopped(members);
  const missing = missingIds(members);
  const unexplained = missing.filter((id) => !without.includes(id));
  if (unexplained.length > 0 && !forceNewCluster) {
    throw new ToolkitError(
      `Nothing is known about ${servers(unexplained)}, which may hold newer data. Add the output of ` +
        `menagerie recover --json from there. If the files are lost, add --without ${missing.join()}.`,
    );
  }
  if (forceNewCluster && (kept.config === undefined || ownVoterLine(kept.config) === undefined))
    throw new ToolkitError(`--force-new-cluster needs the zoo.cfg of server ${keep}, with its server line.`);
  const lastZxid = database.lastProcessedZxid;
  const losses = [...new Set([...members, report])].map((holder) => lossOf(report, holder));
  const committed = Math.max(...members.map(({ committedZxid }) => committedZxid)) as Zxid;
  const isLossless =
    !losses.some((loss) => isLoss(loss) || loss.isUncertain) &&
    committed <= lastZxid &&
    showsAllWrites(report, members);
  const sessionCount = database.sessions.size;
  // A lost txn may have released a lock, or taken one. Only the end of its session tells a client.
  makeSeed(database, [...members, report], !isLossless && !options.keepSessions);
  const endedCount = sessionCount - database.sessions.size;
  const isRepeated = database.lastProcessedZxid === lastZxid;
  if (
    kept.config === undefined &&
    options.dataLogDir === undefined &&
    report.txns.length === 0 &&
    !isRepeated
  ) {
    throw new ToolkitError(
      `Server ${keep} has no txns in ${kept.directory.logDir}. Name its zoo.cfg, or confirm with --data-log-dir ` +
        "where its logs are.",
    );
  }
  const others = local.filter((member) => member !== kept);
  const elsewhere = [...members.map(({ id }) => id), ...missing].filter(
    (id) => !local.some((member) => member.id === id),
  );
  const lines = [
    ...lossLines(
      from === undefined ? `Keeping server ${keep}` : `Returning to ${from} of server ${keep}`,
      losses,
    ),
    ...(committed > lastZxid
      ? [
          `  Its data ends at ${zxidText(lastZxid)}, but txns up to ${zxidText(committed)} were committed. They are LOST.`,
        ]
      : []),
    ...(report.damage.length > 0 ? ["  Whatever its damage hides is lost too, and cannot be counted."] : []),
    ...(missing.length > 0 ? [`  Whatever only ${servers(missing)} held is lost too.`] : []),
    ...(kept.config === undefined
      ? ["  Without a zoo.cfg, it is unknown whether there are further members."]
      : []),
    "",
    `Server ${keep} continues with ${database.tree.nodeCount} znodes at ${zxidText(database.lastProcessedZxid)}.`,
    ...(endedCount > 0
      ? [`Writes may be lost, so the sessions (${endedCount}) end, and their ephemeral znodes are deleted.`]
      : []),
    ...(isRepeated && sessionCount > 0 && !options.keepSessions
      ? [
          `That is the snapshot of an earlier run, with its sessions (${sessionCount}). To end them, add --from with the replaced set of that run.`,
        ]
      : []),
    ...others.map(
      ({ id }) => `Server ${id} ${forceNewCluster ? "is discarded" : "gets a copy of that data"}.`,
    ),
  ];
  const notMissing = without.filter((id) => !missing.includes(id));
  if (notMissing.length > 0)
    lines.push(
      `Warning: --without has no effect on ${servers(notMissing)}. It only confirms that the files of a known member are lost, and removes no member.`,
    );
  if (forceNewCluster) {
    lines.push(
      `${membersFileOf(kept.config!)} is rewritten with server ${keep} as the only member.`,
      "The other members must never start with their old files: they could form a second ensemble.",
    );
    return { lines, seed: { database, members: [kept] }, discarded: others, singleVoter: kept };
  }
  if (elsewhere.length > 0)
    lines.push(`Afterwards, run --seed on ${servers(elsewhere)} before you start any server.`);
  return { lines, seed: { database, members: [kept, ...others] }, discarded: [] };
}

/**
 * Whether the reports contain every acknowledged write. That needs the intact files of all members, or of a standalone
 * server that is about to get its first peers. The files of a single server alone may be an outdated copy.
 */
function showsAllWrites(kept: MemberReport, members: readonly MemberReport[]): boolean {
  const isIntact = ({ tree, damage, notes }: MemberReport): boolean =>
    tree !== null && damage.length === 0 && notes.length === 0;
  if (!isIntact(kept) || (kept.serverIds?.length ?? 0) < 2) return false;
  if (members.every(({ highestEpoch }) => highestEpoch === 0)) return true;
  return missingIds(members).length === 0 && members.every(isIntact);
}

/** Plans to give the local members the tree that was kept on another machine. @throws ToolkitError */
export function planSeed(input: RecoveryInput, database: Database): RecoveryPlan {
  const { local } = input;
  if (local.length === 0) throw new ToolkitError("--seed needs the zoo.cfg or data directory of a member.");
  const reports = local.map((member) => reportOf(input, member));
  requireStopped(reports);
  const zxid = database.lastProcessedZxid;
  const ahead = reports.find((report) => !isCoveredBy(database, report));
  if (ahead !== undefined) {
    throw new ToolkitError(
      `Server ${ahead.id} has been in epoch ${ahead.highestEpoch}, so it may hold newer data than this recovery snapshot of ` +
        `epoch ${epochOf(zxid)}. Stop all members, and choose again with their current reports.`,
    );
  }
  const lines = local.map(
    ({ id }) =>
      `The data of server ${id} is replaced by ${database.tree.nodeCount} znodes at ${zxidText(zxid)}.`,
  );
  return { lines, seed: { database, members: local }, discarded: [] };
}

/** Plans to empty members, which then get the leader's data. @throws ToolkitError */
export function planDiscard(input: RecoveryInput, ids: readonly number[]): RecoveryPlan {
  const discarded = [...new Set(ids)].map((id) => localMember(input, id, "--discard"));
  requireStopped(discarded.map((member) => reportOf(input, member)));
  const remaining = input.members.filter(({ id }) => !ids.includes(id));
  const lines = discarded.flatMap((member) => {
    if (!hasOtherVoters(member)) {
      throw new ToolkitError(
        `Server ${member.id} has no other voter to get data from. Use --keep ${member.id}, or restore a backup.`,
      );
    }
    const report = reportOf(input, member);
    const outcome = `Server ${member.id} is emptied, and does not vote until it has the data of a leader.`;
    if (report.tree === null && report.txns.length === 0) return [outcome];
    if (remaining.length === 0)
      return [outcome, "  No other member was compared. Txns that only this one holds are lost."];
    const comparisons = remaining.map((other) => ({ other, loss: lossOf(other, report) }));
    const shown = comparisons.filter(({ loss }) => isLoss(loss) || loss.isUncertain);
    if (shown.length === 0) return [outcome, "  Each of the other members has all of its txns."];
    return [
      outcome,
      ...shown.flatMap(({ other, loss }) => lossLines(`Following server ${other.id}`, [loss])),
    ];
  });
  return { lines: [...lines, "The other members must form a quorum by themselves."], discarded };
}

/** Whether a server needs epoch files. Without a configuration, its `myid` shows that. */
export function isMember({ id, config }: InspectedMember): boolean {
  return config?.ensemble.isDistributed ?? id !== 0;
}

function hasOtherVoters(member: InspectedMember): boolean {
  const membership = member.config?.ensemble.membership ?? null;
  if (membership === null) return isMember(member);
  return [...quorumSystemOf(membership).voters].some((id) => id !== member.id);
}

function localMember({ local, members }: RecoveryInput, id: number, flag: string): InspectedMember {
  const member = local.find((each) => each.id === id);
  if (member !== undefined) return member;
  throw new ToolkitError(
    members.some((each) => each.id === id)
      ? `There is only a report of server ${id}. Run ${flag} on its machine, with its zoo.cfg.`
      : `${flag} ${id}: there is no such server, only ${servers(members.map((each) => each.id))}.`,
  );
}

function historyOf(report: MemberReport, name: string): MemberReport {
  const sets = report.setAside ?? [];
  const set = sets.find((each) => each.name === name);
  if (set !== undefined) return withHistory(report, set);
  const others = sets.length === 0 ? "" : `, only ${sets.map((each) => each.name).join(", ")}`;
  throw new ToolkitError(`--from ${name}: server ${report.id} has set aside no such files${others}.`);
}

function reportOf({ members }: RecoveryInput, { id }: InspectedMember): MemberReport {
  return members.find((member) => member.id === id)!;
}

function requireStopped(members: readonly MemberReport[]): void {
  const running = members.find(({ isRunning }) => isRunning);
  if (running === undefined) return;
  throw new ToolkitError(
    `Server ${running.id} was running when it was inspected, so it may have newer data by now. Stop it. If it is ` +
      "on another machine, create its report again.",
  );
}

/** Names servers in a sentence. */
export function servers(ids: readonly number[]): string {
  return `${ids.length === 1 ? "server" : "servers"} ${ids.join(", ")}`;
}

/** Whether the member's configuration is known and makes it an observer. */
export function isObserver({ id, config }: InspectedMember): boolean {
  const servers = config?.ensemble.membership?.servers ?? [];
  return servers.some((server) => server.id === id && server.peerType === "observer");
}
