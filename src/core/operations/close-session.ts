import { OpCode } from "../../protocol/opcode.ts";
import type { ChangeRecord } from "../pipeline/txns/outstanding-changes.ts";
import { parentOf } from "../tree/path.ts";
import { type TextKey, textKeyOf } from "../tree/text-key.ts";
import { writeOperation } from "./define.ts";
import { recordGone } from "./delete.ts";
import type { PrepareContext } from "./operation.ts";

/**
 * Closes a session, either at the client's request or because it expired. This one txn deletes all of its ephemeral
 * znodes, including those whose creates are still outstanding (client-protocol 7.2).
 */
export const closeSession = writeOperation("closeSession", {
  prepare(context) {
    context.startClosingSession();
    const paths = context.changes.ephemeralsOf(context.session);
    recordDeletes(context, paths);
    // The list is optional: without it, each server finds the same ephemerals in its own tree (storage-formats 3.6).
    const isListed = context.listsEphemeralsInCloseSession && context.budget.hasRoomForPaths(paths);
    return { type: OpCode.closeSession, paths2Delete: isListed ? paths : null };
  },
  respond() {},
});

/** Changes each parent once, however many children it loses, because each change digests all of its data again. */
function recordDeletes(context: PrepareContext, paths: readonly string[]): void {
  const { changes, zxid } = context;
  const parents = new Map<TextKey, { readonly record: ChangeRecord; lost: number }>();
  for (const path of paths) {
    const node = changes.find(path);
    if (node === undefined) continue;
    const parentPath = parentOf(path)!;
    const key = textKeyOf(parentPath);
    const parent = parents.get(key);
    if (parent !== undefined) parent.lost++;
    else {
      const record = changes.find(parentPath);
      if (record === undefined) continue;
      parents.set(key, { record, lost: 1 });
    }
    recordGone(context, node);
  }
  for (const { record, lost } of parents.values()) {
    changes.change(record);
    record.numChildren -= lost;
    if (zxid > record.pzxid) record.pzxid = zxid;
    changes.changed(record);
  }
}
