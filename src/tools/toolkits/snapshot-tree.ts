import { JuteError } from "../../protocol/jute-reader.ts";
import { nameOf } from "../../protocol/path.ts";
import type { StatPersisted } from "../../protocol/records/data.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import { inHashOrder, stringHash } from "./java-formats.ts";
import { readSnapshotFile } from "./snapshot-file.ts";
import { ToolkitError } from "./toolkit.ts";

/** The initial size of the hash table in which Apache keeps a znode's children. */
const CHILD_BUCKETS = 8;

/** A znode of a snapshot, with the totals of its subtree. */
export interface SnapshotZnode {
  /** The path of the root is empty. */
  readonly path: string;
  readonly depth: number;
  readonly stat: StatPersisted;
  readonly dataLength: number;
  /** Only kept if the caller asked for it. */
  readonly data: Buffer | undefined;
  readonly children: SnapshotZnode[];
  descendants: number;
  /** The size of the data of this znode and all its descendants. */
  subtreeBytes: number;
}

/** The contents of a snapshot. */
export interface SnapshotTree {
  readonly root: SnapshotZnode;
  readonly znodes: ReadonlyMap<string, SnapshotZnode>;
  readonly sessions: readonly { readonly id: SessionId; readonly timeoutMs: number }[];
}

/** Loads a snapshot into memory. @throws ToolkitError if it is missing or damaged */
export async function loadSnapshotTree(file: string, keepsData = false): Promise<SnapshotTree> {
  const znodes = new Map<string, SnapshotZnode>();
  const sessions: SnapshotTree["sessions"][number][] = [];
  const damage = await readSnapshotFile(file, {
    session: (id, timeoutMs) => sessions.push({ id, timeoutMs }),
    acl: () => undefined,
    node(path, data, _aclId, stat) {
      const parent = path === "" ? undefined : znodes.get(path.slice(0, path.lastIndexOf("/")));
      if (parent === undefined && path !== "") throw new JuteError(`the parent of ${path} is missing`);
      const dataLength = data?.length ?? 0;
      const contents = {
        stat: { ...stat },
        dataLength,
        subtreeBytes: dataLength,
        data: keepsData ? Buffer.from(data ?? []) : undefined,
      };
      // A znode that was deleted and created again while the snapshot was written can occur twice.
      if (znodes.has(path)) return void Object.assign(znodes.get(path)!, contents);
      const znode = { path, depth: (parent?.depth ?? -1) + 1, children: [], descendants: 0, ...contents };
      znodes.set(path, znode);
      parent?.children.push(znode);
    },
  });
  if (damage !== undefined)
    throw new ToolkitError(`${damage}. "menagerie snapshot" prints the part that can be read.`);
  const root = znodes.get("");
  if (root === undefined) throw new ToolkitError(`${file} is not an intact snapshot: it has no root`);
  addUpSubtrees([...znodes.values()]);
  return { root, znodes, sessions };
}

function addUpSubtrees(parentsFirst: SnapshotZnode[]): void {
  for (const znode of parentsFirst.reverse()) {
    for (const child of znode.children) {
      znode.descendants += child.descendants + 1;
      znode.subtreeBytes += child.subtreeBytes;
    }
  }
}

/** Yields a subtree depth first, with siblings in Apache's order. It does not recurse, so any depth is possible. */
export function* inApacheOrder(top: SnapshotZnode): Generator<SnapshotZnode> {
  const waiting = [top];
  for (let znode = waiting.pop(); znode !== undefined; znode = waiting.pop()) {
    yield znode;
    const children = inHashOrder(znode.children, ({ path }) => stringHash(nameOf(path)), CHILD_BUCKETS);
    for (let at = children.length - 1; at >= 0; at--) waiting.push(children[at]!);
  }
}
