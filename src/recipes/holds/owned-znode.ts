import {
  type ACL,
  type Client,
  type CreateMode,
  type Data,
  KeeperError,
  type Stat,
  ZooKeeperError,
} from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf, nameOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { cleanUp, deleteOwned, deleteZnode, type OwnedZnode } from "../shared/deletion.ts";
import { isConnectionLost, isEnded, isSessionExpired, retry } from "../shared/retry.ts";
import { ensureContainer, ensurePersistent } from "../shared/znode-calls.ts";
import { textOf } from "../shared/znode-path.ts";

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
  /** Is called right after each create has been sent, so that a read can follow it in the same round trip. */
  readonly onSent?: (() => void) | undefined;
}

/**
 * Creates a znode exactly once. After a lost reply, it searches for the GUID before it tries again. A second znode
 * would belong to a live session but to no caller, so nobody would release it, and it would block a lock until the
 * session ends. For the same reason, if the call times out or is aborted, any znode that it has created is deleted in
 * the background.
 */
export async function createOwned(
  client: Client,
  parent: string,
  options: OwnedZnodeOptions,
  deadline: Deadline,
): Promise<OwnedZnode> {
  const { prefix, parentMode, mode, data, acl, onSent } = options;
  const ensureParent = parentMode === "persistent" ? ensurePersistent : ensureContainer;
  const path = childOf(parent, prefix);
  let wasReplyLost = false;
  let parentCreation: Promise<void> | undefined;
  try {
    for (;;) {
      try {
        const creation = client.create(path, { mode, data, acl, ...deadline.options });
        onSent?.();
        const made = await creation;
        return { path: made.path, name: nameOf(made.path), stat: made.stat };
      } catch (error) {
        if (isConnectionLost(error) || isCode(error, "NODEEXISTS")) wasReplyLost = true;
        else if (!isCode(error, "NONODE")) throw error;
        else if (parentCreation === undefined) {
          // Usually only the parent is missing, so the next create follows in the same round trip. If that fails too,
          // it waits for the parent, and so gets its error.
          parentCreation = ensureParent(client, parent, deadline);
          parentCreation.catch(() => {});
        } else {
          await parentCreation;
          parentCreation = undefined;
        }
      }
      const found = wasReplyLost ? await findOwned(client, parent, prefix, deadline) : undefined;
      if (found !== undefined) return found;
    }
  } catch (error) {
    const mayExist = !isSessionExpired(error) && !isEnded(error) && error instanceof ZooKeeperError;
    if (mayExist && (wasReplyLost || error.outcome === "unknown"))
      cleanUp(client, path, (unlimited) => abandon(client, parent, prefix, unlimited));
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
  await retry(() => client.sync(parent, deadline.options), deadline);
  const listed = await retry(() => client.children(parent, deadline.options), deadline).catch(
    ignoreCode("NONODE"),
  );
  const name = listed?.children.find((child) => child.startsWith(prefix));
  if (name === undefined) return undefined;
  const path = childOf(parent, name);
  const stat = await retry(() => client.exists(path, deadline.options), deadline);
  return stat === null ? undefined : { path, name, stat };
}

async function abandon(client: Client, parent: string, prefix: string, deadline: Deadline): Promise<void> {
  const znode = await findOwned(client, parent, prefix, deadline);
  if (znode !== undefined) await deleteOwned(client, znode);
}

/**
 * Tries to create an ephemeral znode that other clients compete for, and resolves with undefined if one of them owns
 * it. The unique `id` is stored as its data and identifies the owner after a lost reply. The parent must exist.
 * @param create replaces the plain create, such as with a txn that does more
 */
export async function tryCreateOwned(
  client: Client,
  path: string,
  id: string,
  deadline: Deadline,
  create = async (): Promise<Stat> =>
    (await client.create(path, { data: id, mode: "ephemeral", ...deadline.options })).stat,
): Promise<OwnedZnode | undefined> {
  let wasReplyLost = false;
  try {
    for (;;) {
      try {
        return { path, name: nameOf(path), stat: await create(), isNameReused: true };
      } catch (error) {
        if (isCode(error, "NODEEXISTS"))
          return wasReplyLost ? await readOwned(client, path, id, deadline) : undefined;
        if (isConnectionLost(error)) wasReplyLost = true;
        else if (!wasReplyLost || (error instanceof ZooKeeperError && !(error instanceof KeeperError)))
          throw error;
        else {
          // The repetition can be refused, as after a queue's pause, although the first request was applied.
          const znode = await readOwnedLatest(client, path, id, deadline);
          if (znode === undefined) throw error;
          return znode;
        }
      }
    }
  } catch (error) {
    if (wasReplyLost || (error instanceof ZooKeeperError && error.outcome === "unknown"))
      cleanUp(client, path, (unlimited) => abandonClaim(client, path, id, unlimited));
    throw error;
  }
}

async function readOwned(
  client: Client,
  path: string,
  id: string,
  deadline: Deadline,
): Promise<OwnedZnode | undefined> {
  const found = await retry(() => client.get(path, deadline.options), deadline).catch(ignoreCode("NONODE"));
  if (found === undefined || textOf(found.data) !== id) return undefined;
  return { path, name: nameOf(path), stat: found.stat, isNameReused: true };
}

/** Syncs first, because the new server may not yet have applied a create that the previous server accepted. */
async function readOwnedLatest(
  client: Client,
  path: string,
  id: string,
  deadline: Deadline,
): Promise<OwnedZnode | undefined> {
  await retry(() => client.sync(path, deadline.options), deadline);
  return readOwned(client, path, id, deadline);
}

/** Cleans up after a claim with an unknown outcome, whose znode would otherwise remain until the session ends. */
async function abandonClaim(client: Client, path: string, id: string, deadline: Deadline): Promise<void> {
  const znode = await readOwnedLatest(client, path, id, deadline);
  if (znode !== undefined) await deleteZnode(client, znode, { isCurrent: true }, deadline);
}
