import { OpCode } from "../../protocol/opcode.ts";
import type { ChangeRecord } from "../pipeline/txns/outstanding-changes.ts";
import { BULK_DELETION_MIN } from "../tree/observed-rows.ts";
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
    // The list is optional: without it, each server finds the same ephemerals in its own tree (storage-formats 3.6).
    const paths2Delete = context.listsEphemeralsInCloseSession ? listIfRoom(context) : null;
    recordDeletes(context);
    return { type: OpCode.closeSession, paths2Delete };
  },
  respond() {},
});

/** A large session is measured first, because building a list that does not fit would take longer than the deletion. */
function listIfRoom({ budget, changes, session, tree }: PrepareContext): string[] | null {
  const count = tree.ephemeralCountOf(session);
  if (count >= BULK_DELETION_MIN && tree.ephemeralPathCharsOf(session) > budget.listCharsMax(count))
    return null;
  return budget.listIfRoom(changes.ephemeralsOf(session));
}

/** Changes each parent once, however many children it loses, because each change digests all of its data again. */
function recordDeletes(context: PrepareContext): void {
  const { changes, session, tree, zxid } = context;
  const parents = new Map<TextKey, { readonly record: ChangeRecord; lost: number }>();
  const lose = (parentPath: string, lost: number): void => {
    const key = textKeyOf(parentPath);
    const parent = parents.get(key);
    const record = parent?.record ?? changes.find(parentPath);
    if (record !== undefined) parents.set(key, { record, lost: lost + (parent?.lost ?? 0) });
  };
  for (const [row, lost] of changes.removeUnrecordedEphemerals(session)) lose(tree.pathOf(row), lost);
  for (const node of changes.recordedEphemeralsOf(session)) {
    lose(parentOf(node.path)!, 1);
    recordGone(context, node);
  }
  for (const { record, lost } of parents.values()) {
    changes.change(record);
    record.numChildren -= lost;
    if (zxid > record.pzxid) record.pzxid = zxid;
    changes.changed(record);
  }
}
