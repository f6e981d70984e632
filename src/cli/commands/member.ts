import { resolve } from "node:path";
import { performance, sleep } from "../../base/real-time.ts";
import { connect } from "../../client/connect.ts";
import { KeeperError } from "../../client/errors.ts";
import type { ConnectOptions } from "../../client/options.ts";
import {
  failuresTolerated,
  isInSync,
  type MemberRequest,
  type MemberStates,
  probeOf,
  voterIds,
} from "../../core/members/member-change.ts";
import { isServingMember } from "../../core/members/member-status.ts";
import { type Members, MembershipError, memberOf, type ServerSpec } from "../../core/quorum/membership.ts";
import { formatServerLine, parseServerLine } from "../../core/quorum/server-line.ts";
import { NAME_REACHABLE } from "../../monitor/health/gaps.ts";
import { MemberLocator } from "../../monitor/member-locator.ts";
import { zxidText, zxidToHex } from "../../protocol/zxid.ts";
import { isWildcardHost } from "../../server/ensemble/wildcard-hosts.ts";
import { MemberEditor } from "../../server/joining/member-editor.ts";
import { type PlannedServer, withMembers } from "../../tools/apply/directory/ensemble-plan.ts";
import { recordPlan } from "../../tools/apply/directory/host-folders.ts";
import { savedPlan } from "../../tools/apply/directory/saved-plan.ts";
import { formatTable } from "../../tools/table.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { connectOptionsOf, requireUsableTls, serverOf } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import type { SessionFlags } from "../frame/flags.ts";
import { addressesOf } from "../frame/members.ts";
import { printResult } from "../print/output.ts";

/** The flags of `menagerie member`. */
export interface MemberFlags extends SessionFlags {
  readonly dryRun?: boolean;
  readonly force?: boolean;
  readonly above?: number;
  /** In seconds. */
  readonly wait?: number;
}

type MemberInvocation = Invocation<MemberFlags>;

const PAUSE_MS = 200;
const TIMEOUT_MS = 15_000;

/** `menagerie member list`. */
export function listMembers(invocation: MemberInvocation): Promise<number> {
  const { flags, variables } = invocation;
  const list = async (editor: MemberEditor, locator: MemberLocator): Promise<void> => {
    const memberStates = await editor.memberStates();
    const { membership } = memberStates;
    const isHidden = await locator.hasHiddenMembers(memberStates);
    // From here, a member that is down looks like one that is hidden. Only the leader can tell that one is missing.
    const votersInSync = isHidden ? await votersInSyncIfFewer(memberStates, locator) : undefined;
    const members = membership.servers.map((server) => {
      const probe = probeOf(memberStates, server.id);
      const zxid = probe.zxid === undefined ? null : zxidText(probe.zxid);
      const isBehind = isServingMember(probe) && !isInSync(memberStates, server.id);
      return {
        ...describe(server),
        state: probe.state,
        zxid,
        isBehind,
        ...(isHidden && probe.state === "unreachable" && { mayServe: true }),
      };
    });
    const version = zxidToHex(membership.version);
    const voters = voterIds(membership).length;
    const tolerates = failuresTolerated(memberStates, membership) ?? null;
    const rows = members.map(({ id, role, state, isBehind, mayServe, zxid, address }) => [
      String(id),
      role,
      mayServe ? "not reachable from here" : isBehind ? `${state}, behind` : state,
      zxid ?? "-",
      address,
    ]);
    const margin = tolerates === null ? "groups or weights decide" : `${tolerates} more may fail`;
    printResult(
      invocation,
      { version, voters, tolerates, members, ...(votersInSync !== undefined && { votersInSync }) },
      [
        ...formatTable([["ID", "ROLE", "STATE", "ZXID", "ADDRESS"], ...rows]),
        `Configuration ${version}. Voters: ${voters}; ${isHidden ? "a quorum serves" : margin}.`,
        ...(votersInSync === undefined
          ? []
          : [`The ensemble is degraded: the leader has ${votersInSync} of ${voters} voters in sync.`]),
        ...(isHidden ? [NAME_REACHABLE] : []),
      ],
    );
  };
  return editMembers(serverOf(flags, variables), connectOptionsOf(flags, variables), list, {
    matchesById: true,
  });
}

