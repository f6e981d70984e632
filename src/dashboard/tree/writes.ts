import { isMasked, splitAclEntry } from "../../actions/acl-entry.ts";
import { isExported, isServerPath } from "../../actions/export/export.ts";
import { pacedWalk } from "../../actions/walk/paced-walk.ts";
import { aclFromEntries } from "../../actions/znode-values.ts";
import { inParallel } from "../../base/concurrency.ts";
import type { ACL, Client } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { zxidText } from "../../protocol/zxid.ts";
import { CallRejectedError } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import { PATHS_MAX } from "../shared/api.ts";
import { type AclProgress, EXAMPLES_MAX } from "../shared/tree-api.ts";
import { LISTABLE } from "./reads.ts";
import { withProgress } from "./with-progress.ts";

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
      `Another client has changed ${seen.path} in the meantime. Your change was not made.`,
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
  for await (const { denied } of pacedWalk(client, root, { ...LISTABLE, onExceeded() {} })) {
    if (denied > 0)
      throw new CallRejectedError(
        "NOAUTH",
        `You may not read all znodes below ${root}. Nothing was deleted.`,
      );
    yield 0;
  }
  await checkUnchanged(client, seen, "version");
  // A container may vanish with its last child.
  yield* withProgress((onProgress, signal) =>
    client.deleteAll(root, { signal, onProgress }).catch(unlessGone),
  );
}

/** Replaces the ACL of a znode and of everything below it. A znode whose ACL has changed meanwhile keeps that one. */
export async function* setAclOfSubtree(
  client: Client,
  seen: Seen,
  entries: readonly string[],
): AsyncIterable<AclProgress> {
  const { path: root } = seen;
  const acl = aclOf(entries, root);
  // The new ACL may forbid listing, so the whole subtree is listed first.
  const below: { path: string; aversion: number }[] = [];
  for await (const { found, denied } of pacedWalk(client, root, LISTABLE)) {
    if (denied > 0)
      throw new CallRejectedError(
        "NOAUTH",
        `You may not read all znodes below ${root}. Nothing was changed.`,
      );
    for (const { path, stat } of found)
      if (path !== root && isExported(root, path)) below.push({ path, aversion: stat.aversion });
    if (below.length > LIMITS.subtreeZnodesMax) throw tooLarge(root, "setAcl -R in the shell");
    yield { changed: 0, failed: 0, examples: [] };
  }
  await checkUnchanged(client, seen, "aversion");
  await client.setAcl(root, acl, { aversion: seen.version });
  let [changed, failed] = [1, 0];
  const examples: string[] = [];
  do {
    await inParallel(below.splice(0, PATHS_MAX), async ({ path, aversion }) => {
      try {
        await client.setAcl(path, acl, { aversion });
        changed++;
      } catch (error) {
        if (!isCode(error, "NOAUTH") && !isCode(error, "BADVERSION")) return unlessGone(error);
        if (failed++ < EXAMPLES_MAX) examples.push(path);
      }
    });
    yield { changed, failed, examples: [...examples] };
  } while (below.length > 0);
}

/** The error for a subtree that the dashboard would have to hold in memory. */
export function tooLarge(path: string, alternative: string): CallRejectedError {
  const limits = `${LIMITS.subtreeZnodesMax} znodes or ${LIMITS.subtreeBytesMax >> 20} MiB`;
  return new CallRejectedError(
    "TOOLARGE",
    `${path} exceeds the dashboard's limit of ${limits}. Nothing was changed. Use ${alternative}.`,
  );
}

function unlessGone(error: unknown): void {
  if (!isCode(error, "NONODE")) throw error;
}
