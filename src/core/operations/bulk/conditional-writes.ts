// createIfNotExists and tryRemove: an ordinary create or delete, or a success without effect.
import { ErrorCode } from "../../../protocol/error-code.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import type { ValueOf } from "../../../protocol/record.ts";
import { CreateRequest, DeleteRequest } from "../../../protocol/records/proto.ts";
import type { TxnBody } from "../../../protocol/txn.ts";
import { Perms } from "../../auth/perms.ts";
import { parentOf, ROOT_PATH, validatePath } from "../../tree/path.ts";
import { prepareCreate } from "../create.ts";
import { areKnownFlags, CreateFlags, isSequentialFlags, isTtlFlags } from "../create-flags.ts";
import { writeOperation } from "../define.ts";
import { prepareDelete } from "../delete.ts";
import type { PrepareContext } from "../operation.ts";
import { noEffect } from "./checks.ts";

/** The ACL of the request is not examined if the znode exists. */
export function prepareCreateIfNotExists(
  context: PrepareContext,
  { path, data, acl, flags }: ValueOf<typeof CreateRequest>,
): TxnBody | ErrorCode {
  const sessionErr = context.checkSession();
  if (sessionErr !== ErrorCode.OK) return sessionErr;
  if (path === null || validatePath(path) !== undefined) return ErrorCode.BADARGUMENTS;
  if (!context.mayWrite(path)) return ErrorCode.NOAUTH;
  const parent = context.changes.find(parentOf(path) ?? ROOT_PATH);
  if (parent === undefined) return ErrorCode.NONODE;
  if (!context.accessControl.allows(parent.acl, Perms.CREATE, context.ids)) return ErrorCode.NOAUTH;
  if (parent.isEphemeral) return ErrorCode.NOCHILDRENFOREPHEMERALS;
  if (!areKnownFlags(flags) || isSequentialFlags(flags) || isTtlFlags(flags)) return ErrorCode.BADARGUMENTS;
  if (context.changes.exists(path)) return noEffect(path);
  const type = flags === CreateFlags.container ? OpCode.createContainer : OpCode.create;
  return prepareCreate(context, { type, path, data, acl, flags, ttl: undefined });
}

export function prepareTryRemove(
  context: PrepareContext,
  { path, version }: ValueOf<typeof DeleteRequest>,
): TxnBody | ErrorCode {
  if (validatePath(path) !== undefined) return ErrorCode.BADARGUMENTS;
  const prepared = prepareDelete(context, path, version);
  const isTolerated =
    prepared === ErrorCode.NONODE || prepared === ErrorCode.BADVERSION || prepared === ErrorCode.NOTEMPTY;
  return isTolerated ? noEffect(path) : prepared;
}

/** A check is not a txn by itself, so a lone operation without effect is logged as an empty multi. */
export function alone(prepared: TxnBody | ErrorCode): TxnBody | ErrorCode {
  return typeof prepared !== "number" && prepared.type === OpCode.check
    ? { type: OpCode.multi, txns: [] }
    : prepared;
}

export const createIfNotExists = writeOperation("createIfNotExists", {
  prepare: (context, reader) => alone(prepareCreateIfNotExists(context, CreateRequest.read(reader))),
  respond(_result, body, _txn, request) {
    body.writeString(request.readRecord().readString());
  },
});

export const tryRemove = writeOperation("tryRemove", {
  prepare: (context, reader) => alone(prepareTryRemove(context, DeleteRequest.read(reader))),
  respond() {},
});