/** The number of voters that the leader has in sync, if it can be reached and reports fewer than all. */
async function votersInSyncIfFewer(
  states: MemberStates,
  locator: MemberLocator,
): Promise<number | undefined> {
  const leader = states.membership.servers.find(({ id }) => probeOf(states, id).state === "leader");
  const mntr = leader && (await locator.word(leader.id, states.membership, "mntr"));
  const inSync = Number(/^zk_synced_followers\t(\d+)/m.exec(mntr ?? "")?.[1]) + 1;
  return inSync < voterIds(states.membership).length ? inSync : undefined;
}

/** `menagerie member add`. */
export function addMember(invocation: MemberInvocation): Promise<number> {
  const [id, address] = invocation.args;
  const server = parseServer(parseId(id!), address!);
  return change(invocation, () => ({ kind: "add", server }));
}

/** `menagerie member promote`. */
export function promoteMember(invocation: MemberInvocation): Promise<number> {
  const id = parseId(invocation.args[0]!);
  const awaitSync = async (editor: MemberEditor): Promise<void> => {
    const deadlineMs = performance.now() + (invocation.flags.wait ?? 0) * 1000;
    for (let isFirst = true; performance.now() < deadlineMs; isFirst = false) {
      const states = await editor.memberStates();
      if (memberOf(states.membership, id) === undefined || isInSync(states, id)) return;
      if (isFirst && !invocation.flags.json)
        invocation.output.err(`Waiting until server ${id} has caught up.\n`);
      await sleep(PAUSE_MS);
    }
  };
  return change(invocation, () => ({ kind: "promote", id }), awaitSync);
}

/** `menagerie member remove`. */
export function removeMembers(invocation: MemberInvocation): Promise<number> {
  const { above } = invocation.flags;
  const named = invocation.args.map(parseId);
  if ((above === undefined) === (named.length === 0))
    throw new CliError("Name the servers to remove either by their ids or with --above.");
  return change(invocation, ({ servers }) => ({
    kind: "remove",
    ids: above === undefined ? named : servers.map(({ id }) => id).filter((id) => id > above),
  }));
}

/** `menagerie member replace`. */
export function replaceMember(invocation: MemberInvocation): Promise<number> {
  const id = parseId(invocation.args[0]!);
  const successor = invocation.args[1]!;
  const request: MemberRequest = successor.includes(":")
    ? { kind: "move", server: parseServer(id, successor) }
    : { kind: "replace", id, by: parseId(successor) };
  return change(invocation, () => request);
}

function change(
  invocation: MemberInvocation,
  requestFor: (members: Members) => MemberRequest,
  prepare?: (editor: MemberEditor) => Promise<void>,
): Promise<number> {
  const { dryRun: isDryRun = false, force: isForced = false } = invocation.flags;
  return withEditor(invocation, async (editor) => {
    await prepare?.(editor);
    const outcome = await editor.change(requestFor, { isDryRun, isForced });
    if (outcome.rejection !== undefined)
      throw new CliError(`Rejected: ${outcome.rejection}.`, CliExit.failed, "REJECTED");
    const { summary, isChange, members } = outcome;
    const request = requestFor(members);
    const cancelled = recordMembers(invocation, members, request.kind === "remove" ? request.ids : []);
    const verdict = isChange ? (isDryRun ? "Would" : "Done:") : "Nothing to do:";
    const json = { changed: isChange && !isDryRun, dryRun: isDryRun, summary };
    printResult(invocation, { ...json, members: members.servers.map(describe) }, [
      ...(isChange || cancelled.length === 0
        ? [`${verdict} ${summary}. Voters${isChange ? " afterwards" : ""}: ${voterIds(members).join(", ")}.`]
        : []),
      ...cancelled.map(
        ({ id, name }) =>
          `${isDryRun ? "Would cancel" : "Cancelled"} the addition of ${name}. The id ${id} is not used again.`,
      ),
    ]);
  });
}

