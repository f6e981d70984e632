import { type BulkMultiOp, isBulkWriteOp, readBulkMulti } from "../../protocol/bulk-multi.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import type { JuteWriter } from "../../protocol/jute-writer.ts";
import { type MultiOp, writeMultiEnd, writePartHeader } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import { TREE_FULL } from "../memory/txn-growth.ts";
import type { TxnResult } from "../tree/tree-types.ts";
import { noEffect, prepareBulkCheck } from "./bulk/checks.ts";
import { prepareCreateIfNotExists, prepareTryRemove } from "./bulk/conditional-writes.ts";
import { prepareRemoveRecursive } from "./bulk/remove-recursive.ts";
import { prepareCheck } from "./check.ts";
import { type CreateArguments, prepareCreate } from "./create.ts";
import { areKnownFlags, CreateFlags, isTtlFlags } from "./create-flags.ts";
import { writeOperation } from "./define.ts";
import { prepareDelete } from "./delete.ts";
import type { PrepareContext } from "./operation.ts";
import { prepareSetData } from "./set-data.ts";
import { writeStat } from "./stat-writer.ts";

type CreateOp = Extract<MultiOp, { readonly acl: unknown }>;

/**
 * Normalizes a create inside a multi (client-protocol 3.3). The container flag turns any create into createContainer. A
 * createTTL without TTL flags becomes a plain create, so unknown flags in it fail as that operation's own error.
 * @throws JuteError if the ACL is null or the flags are invalid for the opcode, which rejects the whole multi
 */
function createArguments(op: CreateOp): CreateArguments {
  const { path, data, acl, flags } = op;
  if (!areKnownFlags(flags) && op.type !== OpCode.createTTL)
    throw new JuteError(`create flags ${flags} in a multi`);
  if (acl === null) throw new JuteError("a create without ACL in a multi");
  if (isTtlFlags(flags)) {
    if (op.type !== OpCode.createTTL) throw new JuteError(`create flags ${flags} without a ttl in a multi`);
    return { type: op.type, path, data, acl, flags, ttl: op.ttl };
  }
  let type: CreateArguments["type"] = op.type === OpCode.createTTL ? OpCode.create : op.type;
  if (flags === CreateFlags.container) type = OpCode.createContainer;
  return { type, path, data, acl, flags, ttl: undefined };
}

type Part = CreateArguments | Exclude<BulkMultiOp, CreateOp>;

/** Normalizes one operation of a multi. @throws JuteError for a null path, which fails the whole multi as in Apache */
function toPart(op: BulkMultiOp): Part {
  if (op.path === null) throw new JuteError("a part without path in a multi");
  switch (op.type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      return createArguments(op);
    default:
      return op;
  }
}

function preparePart(context: PrepareContext, part: Part): TxnBody | ErrorCode {
  switch (part.type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      return prepareCreate(context, part);
    case OpCode.delete:
      return prepareDelete(context, part.path, part.version);
    case OpCode.setData:
      return prepareSetData(context, part.path, part.data, part.version);
    case OpCode.check:
      return prepareCheck(context, part.path, part.version);
    case OpCode.checkNotExists:
    case OpCode.checkStat:
      return prepareBulkCheck(context, part);
    case OpCode.createIfNotExists:
      return prepareCreateIfNotExists(context, part);
    case OpCode.tryRemove:
      return prepareTryRemove(context, part);
    case OpCode.removeRecursive:
      return prepareRemoveRecursive(context, part);
    default:
      throw new JuteError(`operation type ${part.type} in a multi`);
  }
}

function rollBack({ changes, growth }: PrepareContext): void {
  changes.rollback();
  growth.reset();
}

function errorPart(err: ErrorCode): TxnBody {
  return { type: OpCode.error, err };
}

/**
 * Runs several writes atomically under one zxid (client-protocol 3.3). When an operation fails, the changes of the
 * earlier ones are rolled back, and it and all later ones become errors. The txn is still logged and replied to.
 */
