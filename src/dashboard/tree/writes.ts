import { splitAclEntry } from "../../actions/acl-entry.ts";
import { IncompleteError } from "../../actions/action-error.ts";
import { checkDeletable, deleteSubtree } from "../../actions/delete.ts";
import { guardedMulti } from "../../actions/guarded-multi.ts";
import { checkedTypedAcl, planAclChange, writeAcls } from "../../actions/set-acl.ts";
import { aclFromEntries } from "../../actions/znode-values.ts";
import { type ACL, type Client, op, type Stat } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { zxidText } from "../../protocol/zxid.ts";
import { CallRejectedError, failureOf } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import { type AclProgress, EXAMPLES_MAX } from "../shared/api.ts";
import { incompleteText } from "../shared/page-import.ts";
import type { Work } from "../work.ts";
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
  }
  return checkedTypedAcl(aclFromEntries(entries), path);
}

/** A znode that was deleted and created again starts at version 0, so the version check alone would not notice. */
export async function checkUnchanged(
  client: Client,
  seen: Seen,
  field: "version" | "aversion",
): Promise<Stat> {
  await client.sync(seen.path);
  const { stat } = await client.getAcl(seen.path);
  if (zxidText(stat.czxid) !== seen.czxid || stat[field] !== seen.version)
    throw new CallRejectedError(
      "BADVERSION",
      `Another client has changed ${seen.path} in the meantime. Your change was not made. To start from its present state, close this dialog and open it again.`,
    );
  return stat;
}

/** Deletes a znode, or a subtree of any size. Yields how many znodes have been deleted so far. */
export async function* deleteZnodes(
  client: Client,
  seen: Seen,
  scope: "znode" | "subtree",
  work: Work = {},
): AsyncIterable<number> {
  const { path: root, version } = seen;
  checkDeletable(client, root);
  const stat = await checkUnchanged(client, seen, "version");
  if (scope === "znode") {
    await guardedMulti(client, [op.delete(root, { version })], [{ path: root, stat }]).catch(unlessGone);
    yield 1;
    return;
  }
  work.report?.("Checking the subtree");
  yield* withProgress(
    0,
    (onProgress, signal) =>
      deleteSubtree(client, root, { signal, onProgress, czxid: stat.czxid }).catch((error: unknown) => {
        // The usual advice to repeat an incomplete change would delete what the guard has just spared.
        if (error instanceof IncompleteError && isCode(error.cause, "BADVERSION")) {
          const details = incompleteText(error, `Look at the new ${root} before you delete it.`);
          throw new CallRejectedError(
            "BADVERSION",
            `Another client has replaced ${root} in the meantime. ${details}`,
          );
        }
        if (!isCode(error, "NOAUTH")) throw error;
        throw new CallRejectedError("NOAUTH", `${failureOf(error)!.message} Nothing was deleted.`);
      }),
    work,
  );
}

/** Replaces the ACL of a znode and of everything below it. A znode whose ACL has changed meanwhile keeps that one. */
export function setAclOfSubtree(
  client: Client,
  seen: Seen,
  entries: readonly string[],
  work: Work = {},
): AsyncIterable<AclProgress> {
  const started: AclProgress = { changed: 0, failed: 0, examples: [] };
  return withProgress(
    started,
    async (report, signal) => {
      const acl = aclOf(entries, seen.path);
      const onProgress = (changed: number, total: number): void => {
        if (total > LIMITS.subtreeZnodesMax) throw tooLarge(seen.path, "menagerie acl set -R");
        report({ ...started, changed });
      };
      const targets = await planAclChange(client, seen.path, { signal, onProgress, width: LISTABLE });
      await checkUnchanged(client, seen, "aversion");
      const { changed, rejected } = await writeAcls(client, targets, acl, {
        signal,
        onProgress: (changed) => report({ ...started, changed }),
      });
      report({
        changed,
        failed: rejected.length,
        examples: rejected.slice(0, EXAMPLES_MAX).map(({ path }) => path),
      });
    },
    work,
  );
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