/**
 * Keeps the directory of `init` up to date, if the command uses the certificate of its administrator. Returns the hosts
 * that are no longer to join.
 */
function recordMembers(
  { flags, variables, output }: MemberInvocation,
  members: Members,
  removedIds: readonly number[],
): PlannedServer[] {
  const certificate = flags.cert ?? variables.MENAGERIE_CERT;
  try {
    const plan = certificate ? savedPlan(resolve(certificate, "../../..")) : undefined;
    if (plan === undefined) return [];
    if (!flags.dryRun) recordPlan(withMembers(plan, members, removedIds));
    return plan.hosts.filter(({ id, name }) => removedIds.includes(id) && plan.joining.includes(name));
  } catch (error) {
    output.err(`Warning: admin.env was not updated: ${(error as Error).message}\n`);
    return [];
  }
}

function withEditor(
  { flags, variables }: MemberInvocation,
  work: (editor: MemberEditor) => Promise<void>,
): Promise<number> {
  return editMembers(serverOf(flags, variables), connectOptionsOf(flags, variables), work);
}

/** Runs `work` with a session on these servers. @throws CliError, or the client's errors */
export async function editMembers(
  servers: string,
  options: ConnectOptions,
  work: (editor: MemberEditor, locator: MemberLocator) => Promise<void>,
  { matchesById = false } = {},
): Promise<number> {
  const locator = new MemberLocator(addressesOf(servers), options, matchesById);
  await requireUsableTls(options);
  // The configuration is outside of any chroot.
  await using client = await connect(servers.replace(/\/.*/s, ""), {
    ...options,
    requestDeadlineMs: TIMEOUT_MS,
  });
  const status = (server: ServerSpec, members: Members) => locator.word(server.id, members, "srvr");
  try {
    await work(new MemberEditor({ client, status, pause: () => sleep(PAUSE_MS) }), locator);
    return CliExit.ok;
  } catch (error) {
    throw explained(error);
  }
}

const EXPLANATIONS: Readonly<Record<string, string>> = {
  NOAUTH:
    "This needs write permission on /zookeeper/config. Log in as a super user, such as with --auth-file.",
  RECONFIGDISABLED: "The servers need reconfigEnabled=true.",
  NEWCONFIGNOQUORUM: "The leader has no quorum of the new voters in sync. See `menagerie member list`.",
  BADARGUMENTS:
    "The leader rejects the new configuration, and logs why. Fewer than two voters need standaloneEnabled=false.",
};

function explained(error: unknown): unknown {
  if (error instanceof MembershipError) {
    const advice = error.message.includes("standalone") ? " Check it with `menagerie status`." : "";
    return new CliError(`Cannot read the members: ${error.message}.${advice}`);
  }
  if (!(error instanceof KeeperError) || EXPLANATIONS[error.code] === undefined) return error;
  return new CliError(EXPLANATIONS[error.code]!, CliExit.failed, error.code);
}

function describe(server: ServerSpec): { id: number; role: string; address: string } {
  const address = formatServerLine(server)
    .replace(`:${server.peerType};`, ";")
    .replace(/:(participant|observer)$/, "");
  return { id: server.id, role: server.peerType === "observer" ? "observer" : "voter", address };
}

function parseId(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new CliError(`"${text}" is not a server id. Write the N of server.N.`);
}

function parseServer(id: number, address: string): ServerSpec {
  try {
    const server = parseServerLine(id, address, true);
    if (
      /^[\w.:%|;[\]-]+$/.test(address) &&
      server.addresses.every(({ host }) => host !== "" && !isWildcardHost(host))
    )
      return server;
  } catch (error) {
    if (!(error instanceof MembershipError)) throw error;
  }
  throw new CliError(
    `"${address}" is not a server's address. Write it in quotes, like 'zk4:2888:3888;2181'.`,
  );
}
