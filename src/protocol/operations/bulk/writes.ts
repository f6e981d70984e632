// The writes that ClickHouse Keeper adds to the protocol (docs/reference/bulk-operations.md). None has a txn of its own: they are
// logged as Apache's creates and deletes.
import { CreateRequest, CreateResponse, create, create2 } from "../create.ts";
import { DeleteRequest, delete as deleteOperation } from "../delete.ts";
import type { Operation } from "../operation.ts";
import { SubtreeRequest } from "./reads.ts";

const DELETE = {
  kind: "write",
  counter: deleteOperation.counter,
  cons: deleteOperation.cons,
  audit: deleteOperation.audit,
  reply: null,
} as const;

/** Creates a znode, and succeeds without effect if it exists. */
export const createIfNotExists = {
  opcode: 502,
  kind: "write",
  counter: create.counter,
  cons: create.cons,
  audit: create.audit,
  request: CreateRequest,
  reply: CreateResponse,
  write: create2.write,
} as const satisfies Operation;

/** Deletes a znode and its descendants atomically. */
export const removeRecursive = {
  ...DELETE,
  opcode: 503,
  request: SubtreeRequest,
} as const satisfies Operation;

/** Deletes a znode, and succeeds without effect if it is missing, has another version or has children. */
export const tryRemove = { ...DELETE, opcode: 505, request: DeleteRequest } as const satisfies Operation;
