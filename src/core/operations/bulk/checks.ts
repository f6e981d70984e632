// checkNotExists and checkStat. Alone they are reads of the local tree. Inside a multi the leader decides them.
import { ErrorCode } from "../../../protocol/error-code.ts";
import { Int64 } from "../../../protocol/int64.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { CheckStatRequest, type StatPattern } from "../../../protocol/operations/bulk/reads.ts";
import { CheckVersionRequest } from "../../../protocol/operations/check.ts";
import type { Stat } from "../../../protocol/records/data.ts";
import type { TxnBody } from "../../../protocol/txn.ts";
import { Perms } from "../../auth/perms.ts";
import type { ChangeRecord } from "../../pipeline/txns/outstanding-changes.ts";
import { validatePath } from "../../tree/path.ts";
import { NO_NODE } from "../../tree/tree-types.ts";
import { readOperation } from "../define.ts";
import type { PrepareContext, ReadContext } from "../operation.ts";
import { isExpectedVersion } from "../versions.ts";

/** A request of either check. Only checkStat has `stat`. */
interface Check {
  readonly path: string | null;
  readonly version: number;
  readonly stat?: StatPattern;
}

const ANY = -1;
const COMPARED = [
  "czxid",
  "mzxid",
  "ctime",
  "mtime",
  "version",
  "cversion",
  "aversion",
  "dataLength",
  "numChildren",
  "pzxid",
] as const;

/** @param stat that of the znode, or undefined if it does not exist */
function verdict({ version, stat: pattern }: Check, stat: Stat | undefined): ErrorCode {
  const hasVersion = stat !== undefined && isExpectedVersion(version, stat.version);
  if (pattern === undefined) return hasVersion ? ErrorCode.NODEEXISTS : ErrorCode.OK;
  if (stat === undefined) return ErrorCode.NONODE;
  return hasVersion && matches(pattern, stat) ? ErrorCode.OK : ErrorCode.BADVERSION;
}

function matches(pattern: StatPattern, stat: Stat): boolean {
  const { ownerHi: hi, ownerLo: lo } = pattern;
  const hasOwner = (hi === ANY && lo === ANY) || stat.ephemeralOwner.equals(new Int64(hi, lo));
  return hasOwner && COMPARED.every((field) => pattern[field] === ANY || pattern[field] === stat[field]);
}

function readCheck(context: ReadContext, check: Check): ErrorCode {
  if (check.path === null || validatePath(check.path) !== undefined) return ErrorCode.BADARGUMENTS;
  if (!context.mayRead(check.path)) return ErrorCode.NOAUTH;
  const node = context.tree.lookup(check.path);
  if (node === NO_NODE) return verdict(check, undefined);
  return context.allows(node, Perms.READ) ? verdict(check, context.tree.stat(node)) : ErrorCode.NOAUTH;
}

/** Decides either check inside a multi. */
export function prepareBulkCheck(context: PrepareContext, check: Check): TxnBody | ErrorCode {
  const sessionErr = context.checkSession();
  if (sessionErr !== ErrorCode.OK) return sessionErr;
  if (check.path === null || validatePath(check.path) !== undefined) return ErrorCode.BADARGUMENTS;
  if (!context.mayRead(check.path)) return ErrorCode.NOAUTH;
  const node = context.changes.find(check.path);
  if (node !== undefined && !context.accessControl.allows(node.acl, Perms.READ, context.ids))
    return ErrorCode.NOAUTH;
  const err = verdict(check, node && statOf(node));
  return err === ErrorCode.OK ? noEffect(check.path) : err;
}

/** The txn of an operation in a multi that changes nothing. Every server applies a check as a no-op. */
export function noEffect(path: string | null): TxnBody {
  return { type: OpCode.check, path, version: ANY };
}

/** The Stat that clients will see, derived as in `ZnodeReader.stat`. */
function statOf(node: ChangeRecord): Stat {
  const { czxid, mzxid, ctime, mtime, version, aversion, dataLength, numChildren, pzxid } = node;
  const cversion = (2 * node.cversion - numChildren) | 0;
  const ephemeralOwner = node.isEphemeral ? node.ephemeralOwner : Int64.ZERO;
  return {
    czxid,
    mzxid,
    ctime,
    mtime,
    version,
    cversion,
    aversion,
    ephemeralOwner,
    dataLength,
    numChildren,
    pzxid,
  };
}

export const checkNotExists = readOperation("checkNotExists", (context, reader) =>
  readCheck(context, CheckVersionRequest.read(reader)),
);
export const checkStat = readOperation("checkStat", (context, reader) =>
  readCheck(context, CheckStatRequest.read(reader)),
);
