import {
  type Client,
  type ConnectOptions,
  connect,
  KeeperError,
  type Stat,
} from "../../../src/client/index.ts";
import { RULES_PATH } from "../../../src/protocol/rules.ts";

export interface TreeNode {
  readonly path: string;
  readonly data: string;
  readonly stat: Stat;
}

/** A server's tree, by path. */
export type ServerTree = ReadonlyMap<string, TreeNode>;

/** Reads one server's tree after a sync, so it includes everything committed earlier. */
export async function readServerTree(address: string, tls?: ConnectOptions["tls"]): Promise<ServerTree> {
  const client = await connect(address, { tls, connectDeadlineMs: 20_000, sessionTimeoutMs: 20_000 });
  try {
    await client.sync("/");
    const nodes = new Map<string, TreeNode>();
    await readBelow(client, "/", nodes);
    // Only Apache members list this znode.
    await readBelow(client, RULES_PATH, nodes);
    return nodes;
  } finally {
    await client.close();
  }
}

/** Pipelined: all children of a znode are requested before the first reply. */
async function readBelow(client: Client, path: string, nodes: Map<string, TreeNode>): Promise<void> {
  try {
    const [{ data, stat }, { children }] = await Promise.all([client.get(path), client.children(path)]);
    nodes.set(path, { path, data: Buffer.from(data ?? []).toString(), stat });
    // Only administrators may read the rules.
    if (path === RULES_PATH) return;
    const prefix = path === "/" ? "/" : `${path}/`;
    await Promise.all(children.sort().map((name) => readBelow(client, prefix + name, nodes)));
  } catch (error) {
    // An ephemeral may be deleted while the tree is read.
    if (!(error instanceof KeeperError && error.code === "NONODE")) throw error;
  }
}

/** As text, for comparing servers and for messages. */
export function describeNode({ data, stat }: TreeNode): string {
  const fields = Object.entries(stat).map(([name, value]) => {
    return `${name}=${typeof value === "object" ? value.key : String(value)}`;
  });
  return `${JSON.stringify(data)} ${fields.join(" ")}`;
}
