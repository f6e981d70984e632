import { Buffer } from "node:buffer";
import { batches } from "../base/batches.ts";
import type { Client } from "../client/index.ts";
import { isCode } from "../protocol/is-code.ts";
import { childOf } from "../protocol/path.ts";
import { ApiError, apiErrorOf, badRequest } from "./api-error.ts";
import { dataToJson, statToJson } from "./json-forms.ts";

/** The limits of one recursive request. The bytes are those of the paths and the data. */
export const SUBTREE_LIMITS = { readZnodes: 10_000, readBytes: 16 * 1024 * 1024, deletedZnodes: 100_000 };

const UNDELETABLE = ["/", "/zookeeper", "/zookeeper/quota"];

/**
 * Reads the znodes below `root`, sorted by path. Those that the caller may not read are listed in `denied`.
 *
 * @param znodeBytesMax the size of the largest znode, which decides how many are read at once
 */
export async function readDescendants(client: Client, root: string, znodeBytesMax: number) {
  const { readZnodes, readBytes } = SUBTREE_LIMITS;
  const descendants = [];
  const denied: string[] = [];
  const total = { znodes: 0, bytes: 0 };
  const count = (znodes: number, bytes: number): void => {
    total.znodes += znodes;
    total.bytes += bytes;
    if (total.znodes <= readZnodes && total.bytes <= readBytes) return;
    const message = `${root} has more than ${readZnodes} znodes or ${readBytes} bytes below it. Read it in pages with ?children&pageSize=1000, or as a stream with /v1/watch?recursive&from=state&path=${root}.`;
    throw new ApiError(413, "TOOLARGE", message, { path: root });
  };
  const batchSize = { count: 1000, bytes: readBytes, bytesOf: () => znodeBytesMax };
  const parents = [root];
  for (const parent of parents) {
    try {
      for await (const { children } of client.childrenPages(parent)) {
        const listed = children.map((name) => childOf(parent, name));
        for (const path of listed) count(1, Buffer.byteLength(path));
        for (const paths of batches(listed, batchSize)) {
          for (const [at, result] of (await client.getMany(paths)).entries()) {
            const path = paths[at]!;
            if (result.isOk) {
              count(0, result.stat.dataLength);
              descendants.push({ path, ...dataToJson(result.data), stat: statToJson(result.stat) });
              if (result.stat.numChildren > 0) parents.push(path);
            } else if (result.error.code === "NOAUTH") denied.push(path);
            else if (result.error.code !== "NONODE") throw result.error;
          }
        }
      }
    } catch (error) {
      // The parent was deleted or hidden after it had been read.
      if (isCode(error, "NOAUTH")) denied.push(parent);
      else if (!isCode(error, "NONODE")) throw error;
    }
  }
  return { descendants: descendants.sort((a, b) => (a.path < b.path ? -1 : 1)), denied: denied.sort() };
}

/** Deletes a znode and everything below it. That takes several txns, so a failure can leave a part deleted. */
export async function deleteSubtree(client: Client, path: string): Promise<void> {
  if (UNDELETABLE.includes(path)) throw badRequest(`${path} cannot be deleted. Name a znode below it.`);
  const { deletedZnodes } = SUBTREE_LIMITS;
  if ((await client.countDescendants(path)) > deletedZnodes) {
    const message = `${path} has more than ${deletedZnodes} znodes below it, and nothing was deleted. Delete smaller subtrees, or use the menagerie command.`;
    throw new ApiError(413, "TOOLARGE", message, { path });
  }
  try {
    await client.deleteAll(path);
  } catch (error) {
    const failure = apiErrorOf(error);
    if (failure === undefined) throw error;
    // Status 503 would promise that nothing was changed.
    const { status, code } = failure.status === 503 ? { status: 504, code: "UNKNOWN" } : failure;
    const message = `A part of ${path} may have been deleted before this failure: ${failure.message}`;
    throw new ApiError(status, code, message, { path: failure.details.path });
  }
}
