import { type Client, ZooKeeperError } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { nameOf } from "../../protocol/path.ts";
import { Deadline } from "./deadline.ts";
import type { OwnedZnode } from "./owned-znode.ts";
import { deleteEphemeral, isConnectionLost, retry } from "./retry.ts";
import { textOf } from "./znode-path.ts";

/**
 * Tries to create an ephemeral znode that other clients compete for, and resolves with undefined if one of them owns
 * it. The unique `id` is stored as its data and identifies the owner after a lost reply. The parent must exist.
 */
export async function tryCreateOwned(
  client: Client,
  path: string,
  id: string,
  deadline: Deadline,
): Promise<OwnedZnode | undefined> {
  let wasReplyLost = false;
  try {
    for (;;) {
      try {
        const { stat } = await client.create(path, { data: id, mode: "ephemeral", ...deadline.options });
        return { path, name: nameOf(path), stat };
      } catch (error) {
        if (isCode(error, "NODEEXISTS")) return await ours(client, path, id, deadline);
        if (!isConnectionLost(error)) throw error;
        wasReplyLost = true;
      }
    }
  } catch (error) {
    if (wasReplyLost || (error instanceof ZooKeeperError && error.outcome === "unknown"))
      void giveUp(client, path, id);
    throw error;
  }
}

async function ours(
  client: Client,
  path: string,
  id: string,
  deadline: Deadline,
): Promise<OwnedZnode | undefined> {
  try {
    const { data, stat } = await retry(() => client.get(path, deadline.options));
    return textOf(data) === id ? { path, name: nameOf(path), stat } : undefined;
  } catch (error) {
    if (isCode(error, "NONODE")) return undefined;
    throw error;
  }
}

/** Cleans up after a claim with an unknown outcome, whose znode would otherwise remain until the session ends. */
async function giveUp(client: Client, path: string, id: string): Promise<void> {
  try {
    const deadline = new Deadline(`giving ${path} back`);
    await retry(() => client.sync(path, deadline.options));
    const znode = await ours(client, path, id, deadline);
    if (znode !== undefined) await deleteEphemeral(client, path, znode.stat.ephemeralOwner);
  } catch {
    // If the cleanup fails, the znode is still deleted when the session ends.
  }
}
