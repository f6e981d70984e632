import { batches } from "../../base/batches.ts";
import { inParallel, readAhead } from "../../base/concurrency.ts";
import type { Client, GetResult } from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { Deadline } from "../shared/deadline.ts";
import { retryAcrossSessions } from "../shared/retry.ts";
import type { CachedNode } from "./cached-node.ts";

/** The most znodes that a load reads at a time. On Apache each is a request, so this stays below `pendingCallsMax`. */
export const STEP_ZNODES = 1000;
const HALF_STEPS = { count: STEP_ZNODES / 2, bytes: Number.POSITIVE_INFINITY, bytesOf: () => 0 };
const PAGE_SIZE = 10_000;

/** Reads the children of a znode with their data, and passes them to `keep` in parts, or to `onUnreadable`. */
export async function loadChildren(
  client: Client,
  { path, stat }: CachedNode,
  keep: (nodes: readonly CachedNode[]) => Promise<void>,
  onUnreadable: (path: string, error: unknown) => void,
  deadline: Deadline,
): Promise<void> {
  try {
    if (stat.numChildren <= STEP_ZNODES) {
      // One unreadable child fails this call, whereas the reads below have a result for each child.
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
    const read = async (names: string[]): Promise<void> => {
      const paths = names.map((name) => childOf(path, name));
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
    let cursor: string | undefined;
    await retryAcrossSessions(
      client,
      async () => {
        for await (const page of readAhead(
          client.childrenPages(path, { ...deadline.options, pageSize: PAGE_SIZE, cursor }),
        )) {
          // With two requests in flight, the server reads one part while the other is decoded here.
          await inParallel(batches(page.children, HALF_STEPS), read, 2);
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
