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

const SERVER_GROUP = /^(\d+) (?:(stopped|lagging) )?(voter|observer)s?$/;

/** Builds the states from a text such as "2 voters, 1 stopped voter, 1 lagging observer". The ids count from 1. */
export function statesOf(ensemble: string): MemberStates {
  const servers: ServerSpec[] = [];
  const probes = new Map<number, MemberProbe>();
  for (const group of ensemble.split(", ")) {
    const match = SERVER_GROUP.exec(group);
    if (match === null) throw new Error(`"${group}" describes no servers`);
    const [, count, condition, role] = match;
    const zxid = (condition === "lagging" ? NOW - 1 : NOW) as Zxid;
    for (let left = Number(count); left > 0; left--) {
      const id = servers.length + 1;
      servers.push(server(id, role === "voter" ? "participant" : "observer"));
      probes.set(id, condition === "stopped" ? UNREACHABLE : { state: "follower", zxid });
    }
  }
  return { membership: { version: 7 as Zxid, servers, hierarchy: null }, zxid: NOW, probes };
}

function rolesOf({ servers }: Members): string {
  const idsOf = (role: ServerSpec["peerType"]): string =>
    servers.flatMap(({ id, peerType }) => (peerType === role ? [id] : [])).join(" ");
  const observers = idsOf("observer");
  return `voters ${idsOf("participant")}${observers === "" ? "" : `, observers ${observers}`}`;
}

/** The rejection of a request, or the number of its edits and the members afterwards. */
export function outcome(ensemble: string, request: MemberRequest, isForced = false): string {
  const states = statesOf(ensemble);
  const plan = planMemberChange(states, request, isForced);
  if (plan.edits === undefined) return plan.rejection;
  return `${plan.edits.length} edits: ${rolesOf(applyEdits(states.membership, plan.edits))}`;
}
