import { batches } from "../../base/batches.ts";
import { inParallel, readAhead } from "../../base/concurrency.ts";
import type { Client, GetResult, Stat } from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { LIST_STATS } from "../../protocol/operations/bulk/reads.ts";
import { childOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { retryAcrossSessions } from "../shared/retry.ts";
import { isSameWrite } from "../shared/same-write.ts";
import { mapCalls, readStat } from "../shared/znode-calls.ts";
import type { CachedNode } from "./cached-node.ts";

/** The most znodes that a load reads at a time. On Apache each is a request, so this stays below `pendingCallsMax`. */
export const STEP_ZNODES = 1000;
const HALF_STEPS = { count: STEP_ZNODES / 2, bytes: Number.POSITIVE_INFINITY, bytesOf: () => 0 };
const PAGE_SIZE = 10_000;
/**
 * A request for Stats has to save more than this many bytes of cached values. Otherwise the values are read again at
 * once, because a changed one would take a second round trip.
 */
const SMALL_BYTES_MAX = 256;

function isLarge({ stat }: CachedNode): boolean {
  return stat.dataLength > SMALL_BYTES_MAX;
}

/** Returns the cached znode with a newer Stat, if that shows the same data. A new ACL may deny reading that data. */
function withStat(cached: CachedNode | undefined, stat: Stat | null | undefined): CachedNode | undefined {
  if (!cached || !stat || !isSameWrite(cached.stat, stat) || cached.stat.aversion !== stat.aversion)
    return undefined;
  return { path: cached.path, data: cached.data, stat };
}

/** Resolves with the current state of a cached znode if its value is large and unchanged. Any other has to be read. */
export async function confirmLarge(
  client: Client,
  cached: CachedNode | undefined,
  deadline: Deadline,
): Promise<CachedNode | undefined> {
  if (cached === undefined || !isLarge(cached)) return undefined;
  return withStat(cached, await readStat(client, cached.path, deadline).catch(ignoreCode("NOAUTH")));
}

/**
 * Reads the children of a znode with their data, and passes them to `keep` in parts, or to `onUnreadable`.
 * @param cached the children that the cache has, by path. Their large values are read only if they have changed.
 */
export async function loadChildren(
  client: Client,
  { path, stat }: CachedNode,
  keep: (nodes: readonly CachedNode[]) => Promise<void>,
  onUnreadable: (path: string, error: unknown) => void,
  deadline: Deadline,
  cached: ReadonlyMap<string, CachedNode> = new Map(),
): Promise<void> {
  const read = async (paths: string[]): Promise<void> => {
    const results = await retryAcrossSessions(
      client,
      () => client.getMany(paths, deadline.options),
      deadline,
    );
    const nodes: CachedNode[] = [];
    for (const [at, result] of results.entries()) {
      if (result.isOk) nodes.push({ path: paths[at]!, data: result.data, stat: result.stat });
      else if (result.error.code === "NOAUTH") onUnreadable(paths[at]!, result.error);
      else if (result.error.code !== "NONODE") throw result.error;
    }
    await keep(nodes);
  };
  /** Keeps the znodes that are known to be unchanged, and reads the others. Item i of `unchanged` belongs to path i. */
  const readChanged = async (paths: string[], unchanged: (CachedNode | undefined)[]): Promise<void> => {
    await keep(unchanged.filter((node) => node !== undefined));
    const changed = paths.filter((_, at) => unchanged[at] === undefined);
    await inParallel(batches(changed, HALF_STEPS), read, 2);
  };
  const hasLarge = cached.values().some(isLarge);
  const cachedBytes = cached.values().reduce((sum, node) => sum + node.stat.dataLength, 0);
  // A list of very many Stats delays the server's other clients, so only large values justify it.
  const listsStats = stat.numChildren <= STEP_ZNODES ? cachedBytes > SMALL_BYTES_MAX : hasLarge;
  const readNamed = async (names: string[]): Promise<void> => {
    const paths = names.map((name) => childOf(path, name));
    if (!hasLarge) return read(paths);
    await readChanged(
      paths,
      await mapCalls(paths, (each) => confirmLarge(client, cached.get(each), deadline)),
    );
  };
  try {
    // One unreadable child fails both of these calls, whereas the reads after them have a result for each child.
    if (listsStats) {
      const list = () => client[LIST_STATS](path, deadline.options);
      const listed = await retryAcrossSessions(client, list, deadline);
      if (listed !== undefined) {
        const paths = listed.map(({ name }) => childOf(path, name));
        const unchanged = listed.map(({ stat }, at) => withStat(cached.get(paths[at]!), stat));
        return await readChanged(paths, unchanged);
      }
    } else if (stat.numChildren <= STEP_ZNODES) {
      const all = await retryAcrossSessions(
        client,
        () => client.childrenWithData(path, deadline.options),
        deadline,
      ).catch(ignoreCode("NOAUTH"));
      if (all !== undefined)
        return await keep(
          all.children.map(({ name, data, stat }) => ({ path: childOf(path, name), data, stat })),
        );
    }
    let cursor: string | undefined;
    await retryAcrossSessions(
      client,
      async () => {
        for await (const page of readAhead(
          client.childrenPages(path, { ...deadline.options, pageSize: PAGE_SIZE, cursor }),
        )) {
          // With two requests in flight, the server reads one part while the other is decoded here.
          await inParallel(batches(page.children, HALF_STEPS), readNamed, 2);
          cursor = page.cursor;
        }
      },
      deadline,
    );
  } catch (error) {
    if (!isCode(error, "NONODE")) throw error;
  }
}

/**
 * Reads znodes together, with undefined for a missing one. It leaves out those that it cannot read, or all if the
 * request fails, so that the caller meets the error in a read of the one znode that has caused it.
 */
export async function readTogether(
  client: Client,
  paths: readonly string[],
  deadline: Deadline,
): Promise<Map<string, GetResult | undefined>> {
  const read = () => client.getMany(paths, deadline.options);
  const results = await retryAcrossSessions(client, read, deadline).catch(() => []);
  deadline.check();
  const found = new Map<string, GetResult | undefined>();
  for (const [at, result] of results.entries())
    if (result.isOk || result.error.code === "NONODE")
      found.set(paths[at]!, result.isOk ? result : undefined);
  return found;
}
