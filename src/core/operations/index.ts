import type { OpName } from "../../protocol/opcode.ts";
import { byOpcode } from "../../protocol/operations/by-opcode.ts";
import { addWatch } from "./add-watch.ts";
import { auth } from "./auth.ts";
import { checkNotExists, checkStat } from "./bulk/checks.ts";
import { getChildrenPaginated } from "./bulk/children-page.ts";
import { createIfNotExists, tryRemove } from "./bulk/conditional-writes.ts";
import { filteredList, listRecursive, listWithData } from "./bulk/lists.ts";
import { removeRecursive } from "./bulk/remove-recursive.ts";
import { checkWatches } from "./check-watches.ts";
import { closeSession } from "./close-session.ts";
import { create, create2, createContainer, createTTL } from "./create.ts";
import { delete as deleteOperation } from "./delete.ts";
import { exists } from "./exists.ts";
import { getACL } from "./get-acl.ts";
import { getAllChildrenNumber } from "./get-all-children-number.ts";
import { getChildren, getChildren2 } from "./get-children.ts";
import { getData } from "./get-data.ts";
import { getEphemerals } from "./get-ephemerals.ts";
import { multi } from "./multi.ts";
import { multiRead } from "./multi-read.ts";
import type { ServerOperation } from "./operation.ts";
import { oversize } from "./oversize.ts";
import { ping } from "./ping.ts";
import { reconfig } from "./reconfig.ts";
import { removeWatches } from "./remove-watches.ts";
import { sasl } from "./sasl.ts";
import { setACL } from "./set-acl.ts";
import { setData } from "./set-data.ts";
import { setWatches, setWatches2 } from "./set-watches.ts";
import { sync } from "./sync.ts";
import { whoAmI } from "./who-am-i.ts";

/**
 * Opcodes that clients may not send. The server replies UNIMPLEMENTED and closes the connection. `check` is valid only
 * inside a multi, and createSession and deleteContainer are internal (client-protocol 3.2, 15 #4 to #6).
 */
export type NotForClients = "notification" | "error" | "check" | "createSession" | "deleteContainer";

/** Every operation that a client may request. The compiler requires each opcode here or in `NotForClients`. */
export const SERVED_OPERATIONS: Readonly<Record<Exclude<OpName, NotForClients>, ServerOperation>> = {
  create,
  delete: deleteOperation,
  exists,
  getData,
  setData,
  getACL,
  setACL,
  getChildren,
  sync,
  ping,
  getChildren2,
  multi,
  create2,
  reconfig,
  checkWatches,
  removeWatches,
  createContainer,
  createTTL,
  multiRead,
  auth,
  setWatches,
  sasl,
  getEphemerals,
  getAllChildrenNumber,
  setWatches2,
  addWatch,
  whoAmI,
  getChildrenPaginated,
  filteredList,
  checkNotExists,
  createIfNotExists,
  removeRecursive,
  checkStat,
  tryRemove,
  listWithData,
  listRecursive,
  closeSession,
};

const served = new Map<number, ServerOperation>(
  Object.values(SERVED_OPERATIONS).map((each) => [each.type, each]),
);

const servedOf = byOpcode(({ opcode }) => served.get(opcode));

/** The operation of an opcode; undefined when clients may not send it. */
export function operationOf(opcode: number): ServerOperation | undefined {
  return servedOf(opcode) ?? (opcode === oversize.type ? oversize : undefined);
}
