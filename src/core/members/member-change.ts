import type { Zxid } from "../../protocol/zxid.ts";
import {
  type Members,
  type Membership,
  memberOf,
  type PeerType,
  type ServerSpec,
  sameQuorumAddresses,
} from "../quorum/membership.ts";
import { sharedAddress } from "../quorum/shared-address.ts";
import { isServingMember, type MemberProbe, UNREACHABLE } from "./member-status.ts";

/** One incremental reconfig. */
export interface MemberEdit {
  readonly joining: readonly ServerSpec[];
  readonly leaving: readonly number[];
}

/** An ensemble's configuration, and the status of its members after `zxid` had been committed. */
export interface MemberStates {
  readonly membership: Membership;
  readonly zxid: Zxid;
  readonly probes: ReadonlyMap<number, MemberProbe>;
}

/** An operator's request. `move` gives the id of a lost server to another machine. */
export type MemberRequest =
  | { readonly kind: "add" | "move"; readonly server: ServerSpec }
  | { readonly kind: "promote"; readonly id: number }
  | { readonly kind: "remove"; readonly ids: readonly number[] }
  | { readonly kind: "replace"; readonly id: number; readonly by: number };

/** The reconfigs that carry out a request, in order. There are none if it is fulfilled already. */
export type MemberPlan =
  | { readonly edits: readonly MemberEdit[]; readonly summary: string }
  | { readonly edits?: undefined; readonly rejection: string };

/**
 * Decides whether a change is safe, and how to make it (decision 50).
 *
 * @param isForced allows a change after which the ensemble no longer survives the failure of a voter
 */
export function planMemberChange(
  memberStates: MemberStates,
  request: MemberRequest,
  isForced = false,
): MemberPlan {
  const plan = draft(memberStates, request);
  if (plan.edits === undefined || plan.edits.length === 0) return plan;
  const rejection = dangerOf(memberStates, plan.edits, isForced);
  return rejection === undefined ? plan : { rejection };
}

function draft(memberStates: MemberStates, request: MemberRequest): MemberPlan {
  switch (request.kind) {
    case "add":
      return draftAdd(memberStates, request.server);
    case "move":
      return draftMove(memberStates, request.server);
    case "promote":
      return draftPromote(memberStates, request.id);
    case "remove":
      return draftRemove(memberStates, request.ids);
    case "replace":
      return draftReplace(memberStates, request.id, request.by);
  }
}

function draftAdd({ membership }: MemberStates, server: ServerSpec): MemberPlan {
  const { id } = server;
  const listed = memberOf(membership, id);
  if (listed === undefined)
    return { edits: [enter(server, "observer")], summary: `add server ${id} as an observer` };
  if (sameQuorumAddresses(listed, server)) return { edits: [], summary: `server ${id} is a member already` };
  return { rejection: `server ${id} is a member at another address. Choose another id, or use replace` };
}

function draftMove(memberStates: MemberStates, server: ServerSpec): MemberPlan {
  const { id } = server;
  const listed = memberOf(memberStates.membership, id);
  if (listed === undefined) return notListed(id);
  if (sameQuorumAddresses(listed, server))
    return { edits: [], summary: `server ${id} has that address already` };
  if (probeOf(memberStates, id).state !== "unreachable")
    return {
      rejection: `server ${id} is still running. Stop it first, or replace it by a server with a new id`,
    };
  return { edits: [enter(server, "observer")], summary: `make server ${id} an observer at its new address` };
}

function draftPromote(memberStates: MemberStates, id: number): MemberPlan {
  const listed = memberOf(memberStates.membership, id);
  if (listed === undefined) return notListed(id);
  if (listed.peerType === "participant") return { edits: [], summary: `server ${id} is a voter already` };
  if (!isInSync(memberStates, id)) return notInSync(memberStates, id);
  return { edits: promotionOf(memberStates.membership, listed), summary: `make server ${id} a voter` };
}

function draftRemove({ membership }: MemberStates, ids: readonly number[]): MemberPlan {
  const leaving = membership.servers.map(({ id }) => id).filter((id) => ids.includes(id));
  if (leaving.length === 0) return { edits: [], summary: "no such server is a member" };
  return { edits: [{ joining: [], leaving }], summary: `remove ${serversText(leaving)}` };
}

function draftReplace(memberStates: MemberStates, id: number, by: number): MemberPlan {
  const old = memberOf(memberStates.membership, id);
  const successor = memberOf(memberStates.membership, by);
  if (id === by) return { rejection: `server ${id} cannot replace itself` };
  if (successor === undefined) return notListed(by);
  if (old === undefined && successor.peerType === "participant")
    return { edits: [], summary: `server ${id} is not a member, and server ${by} is a voter` };
  if (old === undefined) return notListed(id);
  if (!isInSync(memberStates, by)) return notInSync(memberStates, by);
  const isPromoted = old.peerType === "participant" && successor.peerType === "observer";
  const joining = isPromoted ? enter(successor, "participant").joining : [];
  return { edits: [{ joining, leaving: [id] }], summary: `replace server ${id} by server ${by}` };
}

