import { describeNode, type ServerTree } from "../data/server-tree.ts";
import {
  acknowledgement,
  describeWrite,
  mayHaveHappened,
  type OperationIndex,
  pathOf,
} from "./operation-index.ts";

/**
 * Without reconfig, each server keeps its own zoo.cfg text and time there. The digest excludes /zookeeper for the same
 * reason.
 */
const CONFIG_ZNODE = "/zookeeper/config";

/** Path, data and every field of the Stat are the same on all servers. */
export function* equalTrees(trees: ReadonlyMap<number, ServerTree>): Generator<string> {
  const [[firstSid, first], ...others] = [...trees] as [[number, ServerTree], ...[number, ServerTree][]];
  for (const [sid, tree] of others) {
    for (const path of new Set([...first.keys(), ...tree.keys()])) {
      if (path === CONFIG_ZNODE) continue;
      const [here, there] = [first, tree].map((each) => {
        const node = each.get(path);
        return node === undefined ? "absent" : describeNode(node);
      });
      if (here !== there) yield `${path} differs: server ${firstSid} ${here}, server ${sid} ${there}`;
    }
  }
}

/** The ephemerals are exactly those of the live sessions. */
export function* ephemerals(
  { writes, tree, nodes, deletes }: OperationIndex,
  liveSessions: ReadonlySet<string>,
): Generator<string> {
  for (const { path, stat } of nodes) {
    const owner = stat.ephemeralOwner;
    if (!owner.isZero() && !liveSessions.has(owner.key))
      yield `${path} has outlived its session ${owner.key}`;
  }
  for (const record of writes) {
    if (acknowledgement(record) === undefined || !liveSessions.has(record.session)) continue;
    for (const [place, action] of record.actions.entries()) {
      if (action.kind !== "createEphemeral") continue;
      const path = pathOf(record, place)!;
      const deletion = deletes.get(path);
      const isDeleted = deletion !== undefined && mayHaveHappened(deletion);
      const owner = tree.get(path)?.stat.ephemeralOwner.key;
      if (owner === undefined ? !isDeleted : owner !== record.session)
        yield `${path} is lost though its session lives: ${describeWrite(record)}`;
    }
  }
}
