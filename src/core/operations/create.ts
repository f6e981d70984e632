import { markedCounter } from "../../protocol/counter-marker.ts";
import { CONTAINER_OWNER, ttlOwner } from "../../protocol/ephemeral-owner.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { Int64 } from "../../protocol/int64.ts";
import type { JuteReader } from "../../protocol/jute-reader.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { vector } from "../../protocol/record.ts";
import { ACL } from "../../protocol/records/data.ts";
import { isRulePath } from "../../protocol/rules.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import { checkMarkerWrite } from "../access/redaction-writes.ts";
import { isRedactionPath } from "../access/redactions.ts";
import { checkRuleCreate } from "../access/rules/rule-writes.ts";
import { Perms } from "../auth/perms.ts";
import { TREE_FULL, type ZnodeLifetime } from "../memory/txn-growth.ts";
import type { ChangeRecord } from "../pipeline/txns/outstanding-changes.ts";
import { hasSlashAndNoNul, lastSlashOf, sequenceSuffix, validatePath } from "../tree/path.ts";
import type { Prepared } from "../tree/tree-types.ts";
import { checkCreateFlags, isEphemeralFlags, isSequentialFlags } from "./create-flags.ts";
import { writeOperation } from "./define.ts";
import type { PrepareContext, WriteOperation } from "./operation.ts";
import { writeStat } from "./stat-writer.ts";

type CreateName = "create" | "create2" | "createContainer" | "createTTL";
export type CreateType = (typeof OpCode)[CreateName];

/** The arguments shared by the four create operations, whether sent alone or in a multi. */
export interface CreateArguments {
  readonly type: CreateType;
  readonly path: string | null;
  readonly data: Uint8Array | null;
  readonly acl: readonly ACL[] | null;
  readonly flags: number;
  /** The TTL in milliseconds for createTTL, otherwise undefined. */
  readonly ttl: number | undefined;
}

const aclVector = vector(ACL);

function readArguments(type: CreateType, reader: JuteReader): CreateArguments {
  const path = reader.readString();
  const data = reader.readBuffer();
  const acl = aclVector.read(reader);
  const flags = reader.readInt();
  const ttl = type === OpCode.createTTL ? reader.readLong() : undefined;
  return { type, path, data, acl, flags, ttl };
}

/** Returns the parent of a path that contains a slash. For both `/a` and `/` this is the root. */
function parentPath(path: string): string {
  const slash = lastSlashOf(path);
  return slash === 0 ? "/" : path.slice(0, slash);
}

/** Validates a create and records its changes. Returns the txn, or the first error in client-protocol 4.3 order. */
export function prepareCreate(context: PrepareContext, create: CreateArguments): TxnBody | ErrorCode {
  const { flags } = create;
  const flagsErr = checkCreateFlags(flags, create.ttl, context.isExtendedTypesEnabled);
  if (flagsErr !== ErrorCode.OK) return flagsErr;
  const sessionErr = isEphemeralFlags(flags) ? context.checkGlobalSession() : context.checkSession();
  if (sessionErr !== ErrorCode.OK) return sessionErr;
  if (create.path === null) return ErrorCode.MARSHALLINGERROR;
  if (!hasSlashAndNoNul(create.path)) return ErrorCode.BADARGUMENTS;
  const fixed = context.accessControl.fixUp(create.acl, context.ids);
  if ("err" in fixed) return fixed.err;
  if (!context.budget.hasRoomForAcl(create.acl, fixed.acl)) return ErrorCode.INVALIDACL;
  const parent = context.changes.find(parentPath(create.path));
  const path = isSequentialFlags(flags) ? create.path + sequenceSuffix(parent?.sequence ?? 0) : create.path;
  if (!context.mayWrite(path)) return ErrorCode.NOAUTH;
  if (parent === undefined) return ErrorCode.NONODE;
  const isRule = isRulePath(path);
  if (!isRule && !context.accessControl.allows(parent.acl, Perms.CREATE, context.ids))
    return ErrorCode.NOAUTH;
  if (validatePath(path) !== undefined) return ErrorCode.BADARGUMENTS;
  if (context.changes.exists(path)) return ErrorCode.NODEEXISTS;
  if (parent.isEphemeral) return ErrorCode.NOCHILDRENFOREPHEMERALS;
  if (isRedactionPath(path)) {
    const isPersistent = flags === 0 && (create.type === OpCode.create || create.type === OpCode.create2);
    const markerErr = checkMarkerWrite(context, path, create.data, isPersistent);
    if (markerErr !== ErrorCode.OK) return markerErr;
  }
  if (isRule) {
    const ruleErr = checkRuleCreate(
      context,
      path,
      create.data,
      fixed.acl,
      lifetimeOf(create) === "permanent",
    );
    if (ruleErr !== ErrorCode.OK) return ruleErr;
  }
  const dataLength = create.data === null ? 0 : create.data.length;
  // Any client can set a quota, and must not keep an administrator from adding a rule with it.
  if (!isRule && context.exceedsQuota(path, 1, dataLength)) return ErrorCode.QUOTAEXCEEDED;
  if (!context.growth.hasRoomForCreate(path, dataLength, fixed.acl, lifetimeOf(create))) return TREE_FULL;
  return createTxn(create, recordCreate(context, parent, create, path, fixed.acl), parent.sequence);
}

