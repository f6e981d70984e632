import { inParallel } from "../base/concurrency.ts";
import { type Client, KeeperError, op } from "../client/index.ts";
import type { DELETE_ALL_WITH } from "../protocol/children-scan.ts";
import { isCode } from "../protocol/is-code.ts";
import { ActionError } from "./action-error.ts";
import { guardedMulti, type ReadStat } from "./guarded-multi.ts";
import { absence } from "./walk/paced-walk.ts";

/** The most that a version check and a comparison or pin add to a request, apart from their two paths. */
const GUARD_BYTES = 128;

type BatchDeleter = Parameters<Client[typeof DELETE_ALL_WITH]>[2];

class RootChangedError extends ActionError {
  /** The txn was rejected, so the count of deleted znodes is exact. */
  readonly outcome = "not-applied";

  constructor(path: string) {
    super(`Another client has changed ${path} in the meantime, so it was not deleted.`, "BADVERSION");
  }
}

/** Deletes the batches of a subtree, each in a txn that fails if the root is no longer the znode that was read. */
export function guardedBatches(client: Client, root: ReadStat, signal: AbortSignal): BatchDeleter {
  // No descendant has a pin that would guard the root, so it needs its own, like a leaf.
  const guarded = [{ path: root.path, stat: { ...root.stat, numChildren: 0 } }];
  const check = op.check(root.path, { version: root.stat.version });
  return {
    reservedBytes: GUARD_BYTES + 2 * 3 * (client.chroot.length + root.path.length),
    async delete(paths) {
      let notEmpty: KeeperError | undefined;
      for (let left = paths; left.length > 0; ) {
        signal.throwIfAborted();
        try {
          await guardedMulti(client, [check, ...left.map((path) => op.delete(path))], guarded);
          return { deleted: left.length, notEmpty };
        } catch (error) {
          if (isCode(error, "BADVERSION")) throw new RootChangedError(root.path);
          if (!(error instanceof KeeperError) || !isCode(error, "NONODE", "NOTEMPTY")) throw error;
          if (error.code === "NONODE" && error.path === root.path) break;
          if (!left.includes(error.path!)) throw error;
          if (error.code === "NOTEMPTY" && error.path === paths.at(-1)) notEmpty = error;
          left = left.filter((path) => path !== error.path);
          // Many znodes vanish together when a session ends, and a multi reports only the first.
          if (error.code === "NONODE") left = await existing(client, left);
        }
      }
      return { deleted: 0, notEmpty };
    },
  };
}

async function existing(client: Client, paths: readonly string[]): Promise<string[]> {
  const stats = await inParallel(paths, (path) => client.exists(path).catch(absence));
  return paths.filter((_, at) => stats[at] !== null);
}
