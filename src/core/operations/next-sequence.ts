import { markedCounter } from "../../protocol/counter-marker.ts";
import { Perms } from "../auth/perms.ts";
import type { ChangeRecord } from "../pipeline/txns/outstanding-changes.ts";
import type { PrepareContext } from "./operation.ts";

/** The parent's counter after a create. A marker raises it only for an administrator, because it can exhaust it. */
export function nextSequence(context: PrepareContext, parent: ChangeRecord, path: string): number {
  const next = (parent.sequence + 1) | 0;
  const marked = markedCounter(path);
  if (marked === undefined || next < 0 || marked <= next) return next;
  return context.accessControl.allows(parent.acl, Perms.ADMIN, context.ids) ? marked : next;
}
