// The requests behind `du`, `find`, guarded deletions and updates. They are not part of the public client.
import { reasonFor } from "../../base/setting-problem.ts";
import type { Data } from "../../protocol/argument-schemas.ts";
import type { BulkMultiOp } from "../../protocol/bulk-multi.ts";
import {
  type GuardedZnode,
  type ScanPage,
  type ScanRequest,
  scanPath,
  type ZnodeIdentity,
} from "../../protocol/children-scan.ts";
import { isCode } from "../../protocol/is-code.ts";
import type { MultiResult } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { withoutChroot } from "../../protocol/path.ts";
import type { Stat } from "../../protocol/records/data.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { CallContext } from "../call-context.ts";
import type { CallOptions } from "../call-options.ts";
import { withChroot } from "../client-paths.ts";
import { KeeperError, MisuseError } from "../errors.ts";
import { Call } from "../machine/call.ts";
import type { WriteResult } from "../multi-op.ts";
import { wireOp, writeResults } from "../multi-op.ts";
import { normalized, op, type WriteOp } from "../operations.ts";
import type { GetResult } from "../types.ts";
import { NOT_OFFERED } from "./server-offer.ts";

const UNCHECKED = {
  mzxid: -1,
  ctime: -1,
  mtime: -1,
  ownerHi: -1,
  ownerLo: -1,
  dataLength: -1,
  numChildren: -1,
  pzxid: -1,
};

/** Resolves with undefined if the server has no scans. */
export async function scanChildren(
  { client: { chroot }, dispatcher }: CallContext,
  request: ScanRequest,
  options: CallOptions,
): Promise<ScanPage | undefined> {
  try {
    const call = new Call(OpCode.getData, scanPath({ ...request, path: withChroot(chroot, request.path) }));
    const { data } = await dispatcher.submit<GetResult>(call, options);
    const page: ScanPage = JSON.parse(new TextDecoder().decode(data!));
    const { count, paths } = page.denied;
    return { ...page, denied: { count, paths: paths.map((path) => withoutChroot(path, chroot)) } };
  } catch (error) {
    if (isCode(error, "NONODE", "BADARGUMENTS")) return undefined;
    throw error;
  }
}

/**
 * Deletes znodes, children first, in a txn that compares their guarded fields and also makes `writes`. Resolves with
 * its zxid, or with undefined if the server has no checkStat.
 * @throws KeeperError with the path of the first znode that differs
 */
export async function deleteUnchanged(
  context: CallContext,
  znodes: readonly GuardedZnode[],
  writes: readonly WriteOp[],
  options: CallOptions,
): Promise<Zxid | undefined> {
  const deletes = znodes.map(({ path, version }) => op.delete(path, { version }));
  return (await multiIfUnchanged(context, [...deletes, ...writes], znodes, options))?.zxid;
}

/**
 * Like a `set` with a version, but it also fails with BADVERSION if the znode has been created again since the read.
 * A server without checkStat compares only the version. Prefetch the offer with the read, to save a round trip.
 */
export async function setIfUnchanged(
  context: CallContext,
  path: string,
  data: Data,
  { czxid, version }: Pick<Stat, "czxid" | "version">,
  options: CallOptions,
): Promise<Stat> {
  const compared = [{ path, czxid, version, aversion: -1 }];
  const reply = await multiIfUnchanged(context, [op.set(path, data)], compared, options).catch((error) => {
    throw asErrorOfSet(error, path);
  });
  const result = reply?.results[0];
  return result?.type === "set" ? result.stat : context.client.set(path, data, { ...options, version });
}

/** The application has sent no multi, so its errors must not describe one. */
function asErrorOfSet(error: unknown, path: string): unknown {
  if (error instanceof MisuseError && error.settingProblem?.code === "REQUEST_TOO_LARGE") {
    const request = error.settingProblem.request.replace("a multi", () => `an update of ${path}`);
    const { message, problem } = reasonFor({ ...error.settingProblem, request, isMulti: false });
    return new MisuseError(message).withProblem(problem);
  }
  if (!(error instanceof KeeperError) || error.index === undefined) return error;
  const { code, codeNumber, zxid } = error;
  return new KeeperError({ code, codeNumber, zxid, path, op: "setData" });
}

/**
 * A multi that first compares the given fields of znodes. Resolves with undefined if the server has no checkStat.
 * @throws KeeperError whose index counts the comparisons too
 */
export async function multiIfUnchanged(
  { client: { chroot }, offer }: CallContext,
  operations: readonly WriteOp[],
  znodes: readonly (ZnodeIdentity & { readonly cversion?: number })[],
  options: CallOptions,
): Promise<{ zxid: Zxid; results: WriteResult<WriteOp>[] } | undefined> {
  const plain = operations.map((each) => wireOp(normalized(each), chroot));
  const checks = znodes.map((znode) => statCheck(chroot, znode));
  const call = new Call(OpCode.multi, null, { extra: [...checks, ...plain] });
  // Inside a multi the leader decides a checkStat, so it depends on the offer of the bulk writes.
  const results = await offer.submit<readonly MultiResult[]>(call, options, OpCode.tryRemove);
  if (results === NOT_OFFERED) return undefined;
  const guarded = znodes.map(({ path, version }) => op.delete(path, { version }));
  const all = writeResults([...guarded, ...operations], results, chroot, call.zxid);
  return { zxid: call.zxid, results: all.slice(znodes.length) };
}

/** The operation that compares a znode within a txn. A field of -1 is not compared. */
export function statCheck(
  chroot: string,
  { path, czxid, version, cversion = -1, aversion }: ZnodeIdentity & { readonly cversion?: number },
): BulkMultiOp {
  const stat = { ...UNCHECKED, czxid, version, cversion, aversion };
  return { type: OpCode.checkStat, path: withChroot(chroot, path), version, stat };
}