function createTxn(
  create: CreateArguments,
  { path, acl, contentCrc }: ChangeRecord,
  parentCVersion: number,
): TxnBody & Prepared {
  const { type, data } = create;
  switch (type) {
    case OpCode.createContainer:
      return { type, path, data, acl, parentCVersion, contentCrc };
    case OpCode.createTTL:
      return { type, path, data, acl, parentCVersion, ttl: create.ttl ?? 0, contentCrc };
    default:
      return { type, path, data, acl, ephemeral: isEphemeralFlags(create.flags), parentCVersion, contentCrc };
  }
}

function lifetimeOf({ type, flags }: CreateArguments): ZnodeLifetime {
  if (type === OpCode.createContainer) return "container";
  if (type === OpCode.createTTL) return "ttl";
  return isEphemeralFlags(flags) ? "ephemeral" : "permanent";
}

function ownerOf(context: PrepareContext, create: CreateArguments): Int64 {
  if (create.type === OpCode.createContainer) return CONTAINER_OWNER;
  if (create.type === OpCode.createTTL) return ttlOwner(create.ttl ?? 0);
  return isEphemeralFlags(create.flags) ? context.session : Int64.ZERO;
}

function recordCreate(
  context: PrepareContext,
  parent: ChangeRecord,
  create: CreateArguments,
  path: string,
  acl: readonly ACL[],
): ChangeRecord {
  const { changes, zxid, timeMs } = context;
  changes.change(parent);
  parent.sequence = nextSequence(context, parent, path);
  parent.numChildren++;
  // Mirror how the txn is applied: cversion only increases, so a wrapped counter changes nothing (client-protocol 4.6).
  if (parent.sequence > parent.cversion) {
    parent.cversion = parent.sequence;
    parent.pzxid = zxid;
  }
  changes.changed(parent);

  const node = changes.missing(path);
  changes.change(node);
  node.exists = true;
  node.czxid = node.mzxid = node.pzxid = zxid;
  node.ctime = node.mtime = timeMs;
  node.version = node.cversion = node.sequence = node.aversion = 0;
  node.ephemeralOwner = ownerOf(context, create);
  node.isEphemeral = create.type !== OpCode.createContainer && isEphemeralFlags(create.flags);
  node.numChildren = 0;
  node.acl = acl;
  node.data = create.data;
  node.dataLength = create.data === null ? 0 : create.data.length;
  changes.changed(node);
  return node;
}

function createOperation(name: CreateName): WriteOperation {
  const type = OpCode[name];
  return writeOperation(name, {
    prepare: (context, reader) => prepareCreate(context, readArguments(type, reader)),
    respond(result, body) {
      body.writeString(result.path);
      if (type !== OpCode.create) writeStat(body, result.stat!);
    },
  });
}

/** Creates a znode and replies with its path. The three variants below also reply with its Stat. */
export const create = createOperation("create");
export const create2 = createOperation("create2");
export const createContainer = createOperation("createContainer");
export const createTTL = createOperation("createTTL");

/** The parent's counter after a create. A marker raises it only for an administrator, because it can exhaust it. */
function nextSequence(context: PrepareContext, parent: ChangeRecord, path: string): number {
  const next = (parent.sequence + 1) | 0;
  const marked = markedCounter(path);
  if (marked === undefined || next < 0 || marked <= next) return next;
  return context.accessControl.allows(parent.acl, Perms.ADMIN, context.ids) ? marked : next;
}
