import { addWatch } from "./add-watch.ts";
import { auth } from "./auth.ts";
import {
  checkNotExists,
  checkStat,
  filteredList,
  getChildrenPaginated,
  listRecursive,
  listWithData,
} from "./bulk/reads.ts";
import { createIfNotExists, removeRecursive, tryRemove } from "./bulk/writes.ts";
import { check } from "./check.ts";
import { checkWatches } from "./check-watches.ts";
import { closeSession } from "./close-session.ts";
import { create, create2, createContainer, createTTL } from "./create.ts";
import { createSession } from "./create-session.ts";
import { delete as deleteOperation } from "./delete.ts";
import { deleteContainer } from "./delete-container.ts";
import { exists } from "./exists.ts";
import { getACL } from "./get-acl.ts";
import { getAllChildrenNumber } from "./get-all-children-number.ts";
import { getChildren, getChildren2 } from "./get-children.ts";
import { getData } from "./get-data.ts";
import { getEphemerals } from "./get-ephemerals.ts";
import { multi, multiRead } from "./multi.ts";
import type { Operation, OperationCounter } from "./operation.ts";
import { ping } from "./ping.ts";
import { reconfig } from "./reconfig.ts";
import { removeWatches } from "./remove-watches.ts";
import { sasl } from "./sasl.ts";
import { setACL } from "./set-acl.ts";
import { setData } from "./set-data.ts";
import { setWatches, setWatches2 } from "./set-watches.ts";
import { sync } from "./sync.ts";
import { whoAmI } from "./who-am-i.ts";

/** All operations, keyed by their ZooKeeper names. Those in `bulk/` are extensions that Apache does not have. */
export const OPERATIONS = {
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
  check,
  multi,
  create2,
  reconfig,
  checkWatches,
  removeWatches,
  createContainer,
  deleteContainer,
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
  createSession,
  closeSession,
} as const satisfies Readonly<Record<string, Operation>>;

type Operations = typeof OPERATIONS;
/** ZooKeeper's name for an operation. */
export type OperationName = keyof Operations;
/** The name of a metric that counts operations. `mntr` prints it with the prefix `zk_`. */
export type OperationCounterName = NonNullable<Operations[OperationName]["counter"]>["name"];
/** What the audit log calls an operation. */
export type AuditedOperation = NonNullable<Operations[OperationName]["audit"]>;

/** An entry of {@link OPERATIONS}, with its counter and audit names narrowed to the known values. */
export interface KnownOperation extends Operation {
  readonly counter: (OperationCounter & { readonly name: OperationCounterName }) | null;
  readonly audit: AuditedOperation | null;
}
