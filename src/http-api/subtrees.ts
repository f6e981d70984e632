import { Buffer } from "node:buffer";
import { IncompleteError, undoArguments } from "../actions/action-error.ts";
import { checkDeletable, deleteSubtree } from "../actions/delete.ts";
import { sortedByPath } from "../actions/export/export-format.ts";
import { pacedWalk, withData } from "../actions/walk/paced-walk.ts";
import type { Client } from "../client/index.ts";
import { ApiError, apiErrorOf } from "./api-error.ts";
import { dataToJson, statToJson } from "./json-forms.ts";
import type { ResponseMemory } from "./response-memory.ts";

/** The limits of one recursive request. The bytes are those of the paths and the data. */
export const SUBTREE_LIMITS = { readZnodes: 10_000, readBytes: 16 * 1024 * 1024, deletedZnodes: 100_000 };
/** The API runs in the server, so larger batches would save no time, and hundreds of requests may share a session. */
const BATCH_ZNODES = 200;

/** Reads the znodes below `root`, sorted by path. Those that the caller may not read are listed in `denied`. */
export async function readDescendants(client: Client, root: string, memory: ResponseMemory) {
  const { readZnodes, readBytes } = SUBTREE_LIMITS;
  const descendants = [];
  const denied = new Set<string>();
  const onDenied = (path: string): void => void denied.add(path);
  let znodes = 0;
  let bytes = 0;
  const tooLarge = (): never => {
    const message = `${root} has more than ${readZnodes} znodes or ${readBytes} bytes below it. Read it in pages with ?children&pageSize=1000, or as a stream with /v1/watch?recursive&from=state&path=${root}.`;
    throw new ApiError(413, "TOOLARGE", message, { path: root });
  };
  for await (const { found } of pacedWalk(client, root, {
    childrenMax: readZnodes,
    onExceeded: tooLarge,
    onDenied,
    batchSize: BATCH_ZNODES,
  })) {
    const below = found.filter(({ path }) => path !== root);
    znodes += below.length;
    for (const { path, stat } of below) bytes += Buffer.byteLength(path) + stat.dataLength;
    if (znodes + denied.size > readZnodes || bytes > readBytes) tooLarge();
    for await (const batch of withData(client, below, onDenied)) {
      for (const { path, data, stat } of batch) {
        memory.add(path.length + stat.dataLength);
        descendants.push({ path, ...dataToJson(data), stat: statToJson(stat) });
      }
    }
  }
  return { descendants: sortedByPath(descendants), denied: [...denied].sort() };
}

/** Deletes a znode and everything below it. */
export async function deleteRecursively(client: Client, path: string): Promise<void> {
  checkDeletable(client, path);
  const { deletedZnodes } = SUBTREE_LIMITS;
  if ((await client.countDescendants(path)) > deletedZnodes) {
    const message = `${path} has more than ${deletedZnodes} znodes below it, and nothing was deleted. Delete smaller subtrees, or use the menagerie command.`;
    throw new ApiError(413, "TOOLARGE", message, { path });
  }
  try {
    await deleteSubtree(client, path, { signal: new AbortController().signal, includesUnreadable: true });
  } catch (error) {
    const failure = error instanceof IncompleteError ? apiErrorOf(error.cause) : undefined;
    if (failure === undefined) throw error;
    // Status 503 would promise that nothing was changed.
    const { status, code } = failure.status === 503 ? { status: 504, code: "UNKNOWN" } : failure;
    const { message, undo } = error as IncompleteError;
    const next = `Repeat the request to finish. To revert it, run: menagerie ${undoArguments(undo)}`;
    throw new ApiError(status, code, `${failure.message} ${message} ${next}`, { path: failure.details.path });
  }
}
