import {
  applyEdits,
  type MemberRequest,
  type MemberStates,
  planMemberChange,
} from "../../../src/core/members/member-change.ts";
import { type MemberProbe, UNREACHABLE } from "../../../src/core/members/member-status.ts";
import type { Members, ServerSpec } from "../../../src/core/quorum/membership.ts";
import { parseServerLine } from "../../../src/core/quorum/server-line.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";

const NOW = 100 as Zxid;

export const server = (id: number, role = "participant", host = `zk${id}`): ServerSpec =>
  parseServerLine(id, `${host}:2888:3888:${role};2181`, false);

/** One letter per server: Voter or Observer. Lower case means that it is down, and `b` is a lagging observer. */
export function statesOf(letters: string): MemberStates {
  const servers = [...letters].map((letter, at) =>
    server(at + 1, /v/i.test(letter) ? "participant" : "observer"),
  );
  const probeFor = (letter: string): MemberProbe =>
    /[vo]/.test(letter) ? UNREACHABLE : { state: "follower", zxid: (letter === "b" ? NOW - 1 : NOW) as Zxid };
  const probes = new Map([...letters].map((letter, at) => [at + 1, probeFor(letter)]));
  return { membership: { version: 7 as Zxid, servers, hierarchy: null }, zxid: NOW, probes };
}

const rolesOf = ({ servers }: Members): string =>
  servers.map(({ id, peerType }) => `${id}${peerType === "observer" ? "o" : ""}`).join(" ");

/** The rejection of a request, or the number of its edits and the members afterwards. */
export function outcome(letters: string, request: MemberRequest, isForced = false): string {
  const states = statesOf(letters);
  const plan = planMemberChange(states, request, isForced);
  if (plan.edits === undefined) return plan.rejection;
  return `${plan.edits.length} edits: ${rolesOf(applyEdits(states.membership, plan.edits))}`;
}
