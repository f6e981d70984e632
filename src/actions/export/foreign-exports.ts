// The exports of other tools. The dashboard's pages use this file too, so it must not depend on Node.js.

/** A znode of another tool's export, in the fields of ours. `parseExport` validates the values. */
interface Converted {
  readonly path: unknown;
  readonly data?: null;
  readonly dataBase64?: unknown;
  readonly acl: unknown;
}

interface ForeignExport {
  readonly root: string;
  readonly znodes: Converted[];
  /** What that tool's ACLs look like, for messages. */
  readonly aclRule: string;
}

const ZOONAVIGATOR_ACL = "acl must be a list of objects with scheme, id and a list of permissions";
const ZK_SHELL_ACL = "acls must be a list of objects with perms from 0 to 31, and an id with scheme and id";

type Json = Readonly<Record<string, unknown>>;

/** The permissions in the order of their bits. */
const PERMISSIONS = ["read", "write", "create", "delete", "admin"];

/** Converts an export of ZooNavigator or zk-shell. Returns undefined for any other value. */
export function convertForeignExport(value: unknown): ForeignExport | undefined {
  if (Array.isArray(value))
    return value.some((tree) => isObject(tree) && "h" in tree)
      ? { ...rooted(fromZooNavigator(value)), aclRule: ZOONAVIGATOR_ACL }
      : undefined;
  if (!isObject(value) || "format" in value) return undefined;
  return Object.entries(value).some(([key, znode]) => key.startsWith("/") && "content" in fieldsOf(znode))
    ? { ...rooted(fromZkShell(value)), aclRule: ZK_SHELL_ACL }
    : undefined;
}

/** A list of trees. Each has its znode in `h` and its subtrees in `t`. */
function fromZooNavigator(trees: readonly unknown[]): Converted[] {
  const znodes: Converted[] = [];
  const queue = [...trees];
  for (const tree of queue) {
    const { h, t = [] } = fieldsOf(tree);
    const { path, data, acl } = fieldsOf(h);
    const entries = mapList(acl, ({ scheme, id, permissions }) => {
      const isKnown = Array.isArray(permissions) && permissions.every((name) => PERMISSIONS.includes(name));
      return isKnown ? aclEntry(scheme, id, permissions) : undefined;
    });
    znodes.push({ path, ...dataOf(data), acl: entries });
    // Anything but a list becomes a znode without a path, which is then reported.
    for (const child of Array.isArray(t) ? t : [undefined]) queue.push(child);
  }
  return znodes;
}

/** An object with one field for each path. */
function fromZkShell(byPath: Json): Converted[] {
  return Object.entries(byPath).map(([path, znode]) => {
    const { content, acls = [] } = fieldsOf(znode);
    const entries = mapList(acls, ({ perms, id }) => {
      if (typeof perms !== "number" || perms !== (perms & 31)) return undefined;
      return aclEntry(
        fieldsOf(id).scheme,
        fieldsOf(id).id,
        PERMISSIONS.filter((_, bit) => perms & (1 << bit)),
      );
    });
    // An empty list stands for the open ACL.
    return {
      path,
      ...dataOf(content),
      acl: Array.isArray(entries) && entries.length === 0 ? undefined : entries,
    };
  });
}

/** Makes the paths relative to the topmost znode, or to `/` if there are several. */
function rooted(znodes: Converted[]): { root: string; znodes: Converted[] } {
  const paths = znodes.map(({ path }) => String(path));
  const top = paths.reduce((shortest, path) => (path.length < shortest.length ? path : shortest));
  const root = top.startsWith("/") && paths.every((path) => `${path}/`.startsWith(`${top}/`)) ? top : "/";
  const relative = (path: unknown): unknown => {
    if (typeof path !== "string" || path === "") return undefined;
    return path === root ? "" : path.slice(root === "/" ? 0 : root.length);
  };
  // Our own export of `/` leaves out the servers' znodes too.
  const kept = znodes.filter(({ path }) => root !== "/" || !`${path}/`.startsWith("/zookeeper/"));
  return { root, znodes: kept.map((znode) => ({ ...znode, path: relative(znode.path) })) };
}

function dataOf(base64: unknown): Pick<Converted, "data" | "dataBase64"> {
  return base64 === null ? { data: null } : { dataBase64: base64 };
}

function aclEntry(scheme: unknown, id: unknown, permissions: readonly string[]): string | undefined {
  if (typeof scheme !== "string" || typeof id !== "string") return undefined;
  return `${scheme}:${id}:${permissions.map((name) => name[0]).join("")}`;
}

/** Returns null for anything but a list, so that a missing ACL is an error and never the open ACL. */
function mapList(value: unknown, convert: (entry: Json) => unknown): unknown[] | null {
  return Array.isArray(value) ? value.map((entry) => convert(fieldsOf(entry))) : null;
}

function isObject(value: unknown): value is Json {
  return typeof value === "object" && value !== null;
}

function fieldsOf(value: unknown): Json {
  return isObject(value) ? value : {};
}
