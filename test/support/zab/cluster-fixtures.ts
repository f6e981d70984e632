import { expect } from "vitest";
import type { Role } from "../../../src/core/zab/role.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { zk } from "../core/core-client.ts";
import { membershipOf } from "./ensemble-defaults.ts";
import { type ClusterOptions, PeerCluster } from "./peer-cluster.ts";

/** The starting states of the fault scenarios (quorum-protocol 8.3): serving clusters and their data. */

export function serving(cluster: PeerCluster, ...sids: readonly number[]): boolean {
  return sids.every((sid) => cluster.peer(sid).isServing);
}

export function untilServing(cluster: PeerCluster, ...sids: readonly number[]): void {
  cluster.until(() => serving(cluster, ...sids));
}

export function startServing(cluster: PeerCluster, ...sids: readonly number[]): void {
  cluster.start(...sids);
  untilServing(cluster, ...sids);
}

/** A serving ensemble: servers 1 to `voters`, the last of which leads epoch 1, followed by the observers. */
export function servingCluster(voters: number, observers = 0, options: ClusterOptions = {}): PeerCluster {
  const cluster = new PeerCluster(membershipOf(voters, observers), options);
  startServing(cluster, ...cluster.nodes.keys());
  return cluster;
}

/** Creates these through the server, one after the other. */
export function write(cluster: PeerCluster, sid: number, ...paths: string[]): void {
  const client = cluster.connect(sid);
  for (const path of paths) expect(zk.create(client, path)).toBe(0);
}

/**
 * Server 3 led epoch 1 and logged /lost after `kept`, which no other server has. It is down, and 1 and 2 serve epoch 2.
 */
export function dividedCluster(kept: string): PeerCluster {
  const cluster = servingCluster(3);
  write(cluster, 3, kept);
  const client = cluster.connect(3);
  cluster.cut(1, 3);
  cluster.cut(2, 3);
  client.request(OpCode.create, zk.createBody("/lost"));
  cluster.kill(3);
  cluster.heal();
  untilServing(cluster, 1, 2);
  expect(cluster.store(3).log.length).toBe(cluster.store(2).log.length + 1);
  return cluster;
}

/** The role of a server, which must be a `Leader` or a `Learner` as named. */
export function roleIn<Kind extends Role>(
  cluster: PeerCluster,
  sid: number,
  kind: new (...args: never[]) => Kind,
): Kind {
  const { role } = cluster.peer(sid);
  if (role instanceof kind) return role;
  throw new Error(`server ${sid} is not a ${kind.name}`);
}
