import { ErrorCode } from "../../../protocol/error-code.ts";
import { OpCode, opName } from "../../../protocol/opcode.ts";
import { CONFIG_PATH } from "../../../protocol/path.ts";
import { isRulePath } from "../../../protocol/rules.ts";
import type { ClientAccess } from "../../access/rules/client-access.ts";
import { ownerAt } from "../../access/rules/own-ephemerals.ts";
import { isSequentialFlags } from "../../operations/create-flags.ts";
import { failedMulti } from "../../operations/trial.ts";
import { NO_NODE } from "../../tree/tree-types.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { releasesEphemerals } from "./lock-release.ts";
import { firstPathOf, isSentByLibrary, partsOfRequest, type RequestPart } from "./request-paths.ts";

/** Whether {@link checkRules} has anything to do. */
export function needsCheck(
  { makesTxns }: Context,
  { operation }: Request,
  { blocks, set }: ClientAccess,
): boolean {
  return blocks.length > 0 || (!makesTxns && set.deniesWrites && operation.kind === "write");
}

/**
 * Rejects what the rules deny before it enters the pipeline: the requests of a blocked client, and on a learner the
 * writes to a restricted subtree, which an Apache leader would accept. Everything else is checked by its
 * operation. Returns the request to pass on.
 */
export function checkRules(context: Context, request: Request, connection: Connection): Request {
  const { makesTxns, rules } = context;
  const access = rules.accessOf(connection, request.ids, connection.sessionId);
  if (access.blocks.length > 0) {
    if (passesBlock(context, request, access)) return request;
    const isBlocked = access.isBlocked(
      opName(request.operation.type) ?? "",
      firstPathOf(request),
      rules.count,
    );
    if (isBlocked) request.rejection = ErrorCode.NOAUTH;
  }
  const isForwarded = !makesTxns && request.operation.kind === "write" && request.rejection === ErrorCode.OK;
  if (!isForwarded || access.isAdministrator || access.set.restrictions.length === 0) return request;
  const parts = partsOfRequest(request);
  if (parts[0]!.type === undefined) {
    // Another implementation might find a write in what we cannot decode.
    request.rejection = ErrorCode.MARSHALLINGERROR;
    return request;
  }
  const deniedAt = parts.findIndex((part) => !isPermitted(context, access, part));
  if (deniedAt < 0) return request;
  const kept = request.keep();
  kept.rejection = ErrorCode.NOAUTH;
  if (kept.operation.type === OpCode.multi)
    kept.collected = {
      events: [],
      body: failedMulti(parts.length, deniedAt, ErrorCode.NOAUTH),
      err: ErrorCode.OK,
    };
  return kept;
}

/** What a blocked client may still do. */
function passesBlock(
  { accessControl, database: { tree } }: Context,
  request: Request,
  access: ClientAccess,
): boolean {
  const { kind, type } = request.operation;
  // The HTTP API logs in with whoAmI, and a caller who could not would lose its lease.
  if (type === OpCode.whoAmI || type === OpCode.getEphemerals) return true;
  if (isSentByLibrary(request) || releasesEphemerals(request, tree, accessControl)) return true;
  const passes = ({ path }: RequestPart): boolean =>
    path !== undefined &&
    ((access.managesRules && isRulePath(path)) ||
      (kind === "read" && ownerAt(tree, path)?.equals(access.session) === true));
  return (
    (access.managesRules || tree.ephemeralCountOf(access.session) > 0) &&
    partsOfRequest(request).every(passes)
  );
}

function isPermitted({ database, rules }: Context, access: ClientAccess, part: RequestPart): boolean {
  const { type, flags = 0 } = part;
  const path = type === OpCode.reconfig ? CONFIG_PATH : part.path;
  if (path === undefined) return true;
  switch (type) {
    case OpCode.check:
    case OpCode.checkNotExists:
    case OpCode.checkStat:
      return access.may("read", path, rules.count);
    case OpCode.removeRecursive:
      return access.mayWriteAll(path, rules.count);
    case OpCode.delete:
    case OpCode.tryRemove: {
      if (access.may("write", path)) break;
      const node = database.tree.lookup(path);
      if (node !== NO_NODE && database.tree.ephemeralOwner(node).equals(access.session)) return true;
    }
  }
  // Only the leader knows the sequence number.
  return access.may("write", isSequentialFlags(flags) ? `${path}0` : path, rules.count);
}
