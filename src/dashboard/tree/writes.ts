import type { ACL, Client } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { zxidText } from "../../protocol/zxid.ts";
import { isMasked, splitAclEntry } from "../../subtree/acl-entry.ts";
import { isServerPath } from "../../subtree/export.ts";
import { aclFromEntries } from "../../subtree/znode-values.ts";
import { CallRejectedError } from "../failure.ts";
import { pacedWalk } from "./walk.ts";

/** The znode that the operator was looking at when they decided on a change. */
export interface Seen {
  readonly path: string;
  readonly czxid: string;
  readonly version: number;
}

/** Decodes base64 strictly. Node would skip what it cannot read, and other bytes would be written. */
export function bytesOf(base64: string, path: string): Buffer {
  const bytes = Buffer.from(base64, "base64");
  if (bytes.toString("base64") !== base64)
    throw new CallRejectedError("BADARGUMENTS", `The data for ${path} is not valid base64.`);
  return bytes;
}

/** Parses entries of the form `scheme:id:perms`. An id may contain commas, as X.509 names do. */
export function aclOf(entries: readonly string[], path: string): ACL[] {
  if (entries.length === 0)
    throw new CallRejectedError("INVALIDACL", `The ACL for ${path} needs at least one entry.`);
  for (const entry of entries) {
    if (splitAclEntry(entry) === undefined)
      throw new CallRejectedError(
        "INVALIDACL",
        `"${entry}" in the ACL for ${path} is not scheme:id:permissions, with permissions from cdrwa.`,
      );
    if (isMasked(entry))
      throw new CallRejectedError(
        "INVALIDACL",
        `"${entry}" in the ACL for ${path} lacks its password hash and would lock that user out. Only users with the admin permission see and export hashes.`,
      );
  }
  return aclFromEntries(entries);
}

/** A znode that was deleted and created again starts at version 0, so the version check alone would not notice. */
export async function checkUnchanged(
  client: Client,
  seen: Seen,
  field: "version" | "aversion",
): Promise<void> {
  await client.sync(seen.path);
  const { stat } = await client.getAcl(seen.path);
  if (zxidText(stat.czxid) !== seen.czxid || stat[field] !== seen.version)
    throw new CallRejectedError(
      "BADVERSION",
      `Somebody else has changed ${seen.path} in the meantime. Your change was not made.`,
    );
}

/** Deletes a znode, or a subtree of any size. Yields how many znodes have been deleted so far. */
export async function* deleteZnodes(
  client: Client,
  seen: Seen,
  scope: "znode" | "subtree",
): AsyncIterable<number> {
  const { path: root, version } = seen;
  if (root === "/" || isServerPath(root))
    throw new CallRejectedError("BADARGUMENTS", `${root} belongs to the servers and cannot be deleted.`);
  await checkUnchanged(client, seen, "version");
  if (scope === "znode") {
    await client.delete(root, { version }).catch(unlessGone);
    yield 1;
    return;
  }
  for await (const { denied } of pacedWalk(client, root, "skip")) {
    if (denied > 0)
      throw new CallRejectedError(
        "NOAUTH",
        `You may not read all znodes below ${root}. Nothing was deleted.`,
      );
    yield 0;
  }
  await checkUnchanged(client, seen, "version");
  yield* deleteSubtree(client, root);
}

/** Yields the progress of a `deleteAll`, and aborts it when the consumer goes away. */
async function* deleteSubtree(client: Client, root: string): AsyncIterable<number> {
  const consumer = new AbortController();
  let deleted = 0;
  let wake = (): void => {};
  const onProgress = (count: number): void => {
    deleted = count;
    wake();
  };
  // A container may vanish with its last child.
  const finished = client
    .deleteAll(root, { signal: consumer.signal, onProgress })
    .catch(unlessGone)
    .then(() => true);
  try {
    for (let isFinished = false; !isFinished; yield deleted)
      isFinished = await Promise.race([
        finished,
        new Promise<false>((resolve) => (wake = () => resolve(false))),
      ]);
  } finally {
    consumer.abort();
  }
}

function unlessGone(error: unknown): void {
  if (!isCode(error, "NONODE")) throw error;
}
