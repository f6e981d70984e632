import type { MultiResult } from "../../protocol/multi.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { ListFilter } from "../../protocol/operations/bulk/reads.ts";
import { childOf } from "../../protocol/path.ts";
import type { CallOptions } from "../call-options.ts";
import { withChroot } from "../client-paths.ts";
import { Call } from "../machine/call.ts";
import { type ReadResult, readResults, wireOp } from "../multi-op.ts";
import { type GetOp, op } from "../operations.ts";
import { type BulkContext, forEachPath, requestBatches } from "./bulk-context.ts";
import type { ChildrenWithDataResult, ChildWithData } from "./bulk-options.ts";
import { childrenPages } from "./children-pages.ts";
import { hasCode, NOT_OFFERED } from "./server-offer.ts";

const PAGE_SIZE = 1000;

/** Reads any number of znodes of any size. */
export async function getMany(
  context: BulkContext,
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
  context: BulkContext,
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
      if (!hasCode(error, "MARSHALLINGERROR")) throw error;
      const first = await getBatch(context, paths.slice(0, paths.length >> 1), options);
      return first.concat(await getBatch(context, paths.slice(first.length), options));
    }
  }
  return forEachPath(context, paths, async (path): Promise<ReadResult<GetOp>> => {
    try {
      const { data, stat } = await client.get(path, options);
      return { isOk: true, type: "get", data, stat };
    } catch (error) {
      if (hasCode(error, "NONODE", "NOAUTH")) return { isOk: false, error };
      throw error;
    }
  });
}

/** Reads the children in one request if the server can and the reply fits, and otherwise page by page. */
export async function childrenWithData(
  context: BulkContext,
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
    if (!hasCode(error, "MARSHALLINGERROR", "NOAUTH")) throw error;
  }
  // A child that is deleted and created again is in two pages.
  const children = new Map<string, ChildWithData>();
  let stat: ChildrenWithDataResult["stat"] | undefined;
  for await (const page of childrenPages(context, path, undefined, PAGE_SIZE, options)) {
    stat ??= page.stat;
    const results = await getMany(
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
