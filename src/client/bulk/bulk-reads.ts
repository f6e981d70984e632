import { isCode } from "../../protocol/is-code.ts";
import type { MultiResult } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { ListFilter } from "../../protocol/operations/bulk/reads.ts";
import { childOf } from "../../protocol/path.ts";
import type { CallContext } from "../call-context.ts";
import type { CallOptions } from "../call-options.ts";
import { withChroot } from "../client-paths.ts";
import type { KeeperError } from "../errors.ts";
import { Call } from "../machine/call.ts";
import { type ReadResult, readResults, wireOp } from "../multi-op.ts";
import { type GetOp, op } from "../operations.ts";
import type { ChildrenWithDataResult, ChildWithData } from "./bulk-options.ts";
import { listPages } from "./children-pages.ts";
import { forEachPath, requestBatches } from "./path-batches.ts";
import { NOT_OFFERED } from "./server-offer.ts";

const PAGE_SIZE = 1000;

/** Reads any number of znodes of any size. */
export async function readMany(
  context: CallContext,
  paths: readonly string[],
  options: CallOptions,
): Promise<ReadResult<GetOp>[]> {
  const results: ReadResult<GetOp>[] = [];
  for (const batch of requestBatches(context, paths))
    results.push(...(await getBatch(context, batch, options)));
  return results;
}

/**
 * Uses a multiRead only on a server with bulk reads, because that one fails a reply that is too large for this client.
 * Apache would send it, and the connection would be lost.
 */
async function getBatch(
  context: CallContext,
  paths: readonly string[],
  options: CallOptions,
): Promise<ReadResult<GetOp>[]> {
  const { client, offer } = context;
  if (paths.length > 1) {
    const operations = paths.map(op.get);
    const call = new Call(OpCode.multiRead, null, {
      extra: operations.map((each) => wireOp(each, client.chroot)),
    });
    try {
      const results = await offer.submit<readonly MultiResult[]>(call, options, OpCode.listWithData);
      if (results !== NOT_OFFERED) return readResults(operations, results, call.zxid) as ReadResult<GetOp>[];
    } catch (error) {
      if (!isCode(error, "MARSHALLINGERROR")) throw error;
      const first = await getBatch(context, paths.slice(0, paths.length >> 1), options);
      return first.concat(await getBatch(context, paths.slice(first.length), options));
    }
  }
  return forEachPath(context, paths, async (path): Promise<ReadResult<GetOp>> => {
    try {
      const { data, stat } = await client.get(path, options);
      return { isOk: true, type: "get", data, stat };
    } catch (error) {
      if (isCode(error, "NONODE", "NOAUTH")) return { isOk: false, error: error as KeeperError };
      throw error;
    }
  });
}

/** Reads the children in one request if the server can and the reply fits, and otherwise page by page. */
export async function readChildren(
  context: CallContext,
  path: string,
  options: CallOptions,
): Promise<ChildrenWithDataResult> {
  const serverPath = withChroot(context.client.chroot, path);
  const extra = { path: serverPath, watch: false, filter: ListFilter.all, withStat: true, withData: true };
  try {
    const call = new Call(OpCode.listWithData, serverPath, { extra });
    const result = await context.offer.submit<ChildrenWithDataResult>(call, options);
    if (result !== NOT_OFFERED) return result;
  } catch (error) {
    // After NOAUTH the single reads find out which znode it is.
    if (!isCode(error, "MARSHALLINGERROR", "NOAUTH")) throw error;
  }
  // A child that is deleted and created again is in two pages.
  const children = new Map<string, ChildWithData>();
  let stat: ChildrenWithDataResult["stat"] | undefined;
  for await (const page of listPages(context, path, undefined, PAGE_SIZE, options)) {
    stat ??= page.stat;
    const results = await readMany(
      context,
      page.children.map((name) => childOf(path, name)),
      options,
    );
    for (const [at, result] of results.entries()) {
      const name = page.children[at]!;
      if (result.isOk) children.set(name, { name, data: result.data, stat: result.stat });
      else if (result.error.code !== "NONODE") throw result.error;
    }
  }
  return { children: [...children.values()], stat: stat! };
}
