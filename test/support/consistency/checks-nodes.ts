import {
  acknowledgement,
  describeWrite,
  isCreate,
  type LoadNode,
  mayHaveHappened,
  type OperationIndex,
  pathOf,
} from "./operation-index.ts";
import type { WriteRecord } from "./operation-log.ts";

/** An acknowledged create exists unless it was deleted, and an acknowledged delete does not. */
export function* createdZnodes({ writes, tree, deletes, zxids }: OperationIndex): Generator<string> {
  for (const record of writes) {
    if (acknowledgement(record) === undefined) continue;
    for (const [place, action] of record.actions.entries()) {
      const path = pathOf(record, place);
      if (path === undefined) continue;
      const node = tree.get(path);
      if (action.kind === "delete" && node !== undefined)
        yield `${path} is there after ${describeWrite(record)}`;
      // Ephemerals have a separate check, which knows which sessions are alive.
      if (!isCreate(action) || action.kind === "createEphemeral") continue;
      const deletion = deletes.get(path);
      const isDeleted = deletion !== undefined && mayHaveHappened(deletion);
      if (node === undefined && !isDeleted) yield `${path} is lost: ${describeWrite(record)}`;
      if (node !== undefined && node.stat.czxid !== zxids.get(record.id))
        yield `${path} has czxid 0x${node.stat.czxid.toString(16)} after ${describeWrite(record)}`;
    }
  }
}

/** A rejected write has left no trace. */
export function* refusedWrites({ writes, tree }: OperationIndex): Generator<string> {
  for (const record of writes) {
    if (record.outcome.kind !== "refused") continue;
    for (const [place, action] of record.actions.entries()) {
      const path = pathOf(record, place);
      if (path !== undefined && isCreate(action) && tree.has(path))
        yield `${path} is there after ${describeWrite(record)}`;
    }
    // Their paths are used once.
    if (record.outcome.reason === "NODEEXISTS") yield `executed twice: ${describeWrite(record)}`;
  }
}

/** Every znode was written by a request for that path. */
export function* invented({ nodes, writes }: OperationIndex): Generator<string> {
  for (const node of nodes) {
    const record = writes[node.writer];
    if (record === undefined) yield `${node.path} holds the data of write ${node.writer}, which nobody made`;
    else if (!mayHaveHappened(record)) yield `${node.path} holds the data of ${describeWrite(record)}`;
    else if (!requestsFor(record, node))
      yield `${node.path} is not what was asked for by ${describeWrite(record)}`;
  }
}

function requestsFor(record: WriteRecord, { path, stat }: LoadNode): boolean {
  return record.actions.some((action, place) => {
    switch (action.kind) {
      case "create":
        return action.path === path && stat.ephemeralOwner.isZero();
      case "createEphemeral":
        return action.path === path && stat.ephemeralOwner.key === record.session;
      case "set":
        return action.path === path;
      case "createSequential":
        return acknowledgement(record) === undefined
          ? path.startsWith(action.prefix)
          : pathOf(record, place) === path;
      default:
        return false;
    }
  });
}

/** A multi is applied entirely or not at all. */
export function* multis({ writes, tree }: OperationIndex): Generator<string> {
  for (const record of writes) {
    const paths = record.actions.flatMap((action, place) =>
      isCreate(action) ? [pathOf(record, place)!] : [],
    );
    if (paths.length < 2) continue;
    const zxids = new Set(paths.map((path) => tree.get(path)?.stat.czxid));
    if (zxids.size > 1) yield `a part is there of ${describeWrite(record)}`;
  }
}

/** No write gets two sequence numbers, no number is assigned twice, and later creates get higher ones. */
export function* sequenceNumbers({ writes, nodes, zxids }: OperationIndex): Generator<string> {
  const items = new Map<number, { path: string; zxid: number }>();
  const isSequential = (record: WriteRecord | undefined): boolean =>
    record?.actions[0]?.kind === "createSequential";
  for (const record of writes) {
    const path = isSequential(record) ? pathOf(record, 0) : undefined;
    if (path !== undefined) items.set(record.id, { path, zxid: zxids.get(record.id)! });
  }
  for (const { writer, path, stat } of nodes) {
    if (!isSequential(writes[writer])) continue;
    const known = items.get(writer);
    if (known !== undefined && known.path !== path)
      yield `${path} and ${known.path} are of one write, ${writer}`;
    items.set(writer, { path, zxid: stat.czxid });
  }
  const inOrder = [...items.values()].sort((a, b) => a.zxid - b.zxid);
  for (const [place, item] of inOrder.entries()) {
    const before = inOrder[place - 1];
    if (before !== undefined && numberOf(before.path) >= numberOf(item.path))
      yield `${item.path} (0x${item.zxid.toString(16)}) comes after ${before.path} (0x${before.zxid.toString(16)})`;
  }
}

const numberOf = (path: string): number => Number(path.slice(-10));
