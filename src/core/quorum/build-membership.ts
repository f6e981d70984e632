import { parseDecimal } from "../../base/decimal.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import {
  type Hierarchy,
  type Membership,
  MembershipError,
  type MembershipErrorCode,
  type ServerSpec,
} from "./membership.ts";
import { isQuorumPossible } from "./quorum-system.ts";
import { parseServerLine } from "./server-line.ts";

/** The options that affect how the ensemble lines are read. */
export interface MembershipRules {
  /** `multiAddress.enabled`. */
  readonly allowsSeveralAddresses: boolean;
  /** `oraclePath` is set, so groups and weights are ignored. */
  readonly hasOracle: boolean;
}

/** One `server.N`, `group.N` or `weight.N` line. */
export interface MemberLine {
  readonly key: string;
  readonly value: string;
}

/** Several checks compare all pairs of members. */
const LINES_MAX = 1000;

type Group = Hierarchy["groups"][number];
type Weight = Hierarchy["weights"][number];

/**
 * Builds a membership from ensemble lines. Each error goes to `reject`, with its line or with null if it concerns all
 * lines. After an error the result must not be used.
 */
export function buildMembership<Line extends MemberLine>(
  lines: readonly Line[],
  version: Zxid,
  rules: MembershipRules,
  reject: (line: Line | null, error: MembershipError) => void,
): Membership {
  const servers: ServerSpec[] = [];
  const groups: Group[] = [];
  const weights: Weight[] = [];
  const keys = new Map<string, string>();
  if (lines.length > LINES_MAX) {
    reject(
      lines[LINES_MAX]!,
      new MembershipError(
        `an ensemble may have at most ${LINES_MAX} lines for its servers, groups and weights`,
      ),
    );
    return { version, servers, hierarchy: null };
  }
  for (const line of lines) {
    try {
      const id = parseId(line.key.slice(line.key.indexOf(".") + 1));
      rejectDuplicate(keys, line.key, id);
      if (line.key.startsWith("server."))
        servers.push(parseServerLine(id, line.value, rules.allowsSeveralAddresses));
      else if (line.key.startsWith("group")) groups.push({ id, members: line.value.split(":").map(parseId) });
      else weights.push({ id, weight: parseWeight(line.value) });
    } catch (error) {
      if (!(error instanceof MembershipError)) throw error;
      reject(line, error);
    }
  }
  servers.sort(byId);
  if (groups.length + weights.length === 0 || rules.hasOracle) return { version, servers, hierarchy: null };
  const hierarchy = { groups: groups.sort(byId), weights: weights.sort(byId) };
  checkHierarchy(servers, hierarchy, (error) => reject(null, error));
  return { version, servers, hierarchy };
}

/** `server.1` and `server.01` name the same server. Apache would pick one of the lines arbitrarily. */
function rejectDuplicate(keys: Map<string, string>, key: string, id: number): void {
  const name = `${/^(server|group|weight)/.exec(key)?.[0]}.${id}`;
  const duplicate = keys.get(name);
  if (duplicate !== undefined)
    throw new MembershipError(`${key} is the same as ${duplicate}: remove one of the lines`, "line-repeated");
  keys.set(name, key);
}

/**
 * Every participant is in exactly one group, every group member is known, and there is a quorum (`QuorumHierarchical`).
 */
function checkHierarchy(
  servers: readonly ServerSpec[],
  hierarchy: Hierarchy,
  report: (error: MembershipError) => void,
): void {
  let isValid = true;
  const reject = (reason: string, code?: MembershipErrorCode) => {
    isValid = false;
    report(new MembershipError(reason, code));
  };
  const grouped = new Set<number>();
  for (const member of hierarchy.groups.flatMap(({ members }) => members)) {
    if (grouped.has(member)) reject(`Server ${member} is in multiple groups: name it in one group only`);
    grouped.add(member);
  }
  for (const server of servers) {
    if (server.peerType === "participant" && !grouped.has(server.id))
      reject(
        `Server ${server.id} is not in a group: where there are groups or weights, every participant has to be in one`,
      );
  }
  const known = new Set([...servers, ...hierarchy.weights].map(({ id }) => id));
  for (const member of grouped) {
    if (!known.has(member)) reject(`Server ${member} is in a group, but there is no line server.${member}`);
  }
  const hasVoters = servers.some(({ peerType }) => peerType === "participant");
  if (isValid && hasVoters && !isQuorumPossible({ servers, hierarchy })) {
    reject(
      "The groups and weights make no quorum: not even all participants together are one. " +
        "Give servers of more than half of the groups a weight above 0",
      "no-quorum",
    );
  }
}

function byId(a: { readonly id: number }, b: { readonly id: number }): number {
  return a.id - b.id;
}

/** Like Java's `Long.parseLong`, but limited to safe integers. */
function parseId(text: string): number {
  const id = parseDecimal(text);
  if (id === undefined) throw new MembershipError(`For input string: "${text}"`);
  if (!Number.isSafeInteger(id)) throw new MembershipError(`${text} is too large`);
  return id;
}

/** Negative weights are rejected. Apache accepts them, although two quorums then need not overlap. */
function parseWeight(text: string): number {
  const weight = parseId(text);
  if (weight < 0) throw new MembershipError(`A weight must not be negative: ${text}`);
  return weight;
}
