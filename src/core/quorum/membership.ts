import { isExactZxid, type Zxid, zxidFromHex } from "../../protocol/zxid.ts";

export type PeerType = "participant" | "observer";

/** One configuration of the ensemble: the `server`, `group` and `weight` lines (configuration 1.6). */
export interface Membership extends Members {
  /** zxid of the reconfig that made it; 0 when it comes from a file that names none. */
  readonly version: Zxid;
}

/** The servers with their groups and weights: a configuration without a version. */
export interface Members {
  /** In ascending order of `id`. */
  readonly servers: readonly ServerSpec[];
  /** Null if a simple majority of the participants decides. */
  readonly hierarchy: Hierarchy | null;
}

export interface Hierarchy {
  /** In ascending order of `id`. */
  readonly groups: readonly { readonly id: number; readonly members: readonly number[] }[];
  /** In ascending order of `id`; servers without a line weigh 1. */
  readonly weights: readonly { readonly id: number; readonly weight: number }[];
}

export interface ServerSpec {
  readonly id: number;
  /** At least one; sorted by host in printed text. */
  readonly addresses: readonly QuorumAddress[];
  readonly peerType: PeerType;
  /** The `;host:port` part; null when absent. Host `0.0.0.0` when only a port was given. */
  readonly client: HostPort | null;
  /** The second `;host:port` part (TLS). */
  readonly secureClient: HostPort | null;
}

export interface QuorumAddress {
  /** IPv6 without brackets. */
  readonly host: string;
  readonly quorumPort: number;
  readonly electionPort: number;
}

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/** The mistakes that callers tell apart. */
export type MembershipErrorCode = "several-addresses" | "peer-type-unknown" | "line-repeated" | "no-quorum";

/** Ensemble lines or text that cannot be used; the message is Apache's where Apache has one. */
export class MembershipError extends Error {
  override readonly name = "MembershipError";
  readonly code: MembershipErrorCode | undefined;

  constructor(message: string, code?: MembershipErrorCode) {
    super(message);
    this.code = code;
  }
}

/** Parses a configuration version, which is a reconfig's zxid in hex. Returns undefined for invalid text. */
export function parseVersion(text: string): Zxid | undefined {
  const version = zxidFromHex(text);
  return version === undefined || version < 0 || !isExactZxid(version) ? undefined : version;
}

export function memberOf(members: Members, sid: number): ServerSpec | undefined {
  return members.servers.find(({ id }) => id === sid);
}

/** The role of a server. One that is not a member connects as a follower, but has no vote. */
export function peerTypeIn(members: Members, sid: number): PeerType {
  return memberOf(members, sid)?.peerType ?? "participant";
}

/** What `server` weighs: its `weight` line, else 1 (quorum-protocol 2.8). */
export function weightInHierarchy(hierarchy: Hierarchy, sid: number): number {
  return hierarchy.weights.find(({ id }) => id === sid)?.weight ?? 1;
}

/**
 * The same servers at the same addresses in the same roles, with the same groups and weights (quorum-protocol 2.8);
 * the order of addresses and the versions do not matter.
 */
export function sameMembers(a: Members, b: Members): boolean {
  return membersKey(a) === membersKey(b);
}

/** Whether the quorum addresses are equal, so a leader's learners can stay connected (quorum-protocol 5.6, 5.7). */
export function sameQuorumAddresses(a: ServerSpec, b: ServerSpec): boolean {
  return quorumAddressesKey(a) === quorumAddressesKey(b);
}

function quorumAddressesKey({ addresses }: ServerSpec): string {
  const texts = addresses.map(({ host, quorumPort }) => `${host}|${quorumPort}`);
  return texts.sort().join();
}

function membersKey({ servers, hierarchy }: Members): string {
  const lines = [...servers]
    .sort(byId)
    .map((server) => JSON.stringify([server.id, server.peerType, addressesKey(server), clientsKey(server)]));
  if (hierarchy === null) return lines.join();
  const groups = [...hierarchy.groups]
    .sort(byId)
    .map(({ id, members }) => [id, [...members].sort(ascending)]);
  const weights = servers
    .map(({ id }) => [id, weightInHierarchy(hierarchy, id)])
    .sort(([x = 0], [y = 0]) => x - y);
  return JSON.stringify([lines, groups, weights]);
}

function addressesKey({ addresses }: ServerSpec): string {
  const texts = addresses.map(
    ({ host, quorumPort, electionPort }) => `${host}|${quorumPort}|${electionPort}`,
  );
  return texts.sort().join();
}

function clientsKey({ client, secureClient }: ServerSpec): string {
  return JSON.stringify([client?.host, client?.port, secureClient?.host, secureClient?.port]);
}

function byId(a: { readonly id: number }, b: { readonly id: number }): number {
  return a.id - b.id;
}

function ascending(a: number, b: number): number {
  return a - b;
}