function notListed(id: number): MemberPlan {
  return { rejection: `server ${id} is not a member. See \`menagerie member list\`` };
}

function notInSync(memberStates: MemberStates, id: number): MemberPlan {
  return { rejection: `${problemOf(memberStates, id)}. Only a server that has caught up becomes a voter` };
}

/** The edit that lists a server in this role. */
export function enter(server: ServerSpec, peerType: PeerType): MemberEdit {
  return { joining: [{ ...server, peerType }], leaving: [] };
}

/**
 * The edits that make an observer a voter. An observer acknowledges nothing, and the reconfig that adds a second voter
 * needs that voter's acknowledgement. So that server leaves first, which makes it a follower without a vote.
 */
export function promotionOf(members: Members, observer: ServerSpec): MemberEdit[] {
  const promotion = enter(observer, "participant");
  return voterIds(members).length === 1 ? [{ joining: [], leaving: [observer.id] }, promotion] : [promotion];
}

function dangerOf(
  memberStates: MemberStates,
  edits: readonly MemberEdit[],
  isForced: boolean,
): string | undefined {
  const { membership: before } = memberStates;
  if (before.hierarchy !== null)
    return "the ensemble has groups or weights. Change it with reconfig -members in the shell";
  const after = applyEdits(before, edits);
  const clash = addressClash(after, edits);
  if (clash !== undefined) return clash;
  const oldVoters = voterIds(before);
  const voters = voterIds(after);
  if (voters.join() === oldVoters.join()) return undefined;
  if (voters.length === 0) return "no voter would remain";
  const problems = voters
    .filter((id) => !isInSync(memberStates, id))
    .map((id) => problemOf(memberStates, id));
  const because = problems.length === 0 ? "" : ` (${problems.join(", ")})`;
  // A server that is an observer when the last edit is proposed cannot acknowledge it.
  const last = applyEdits(before, edits.slice(0, -1));
  const acking = voters.filter(
    (id) => isInSync(memberStates, id) && memberOf(last, id)?.peerType !== "observer",
  );
  if (acking.length < majorityOf(voters)) {
    const advice =
      problems.length === 0 ? "Promote the new server first" : "Start or remove those servers first";
    return (
      `the change needs ${majorityOf(voters)} of the ${voters.length} new voters, and only ${acking.length} ` +
      `can confirm it${because}. ${advice}`
    );
  }
  if (
    isForced ||
    failuresTolerated(memberStates, after) !== 0 ||
    failuresTolerated(memberStates, before) === 0
  )
    return undefined;
  return (
    `the ensemble survives the failure of a voter now, and with ${serversText(voters)} as voters it would not` +
    `${because}. Add a voter first, or accept that with --force`
  );
}

function addressClash({ servers }: Members, edits: readonly MemberEdit[]): string | undefined {
  for (const server of edits.flatMap(({ joining }) => joining)) {
    if (server.client === null && server.secureClient === null)
      return `the address of server ${server.id} needs a client port, as in host:2888:3888;2181`;
    for (const other of servers) {
      const address = other.id === server.id ? undefined : sharedAddress(server, other);
      if (address !== undefined) return `server ${other.id} has the address ${address} already`;
    }
  }
  return undefined;
}

/** The members after these edits. */
export function applyEdits({ servers, hierarchy }: Members, edits: readonly MemberEdit[]): Members {
  const byId = new Map(servers.map((server) => [server.id, server]));
  for (const { joining, leaving } of edits) {
    for (const id of leaving) byId.delete(id);
    for (const server of joining) byId.set(server.id, server);
  }
  return { servers: [...byId.values()].sort((a, b) => a.id - b.id), hierarchy };
}

/** How many more voters may fail. It is undefined with groups or weights, where that depends on which ones do. */
export function failuresTolerated(memberStates: MemberStates, members: Members): number | undefined {
  if (members.hierarchy !== null) return undefined;
  const voters = voterIds(members);
  return Math.max(0, voters.filter((id) => isInSync(memberStates, id)).length - majorityOf(voters));
}

export function voterIds({ servers }: Members): number[] {
  return servers.filter(({ peerType }) => peerType === "participant").map(({ id }) => id);
}

/** Whether the member serves, and has applied every txn that was committed when the inspection began. */
export function isInSync(memberStates: MemberStates, id: number): boolean {
  const probe = probeOf(memberStates, id);
  return isServingMember(probe) && probe.zxid !== undefined && probe.zxid >= memberStates.zxid;
}

export function probeOf({ probes }: MemberStates, id: number): MemberProbe {
  return probes.get(id) ?? UNREACHABLE;
}

function problemOf(memberStates: MemberStates, id: number): string {
  const probe = probeOf(memberStates, id);
  return `server ${id} is ${isServingMember(probe) ? "behind the leader" : probe.state}`;
}

function majorityOf(voters: readonly number[]): number {
  return Math.floor(voters.length / 2) + 1;
}

function serversText(ids: readonly number[]): string {
  return `${ids.length === 1 ? "server" : "servers"} ${ids.join(", ")}`;
}
