import {
  type ACL,
  type Client,
  type CreateMode,
  type Data,
  type Stat,
  ZooKeeperError,
} from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf, nameOf } from "../../protocol/path.ts";
import type { Deadline } from "./deadline.ts";
import { mapCalls } from "./map-calls.ts";
import {
  deleteOnce,
  isConnectionLost,
  isEnded,
  isSessionExpired,
  retry,
  retryAcrossSessions,
} from "./retry.ts";
import type { Wakeup } from "./wakeup.ts";
import { parentPath } from "./znode-path.ts";

/** A znode that this process created and can recognise by a GUID. */
export interface OwnedZnode {
  readonly path: string;
  readonly name: string;
  readonly stat: Stat;
}

export interface OwnedZnodeOptions {
  /** The znode's name, which must contain a GUID. In the sequential modes the server appends a number to it. */
  readonly prefix: string;
  readonly mode: CreateMode;
  readonly data: Data;
  readonly acl?: readonly ACL[] | undefined;
  /**
   * The mode in which a missing parent is created. The default is a container, which the server deletes once it is
   * empty. kazoo needs a persistent parent, because it checks for it only once and fails if it disappears.
   */
  readonly parentMode?: "container" | "persistent" | undefined;
}

/**
 * Creates a znode exactly once. After a lost reply it searches for the GUID before retrying. If the call times out or
 * is aborted, any znode that it created is deleted in the background.
 */
export async function createOwned(
  client: Client,
  parent: string,
  options: OwnedZnodeOptions,
  deadline: Deadline,
): Promise<OwnedZnode> {
  const { prefix, parentMode, mode, data, acl } = options;
  const ensureParent = parentMode === "persistent" ? ensurePersistent : ensureContainer;
  const path = childOf(parent, prefix);
  try {
    for (;;) {
      try {
        const made = await client.create(path, { mode, data, acl, ...deadline.options });
        return { path: made.path, name: nameOf(made.path), stat: made.stat };
      } catch (error) {
        if (isCode(error, "NONODE")) await ensureParent(client, parent, deadline);
        else if (!isConnectionLost(error) && !isCode(error, "NODEEXISTS")) throw error;
      }
      const found = await findOwned(client, parent, prefix, deadline);
      if (found !== undefined) return found;
    }
  } catch (error) {
    const mayExist = !isSessionExpired(error) && !isEnded(error) && error instanceof ZooKeeperError;
    if (mayExist) void abandon(client, parent, prefix).catch(ignore);
    throw error;
  }
}

/** Finds the child whose name starts with `prefix`, which an earlier attempt may have created. */
async function findOwned(
  client: Client,
  parent: string,
  prefix: string,
  deadline: Deadline,
): Promise<OwnedZnode | undefined> {
  // Sync first, because the new server may not yet have applied a create that the previous server accepted.
  await retry(() => client.sync(parent, deadline.options));
  try {
    const { children } = await retry(() => client.children(parent, deadline.options));
    const name = children.find((child) => child.startsWith(prefix));
    if (name === undefined) return undefined;
    const path = childOf(parent, name);
    const stat = await retry(() => client.exists(path, deadline.options));
    return stat === null ? undefined : { path, name, stat };
  } catch (error) {
    if (isCode(error, "NONODE")) return undefined;
    throw error;
  }
}

async function abandon(client: Client, parent: string, prefix: string): Promise<void> {
  // A znode left in a queue would block the other contenders, so the cleanup has no deadline.
  const call = { deadlineMs: Number.POSITIVE_INFINITY };
  await retry(() => client.sync(parent, call));
  const { children } = await retry(() => client.children(parent, call));
  const names = children.filter((child) => child.startsWith(prefix));
  await mapCalls(names, (name) => deleteOnce(client, childOf(parent, name), () => call));
}

/**
 * Creates `path` and its ancestors if they are missing. `path` becomes a container if the server supports them, so that
 * it is deleted when the recipe is no longer used.
 */
export async function ensureContainer(client: Client, path: string, deadline: Deadline): Promise<void> {
  if (path === "/") {
    await retry(() => client.ensurePath("/", deadline.options));
    return;
  }
  let mode: CreateMode = "container";
  for (;;) {
    try {
      await client.create(path, { mode, ...deadline.options });
      return;
    } catch (error) {
      if (isCode(error, "NODEEXISTS")) return;
      if (isCode(error, "NONODE")) await retry(() => client.ensurePath(parentPath(path), deadline.options));
      else if (isCode(error, "UNIMPLEMENTED")) mode = "persistent";
      else if (!isConnectionLost(error)) throw error;
    }
  }
}

/** Creates `path` and its ancestors as persistent znodes if they are missing, as kazoo does. */
export async function ensurePersistent(client: Client, path: string, deadline: Deadline): Promise<void> {
  await retryAcrossSessions(client, () => client.ensurePath(path, deadline.options));
}

/** Lists the children of `path`, which is created again whenever it is missing. With `wakeup`, also watches the list. */
export async function childrenEnsured(
  client: Client,
  path: string,
  deadline: Deadline,
  wakeup?: Wakeup,
): Promise<string[]> {
  for (;;) {
    try {
      const list = () => client.children(path, { ...deadline.options, watch: wakeup?.at(path) });
      return (await retryAcrossSessions(client, list)).children;
    } catch (error) {
      if (!isCode(error, "NONODE")) throw error;
      await ensurePersistent(client, path, deadline);
    }
  }
}

/** Resolves with whether a znode with a unique name exists, and watches it if so. */
export async function watchIfThere(
  client: Client,
  path: string,
  deadline: Deadline,
  wakeup: Wakeup,
): Promise<boolean> {
  try {
    // `exists` would leave a watch on a name that is never created again.
    await retryAcrossSessions(client, () =>
      client.get(path, { ...deadline.options, watch: wakeup.at(path) }),
    );
    return true;
  } catch (error) {
    if (isCode(error, "NONODE")) return false;
    throw error;
  }
}

function ignore(): void {}
