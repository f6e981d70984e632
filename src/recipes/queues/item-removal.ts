// Takes an item by deleting its znode, without losing the item if the call gives up meanwhile.

import {
  AbortedError,
  type ACL,
  type CallOptions,
  type Client,
  DeadlineError,
  type GetResult,
  ZooKeeperError,
} from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { parentOf } from "../../protocol/path.ts";
import { Deadline } from "../shared/deadline.ts";
import { recordCleanup } from "../shared/pending-cleanups.ts";
import { report } from "../shared/report.ts";
import { outcomeOf, retryAcrossSessions } from "../shared/retry.ts";
import { identify, retryWrite, writeTo } from "../shared/writes.ts";
import { readZnode } from "../shared/znode-calls.ts";

export interface StoredItem extends GetResult {
  readonly path: string;
  /** Read only by a call that can give up, so that it can put the item back without opening it to everyone. */
  readonly acl: readonly ACL[] | undefined;
}

export interface RemovalOptions {
  /** Whether an item counts as ours if a reply was lost and the item is gone, although another consumer may have it. */
  readonly acceptsDuplicate: boolean;
  /** Keeps an item that cannot be put back for this consumer's next call. */
  readonly keep: () => void;
}

export async function readItem(client: Client, path: string, deadline: Deadline): Promise<StoredItem> {
  const [stored, access] = await Promise.all([
    readZnode(client, path, deadline),
    deadline.isLimited
      ? retryAcrossSessions(client, () => client.getAcl(path, deadline.options), deadline)
      : undefined,
  ]);
  return { ...stored, path, acl: access?.acl };
}

/** Resolves with whether the item is ours. If the call gives up before it knows, the item is put back in the background. */
export async function removeItem(
  client: Client,
  item: StoredItem,
  options: RemovalOptions,
  deadline: Deadline,
): Promise<boolean> {
  /** The delete requests. They ignore the deadline, because a late reply still tells who has the item. */
  const replies: Promise<void>[] = [];
  const send = (call: CallOptions): Promise<void> => {
    const reply = client.delete(item.path, { deadlineMs: Number.POSITIVE_INFINITY, retry: false });
    replies.push(reply);
    return new Deadline(deadline.what, call).until(reply);
  };
  try {
    const result = await writeTo(client, item, { isCurrent: true }, deadline, send);
    return result === "written" || (result === "uncertain" && options.acceptsDuplicate);
  } catch (error) {
    if (replies.length === 0 || !(error instanceof ZooKeeperError)) throw error;
    const ended = putBack(client, item, options, replies).catch((cause) =>
      report(`${item.path} is lost`, cause, { client }),
    );
    recordCleanup(client, item.path, { attempted: ended, ended });
    throw error instanceof AbortedError || error instanceof DeadlineError
      ? error.withOutcome("unknown")
      : error;
  }
}

/** Creates the znode again under its own name, so that the item keeps its position. */
async function putBack(
  client: Client,
  item: StoredItem,
  { acceptsDuplicate, keep }: RemovalOptions,
  replies: readonly Promise<void>[],
): Promise<void> {
  const mayBeOurs = (reply: PromiseSettledResult<void>): boolean =>
    reply.status === "fulfilled" || (acceptsDuplicate && outcomeOf(reply.reason) === "unknown");
  if (!(await Promise.allSettled(replies)).some(mayBeOurs)) return;
  const { path, data, acl } = item;
  const deadline = new Deadline(`putting ${path} back`);
  // In a queue that was created again, the name could collide with a new item's.
  const queue = await identify(client, parentOf(path)!, deadline);
  const isSameQueue = queue !== undefined && queue.stat.czxid <= item.stat.czxid;
  // The server masks password hashes for a client without the admin permission, so such an ACL cannot be copied.
  if (isSameQueue && acl?.every(({ id }) => id.scheme !== "digest" || !id.id?.endsWith(":x"))) {
    try {
      return await retryWrite(client, deadline, async (mayBeApplied) => {
        if (!mayBeApplied || acceptsDuplicate) await client.create(path, { data, acl, ...deadline.options });
      });
    } catch (error) {
      // The delete was never applied, or an earlier attempt has put the item back.
      if (isCode(error, "NODEEXISTS")) return;
    }
  }
  if ((await identify(client, path, deadline))?.stat.czxid === item.stat.czxid) return;
  keep();
  report(`${path} cannot be put back`, new Error("this consumer keeps the item for its next call"), {
    client,
  });
}
