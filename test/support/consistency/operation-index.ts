import type { ServerTree, TreeNode } from "../data/server-tree.ts";
import type { Action, OperationLog, ReadRecord, WriteOutcome, WriteRecord } from "./operation-log.ts";
import { LOAD_ROOT, writerOf } from "./operation-log.ts";

type Acknowledged = Extract<WriteOutcome, { readonly kind: "acknowledged" }>;

/** A node of the workload, with the write that its data names. */
export interface LoadNode extends TreeNode {
  readonly writer: number;
}

/** A history together with its final tree. */
export interface OperationIndex {
  readonly writes: readonly WriteRecord[];
  readonly reads: readonly ReadRecord[];
  readonly tree: ServerTree;
  /** The znodes whose data a workload wrote. */
  readonly nodes: readonly LoadNode[];
  /** The delete of each path, if one was requested. */
  readonly deletes: ReadonlyMap<string, WriteRecord>;
  /** When each write was executed, as far as the replies or the tree show. A write may have left no trace. */
  readonly zxids: ReadonlyMap<number, number>;
}

export const mayHaveHappened = ({ outcome }: WriteRecord): boolean => outcome.kind !== "refused";

export function acknowledgement({ outcome }: WriteRecord): Acknowledged | undefined {
  return outcome.kind === "acknowledged" ? outcome : undefined;
}

/** The path that an action created or changed. For a sequential create it is known only from the reply. */
export function pathOf(record: WriteRecord, place: number): string | undefined {
  const action = record.actions[place]!;
  if (action.kind === "refuse") return undefined;
  return action.kind === "createSequential" ? acknowledgement(record)?.paths[place] : action.path;
}

export const isCreate = ({ kind }: Action): boolean => kind.startsWith("create");

export function indexHistory(
  history: Pick<OperationLog, "writes" | "reads">,
  tree: ServerTree,
): OperationIndex {
  const nodes: LoadNode[] = [];
  for (const node of tree.values()) {
    const writer = node.path.startsWith(LOAD_ROOT) ? writerOf(node.data) : undefined;
    if (writer !== undefined) nodes.push({ ...node, writer });
  }
  const deletes = new Map<string, WriteRecord>();
  const zxids = new Map<number, number>();
  for (const record of history.writes) {
    for (const action of record.actions) if (action.kind === "delete") deletes.set(action.path, record);
    const zxid = acknowledgement(record)?.zxid;
    if (zxid !== undefined) zxids.set(record.id, zxid);
  }
  for (const { writer, stat } of nodes) if (!zxids.has(writer)) zxids.set(writer, stat.mzxid);
  return { writes: history.writes, reads: history.reads, tree, nodes, deletes, zxids };
}

/** For messages. */
export function describeWrite({ id, session, actions, outcome }: WriteRecord): string {
  const what = actions
    .map((action) => `${action.kind} ${"path" in action ? action.path : ""}`.trim())
    .join(", ");
  const zxid =
    outcome.kind === "acknowledged" && outcome.zxid !== undefined ? ` 0x${outcome.zxid.toString(16)}` : "";
  const reason = "reason" in outcome ? ` (${outcome.reason})` : "";
  return `write ${id} of session ${session} [${what}] ${outcome.kind}${zxid}${reason}`;
}
