import { OpCode } from "../../../src/protocol/opcode.ts";
import { zk } from "../core/core-client.ts";
import type { HarnessClient } from "../core/core-harness.ts";
import { servingCluster } from "./cluster-fixtures.ts";
import { ENSEMBLE_OPTIONS } from "./ensemble-defaults.ts";
import type { ClusterOptions, PeerCluster } from "./peer-cluster.ts";

export const rules = { ...ENSEMBLE_OPTIONS.rules, hasOracle: true };

/** Server 2 leads and server 1 follows. The oracle grants nothing. */
export function pair(options: ClusterOptions = {}, observers = 0): PeerCluster {
  return servingCluster(2, observers, { ...options, ensemble: { ...options.ensemble, rules } });
}

export function grant(cluster: PeerCluster, ...sids: number[]): void {
  cluster.oracle = (sid) => sids.includes(sid);
}

/** Sends a create. Its reply, if there is one, appears in `frames`. */
export function create(client: HarnessClient, path: string): HarnessClient {
  client.request(OpCode.create, zk.createBody(path));
  return client;
}
