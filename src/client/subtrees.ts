import { inParallel } from "../base/concurrency.ts";
import { isCode } from "../protocol/is-code.ts";
import { childOf, parentOf } from "../protocol/path.ts";
import type { BasicCalls } from "./basic-calls.ts";
import type { CallOptions, CreateOptions } from "./call-options.ts";
import { MisuseError } from "./errors.ts";
import type { CreateResult } from "./types.ts";

/**
 * Limits on the calls that deleteAll has in flight, and on their path bytes. They keep the server busy without flooding
 * it.
 */
const CALLS_MAX = 1000;
const PATH_BYTES_MAX = 1024 * 1024;

/** The maximum number of passes that deleteAll makes while other clients keep creating znodes in the subtree. */
const DELETE_ROUNDS_MAX = 10;

/** Creates `path` and its missing ancestors. Existing znodes are left unchanged. */
export async function ensureServerPath(
  path: string,
  create: (path: string) => Promise<unknown>,
): Promise<void> {
  const missing: string[] = [];
  for (let at: string | undefined = path; at !== undefined && at !== "/"; at = parentOf(at)) {
    try {
      await create(at);
      break;
    } catch (error) {
      if (isCode(error, "NODEEXISTS")) break;
      if (!isCode(error, "NONODE")) throw error;
      missing.push(at);
    }
  }
  for (const at of missing.reverse()) {
    await create(at).catch((error) => {
      if (!isCode(error, "NODEEXISTS")) throw error;
    });
  }
}

/** Creates a znode, and its ancestors if they are missing. */
export async function createAll(
  client: BasicCalls,
  path: string,
  options: CreateOptions,
): Promise<CreateResult> {
  const { signal, deadlineMs, acl } = options;
  for (;;) {
    try {
      return await client.create(path, options);
    } catch (error) {
      const parent = parentOf(path);
      if (!isCode(error, "NONODE") || parent === undefined) throw error;
      await client.ensurePath(parent, { signal, deadlineMs, acl });
    }
  }
}

/**
 * Deletes `path` and everything below it, deepest first.
 * @param callsMax the maximum number of calls in flight
 */
export async function deleteAll(
  client: BasicCalls,
  path: string,
  options: CallOptions,
  callsMax: number,
): Promise<void> {
  if (path === "/") throw new MisuseError('deleteAll("/") is refused: delete the children individually');
  for (let round = 1; ; round++) {
    const levels = await subtreeLevels(client, path, options, callsMax);
    for (const level of levels.reverse())
      await mapPaths(level, callsMax, (at) => deleteIfLeaf(client, at, options));
    try {
      await client.delete(path, options);
      return;
    } catch (error) {
      if (round > 1 && isCode(error, "NONODE")) return;
      if (!isCode(error, "NOTEMPTY") || round === DELETE_ROUNDS_MAX) throw error;
    }
  }
}

/** The paths below `path`, level by level. */
async function subtreeLevels(
  client: BasicCalls,
  path: string,
  options: CallOptions,
  callsMax: number,
): Promise<string[][]> {
  const levels: string[][] = [];
  let level = [path];
  while (level.length > 0) {
    const lists = await mapPaths(level, callsMax, (parent) => childrenOf(client, parent, options));
    level = lists.flat();
    if (level.length > 0) levels.push(level);
  }
  return levels;
}

async function childrenOf(client: BasicCalls, parent: string, options: CallOptions): Promise<string[]> {
  try {
    const { children } = await client.children(parent, options);
    return children.map((name) => childOf(parent, name));
  } catch (error) {
    if (isCode(error, "NONODE")) return [];
    throw error;
  }
}

/** Deletes a znode unless it is already gone. If it has gained children, it is left for the next pass. */
async function deleteIfLeaf(client: BasicCalls, path: string, options: CallOptions): Promise<void> {
  try {
    await client.delete(path, options);
  } catch (error) {
    if (!isCode(error, "NONODE") && !isCode(error, "NOTEMPTY")) throw error;
  }
}

function mapPaths<R>(
  paths: readonly string[],
  callsMax: number,
  work: (path: string) => Promise<R>,
): Promise<R[]> {
  const longest = paths.reduce((length, path) => Math.max(length, path.length), 1);
  return inParallel(paths, work, Math.min(callsMax, CALLS_MAX, Math.ceil(PATH_BYTES_MAX / longest)));
}
