import { ANY_VERSION } from "../protocol/any-version.ts";
import { ErrorCode, errorName } from "../protocol/error-code.ts";
import type { MultiOp, MultiResult } from "../protocol/multi.ts";
import { OpCode, opName } from "../protocol/opcode.ts";
import { withoutChroot } from "../protocol/path.ts";
import type { Stat } from "../protocol/records/data.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { OPEN_ACL } from "./acl.ts";
import { dataBytes, withChroot } from "./client-paths.ts";
import { createKind, serverPathOfCreate } from "./create-flags.ts";
import { KeeperError } from "./errors.ts";
import type { CreateOp, DeleteOp, GetOp, ReadOp, SetOp, WriteOp } from "./operations.ts";

/** The result of one operation in a `multi`. */
export type WriteResult<O extends WriteOp> = O extends CreateOp
  ? /** `stat` is null unless the `result` option asks for it. Servers before 3.7.2, 3.8.2 and 3.9 omit it. */ {
      readonly type: "create";
      readonly path: string;
      readonly stat: Stat | null;
    }
  : O extends SetOp
    ? { readonly type: "set"; readonly stat: Stat }
    : O extends DeleteOp
      ? { readonly type: "delete" }
      : { readonly type: "check" };

/** The results of `multi([...])`, in the order of the operations. */
export type WriteResults<T extends readonly WriteOp[]> = {
  -readonly [I in keyof T]: WriteResult<T[I]>;
};

/** The result of a successful read in a `multiRead`. */
export type ReadSuccess<O extends ReadOp> = O extends GetOp
  ? { readonly isOk: true; readonly type: "get"; readonly data: Uint8Array | null; readonly stat: Stat }
  : { readonly isOk: true; readonly type: "children"; readonly children: string[] };

/** The result of one read in a `multiRead`. Each read can fail independently, so check `isOk`. */
export type ReadResult<O extends ReadOp> =
  ReadSuccess<O> | { readonly isOk: false; readonly error: KeeperError };

/** The results of `multiRead([...])`, in the order of the operations. */
export type ReadResults<T extends readonly ReadOp[]> = { -readonly [I in keyof T]: ReadResult<T[I]> };

/** Converts a validated operation to its wire record. */
export function wireOp(operation: WriteOp | ReadOp, chroot: string): MultiOp {
  const path = withChroot(chroot, operation.path);
  switch (operation.type) {
    case "create":
      return wireCreate(operation, serverPathOfCreate(chroot, operation.path, operation.mode));
    case "set":
      return {
        type: OpCode.setData,
        path,
        data: dataBytes(operation.data),
        version: operation.version ?? ANY_VERSION,
      };
    case "delete":
      return { type: OpCode.delete, path, version: operation.version ?? ANY_VERSION };
    case "check":
      return { type: OpCode.check, path, version: operation.version ?? ANY_VERSION };
    case "get":
      return { type: OpCode.getData, path, watch: false };
    case "children":
      return { type: OpCode.getChildren, path, watch: false };
  }
}

function wireCreate({ mode, data, acl = OPEN_ACL, ttlMs, result }: CreateOp, path: string): MultiOp {
  const { op: type, flags } = createKind(mode);
  const fields = { path, data: dataBytes(data), acl, flags };
  if (type === OpCode.createTTL) return { type, ...fields, ttl: ttlMs! };
  // Prefer a plain create to create2, as the Java client does, because every server release supports it in a multi.
  const isPlain = type === OpCode.create2 && result !== "pathAndStat";
  return { type: isPlain ? OpCode.create : type, ...fields };
}

/**
 * Converts the wire results of a multi to the public result types.
 * @throws KeeperError with the code, path and index of the operation that failed
 */
export function writeResults(
  operations: readonly WriteOp[],
  results: readonly MultiResult[],
  chroot: string,
  zxid: Zxid,
): WriteResult<WriteOp>[] {
  const failed = results.findIndex(
    (r) => r.type === OpCode.error && r.err !== ErrorCode.OK && r.err !== ErrorCode.RUNTIMEINCONSISTENCY,
  );
  const index = failed >= 0 ? failed : results.findIndex((r) => r.type === OpCode.error);
  if (index >= 0) throw failure(operations[index]!, results[index]!, index, zxid);
  return results.map((result, i) => writeResult(operations[i]!, result, chroot));
}

function writeResult(operation: WriteOp, result: MultiResult, chroot: string): WriteResult<WriteOp> {
  switch (result.type) {
    case OpCode.create:
      return { type: "create", path: withoutChroot(result.path ?? "", chroot), stat: null };
    case OpCode.create2:
      return { type: "create", path: withoutChroot(result.path ?? "", chroot), stat: result.stat };
    case OpCode.setData:
      return { type: "set", stat: result.stat };
    default:
      return { type: operation.type === "delete" ? "delete" : "check" };
  }
}

export function readResults(
  operations: readonly ReadOp[],
  results: readonly MultiResult[],
  zxid: Zxid,
): ReadResult<ReadOp>[] {
  return results.map((result, index) => {
    switch (result.type) {
      case OpCode.getData:
        return { isOk: true, type: "get", data: result.data, stat: result.stat };
      case OpCode.getChildren:
        return { isOk: true, type: "children", children: (result.children ?? []).map((name) => name ?? "") };
      default:
        return { isOk: false, error: failure(operations[index]!, result, index, zxid) };
    }
  });
}

function failure(operation: WriteOp | ReadOp, result: MultiResult, index: number, zxid: Zxid): KeeperError {
  const codeNumber = result.type === OpCode.error ? result.err : ErrorCode.RUNTIMEINCONSISTENCY;
  return new KeeperError({
    code: errorName(codeNumber) ?? `CODE${codeNumber}`,
    codeNumber,
    path: operation.path,
    op: opName(OPCODES[operation.type])!,
    zxid,
    index,
  });
}

const OPCODES = {
  create: OpCode.create2,
  set: OpCode.setData,
  delete: OpCode.delete,
  check: OpCode.check,
  get: OpCode.getData,
  children: OpCode.getChildren,
} as const;
