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
import { type ReadResult, type ReadSuccess, readResults, wireOp } from "../multi-op.ts";
import { type ChildrenOp, type GetOp, op, type ReadOp } from "../operations.ts";
import type { ChildrenWithDataResult, ChildWithData } from "./bulk-options.ts";
import { listPages } from "./children-pages.ts";
import { forEachPath, requestBatches } from "./path-batches.ts";
import { NOT_OFFERED } from "./server-offer.ts";

const PAGE_SIZE = 1000;
/** More than fits into a reply, so a list is split only where it exceeds the server's `jute.maxbuffer`. */
const WHOLE_PAGE_SIZE = 1_000_000;

/** Reads any number of znodes of any size. */
export function readMany(
  context: CallContext,
  paths: readonly string[],
  options: CallOptions,
): Promise<ReadResult<GetOp>[]> {
  return readEach(context, paths, options, op.get, async (path) => {
    const { data, stat } = await context.client.get(path, options);
    return { isOk: true, type: "get", data, stat };
  });
}

/** Lists any number of znodes, with any number of children. */
export function listMany(
  context: CallContext,
  paths: readonly string[],
  options: CallOptions,
): Promise<ReadResult<ChildrenOp>[]> {
  return readEach(context, paths, options, op.children, async (path) => {
    // A child that is deleted and created again is in two pages.
    const names = new Set<string>();
    for await (const { children } of listPages(context, path, undefined, WHOLE_PAGE_SIZE, options))
      for (const name of children) names.add(name);
    return { isOk: true, type: "children", children: [...names] };
  });
}

/**
 * Makes one kind of read for each path. It uses a multiRead only on a server with bulk reads, because that one fails a
 * reply that is too large for this client. Apache would send it, and the connection would be lost.
 * @param readAlone reads one path, where a multiRead cannot
 */
export async function readEach<Op extends ReadOp, Alone extends ReadSuccess<Op>>(
  context: CallContext,
  paths: readonly string[],
  options: CallOptions,
  operationOf: (path: string) => Op,
  readAlone: (path: string) => Promise<Alone>,
): Promise<(ReadResult<Op> | Alone)[]> {
  const { client, offer } = context;
  const readBatch = async (batch: readonly string[]): Promise<(ReadResult<Op> | Alone)[]> => {
    if (batch.length > 1) {
      const operations = batch.map((path) => operationOf(path));
      const call = new Call(OpCode.multiRead, null, {
        extra: operations.map((each) => wireOp(each, client.chroot)),
      });
      try {
        const results = await offer.submit<readonly MultiResult[]>(call, options, OpCode.listWithData);
        if (results !== NOT_OFFERED) return readResults(operations, results, call.zxid) as ReadResult<Op>[];
      } catch (error) {
        // The second code stands for the server's own limits of a multiRead.
        if (!isCode(error, "MARSHALLINGERROR", "BADARGUMENTS")) throw error;
        const first = await readBatch(batch.slice(0, batch.length >> 1));
        return first.concat(await readBatch(batch.slice(first.length)));
      }
    }
    return forEachPath(context, batch, (path) =>
      readAlone(path).catch((error: unknown) => {
        if (isCode(error, "NONODE", "NOAUTH")) return { isOk: false, error: error as KeeperError } as const;
        throw error;
      }),
    );
  };
  const results: (ReadResult<Op> | Alone)[] = [];
  for (const batch of requestBatches(context, paths)) results.push(...(await readBatch(batch)));
  return results;
}

/**
 * Lists the children with their Stats, and optionally their data, in one request. Resolves with undefined if the server
 * lacks that request, the reply does not fit, or a znode is unreadable.
 */
export async function listAtOnce(
  context: CallContext,
  path: string,
  withData: boolean,
  options: CallOptions,
): Promise<ChildrenWithDataResult | undefined> {
  const serverPath = withChroot(context.client.chroot, path);
  const extra = { path: serverPath, watch: false, filter: ListFilter.all, withStat: true, withData };
  try {
    const call = new Call(OpCode.listWithData, serverPath, { extra });
    const result = await context.offer.submit<ChildrenWithDataResult>(call, options);
    return result === NOT_OFFERED ? undefined : result;
  } catch (error) {
    if (!isCode(error, "MARSHALLINGERROR", "NOAUTH")) throw error;
    return undefined;
  }
}

/** Reads the children in one request if the server can and the reply fits, and otherwise page by page. */
export async function readChildren(
  context: CallContext,
  path: string,
  options: CallOptions,
): Promise<ChildrenWithDataResult> {
  const atOnce = await listAtOnce(context, path, true, options);
  // After NOAUTH the single reads find out which znode it is.
  if (atOnce !== undefined) return atOnce;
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