export const multi = writeOperation("multi", {
  prepare(context, reader) {
    const request = readBulkMulti(reader);
    if (request.kind === "read") throw new JuteError("reads in a multi");
    const parts = request.ops.map(toPart);
    const txns: TxnBody[] = [];
    let hasFailed = false;
    context.changes.begin();
    context.growth.beginMulti();
    /** The first operation after which the multi has grown the tree. */
    let grownAt = -1;
    for (const part of parts) {
      if (hasFailed) {
        txns.push(errorPart(ErrorCode.RUNTIMEINCONSISTENCY));
        continue;
      }
      const prepared = preparePart(context, part);
      if (typeof prepared === "number") {
        rollBack(context);
        hasFailed = true;
        txns.push(errorPart(prepared));
      } else {
        if (grownAt < 0 && context.growth.bytes > 0) grownAt = txns.length;
        txns.push(asLogged(prepared));
      }
    }
    if (!hasFailed && !context.growth.hasRoomForMulti()) {
      rollBack(context);
      hasFailed = true;
      txns.fill(errorPart(ErrorCode.RUNTIMEINCONSISTENCY), grownAt)[grownAt] = errorPart(TREE_FULL);
    }
    if (!hasFailed) context.changes.commit();
    if (!txns.some(({ type }) => type === OpCode.multi)) return { type: OpCode.multi, txns };
    // A multi cannot be nested, so the deletes of a removeRecursive take its place. A failed multi keeps one txn for
    // each operation, because its results are matched by position.
    const flat = txns.flatMap((txn, at) => {
      if (txn.type !== OpCode.multi) return txn;
      return hasFailed ? noEffect(parts[at]!.path) : txn.txns;
    });
    return { type: OpCode.multi, txns: flat };
  },
  respond(result, body, _txn, request) {
    const parts = result.parts ?? [];
    if (result.err !== ErrorCode.OK) for (const { err } of parts) writeErrorPart(body, err);
    else if (parts.every(({ type }) => type === OpCode.setData))
      for (const part of parts) writePart(body, part, part.type);
    else writeParts(body, parts, readBulkMulti(request.readRecord()).ops);
    writeMultiEnd(body);
  },
});

/**
 * Logs a create2 as a create. They have the same effect, and Apache 3.8.0 and 3.8.1 silently skip a create2 inside a
 * multi, whether it comes from the leader or from the log. The reply takes the original opcode from the request.
 */
function asLogged(txn: TxnBody): TxnBody {
  return txn.type === OpCode.create2 ? { ...txn, type: OpCode.create } : txn;
}

/** Writes the results of a successful multi. Several operations are logged as the same txn, so it needs the request. */
function writeParts(body: JuteWriter, parts: readonly TxnResult[], ops: readonly BulkMultiOp[]): void {
  for (let at = 0, index = 0; at < parts.length; at++, index++) {
    const op = ops[index];
    const part = parts[at]!;
    if (op === undefined || !isBulkWriteOp(op)) {
      writePart(body, part, part.type === OpCode.create && op?.type === OpCode.create2 ? op.type : part.type);
      continue;
    }
    writePartHeader(body, op.type, ErrorCode.OK);
    if (op.type === OpCode.createIfNotExists) body.writeString(op.path);
    // The txns of a removeRecursive end with the one for its own path.
    if (op.type === OpCode.removeRecursive) while (at < parts.length && parts[at]!.path !== op.path) at++;
  }
}

function writeErrorPart(body: JuteWriter, err: number): void {
  writePartHeader(body, OpCode.error, err);
  body.writeInt(err);
}

function writePart(body: JuteWriter, part: TxnResult, type: number): void {
  switch (type) {
    case OpCode.create:
      writePartHeader(body, OpCode.create, ErrorCode.OK);
      body.writeString(part.path);
      break;
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      writePartHeader(body, OpCode.create2, ErrorCode.OK);
      body.writeString(part.path);
      writeStat(body, part.stat!);
      break;
    case OpCode.setData:
      writePartHeader(body, OpCode.setData, ErrorCode.OK);
      writeStat(body, part.stat!);
      break;
    default:
      writePartHeader(body, type, ErrorCode.OK);
  }
}
