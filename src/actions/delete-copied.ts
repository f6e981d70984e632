// The second half of a move.

import { inParallel } from "../base/concurrency.ts";
import { type Client, KeeperError, op, type Stat } from "../client/index.ts";
import { absolutePath } from "./export/export-format.ts";
import { absence } from "./walk/paced-walk.ts";

const BATCH_SIZE = 200;

/** A znode as it was when it was copied. The path is relative to the root of the copy. */
export interface Copied {
  readonly path: string;
  readonly stat: Pick<Stat, "czxid" | "version" | "aversion">;
}

/** The outcome for one original. Without a reason it is gone. */
export interface Deletion {
  readonly path: string;
  readonly reason: string | undefined;
}

const CHANGED = "it was changed during the move";
const REASONS: Readonly<Record<string, string>> = {
  BADVERSION: CHANGED,
  NOTEMPTY: "it still has children",
  NOAUTH: "you may not delete it",
};

/** Deletes the originals of a copy, children first. An original stays if it or its copy has changed since. */
export async function* deleteCopied(
  client: Client,
  source: string,
  destination: string,
  copied: readonly Copied[],
): AsyncIterable<readonly Deletion[]> {
  const levels: Copied[][] = [];
  for (const each of copied) (levels[each.path.split("/").length] ??= []).push(each);
  for (const level of levels.filter(Boolean).reverse()) {
    while (level.length > 0) {
      await client.sync(source);
      yield await inParallel(level.splice(0, BATCH_SIZE), async ({ path, stat }) => {
        const original = absolutePath(source, path);
        return {
          path: original,
          reason: await deleteOne(client, original, absolutePath(destination, path), stat),
        };
      });
    }
  }
}

async function deleteOne(
  client: Client,
  original: string,
  copy: string,
  { czxid, version, aversion }: Copied["stat"],
): Promise<string | undefined> {
  // A multi checks neither ACL versions nor whether a znode was replaced, so that is done just before it.
  const now = await client.getAcl(original).catch(absence);
  if (now === "NONODE") return undefined;
  if (now === "NOAUTH" || now.stat.czxid !== czxid || now.stat.aversion !== aversion) return CHANGED;
  try {
    await client.multi([op.check(copy, { version: 0 }), op.delete(original, { version })]);
    return undefined;
  } catch (error) {
    if (!(error instanceof KeeperError) || error.index === undefined) throw error;
    if (error.index === 0) return "its copy was changed or deleted";
    if (error.code !== "NONODE" && REASONS[error.code] === undefined) throw error;
    return REASONS[error.code];
  }
}
