import { batches } from "../../base/batches.ts";
import { IN_FLIGHT_MAX } from "../../base/concurrency.ts";
import { nextTurn } from "../../base/pacing.ts";
import type { AclResult, Client, GetResult } from "../../client/index.ts";
import { LIST_MANY } from "../../protocol/children-scan.ts";
import { isCode } from "../../protocol/is-code.ts";
import { Traversal } from "./walk.ts";
import type { WalkStep } from "./walk-step.ts";

/** A znode that a walk has reached and may read. */
export type Visited = AclResult & { readonly path: string };

/** Lists of children are requested together as long as they add up to this many names. */
const NAMES_PER_TURN = 10_000;

/** What a bulk read adds to the data of each znode. */
const RESULT_BYTES = 81;

type Sized = { readonly path: string; readonly stat: { readonly dataLength: number } };

type Walked = { readonly path: string; readonly stat: { readonly numChildren: number } };

/** Keeps a walk out of very wide znodes. */
export interface WidthLimit {
  readonly childrenMax: number;
  /** Called at the end with the first znode whose children were left out, so that the rest is still visited. */
  onExceeded(znode: Walked): void;
}

export interface PacedWalkOptions extends Partial<WidthLimit> {
  /** Called for each znode that may not be read or listed. */
  readonly onDenied?: (path: string) => void;
  /** The most znodes in a batch. The default suits a long link. */
  readonly batchSize?: number;
}

/**
 * Visits a subtree, parents before their children, with one batch in each turn of the event loop. The walk only
 * advances while its consumer reads, and holds only the names that it has yet to visit.
 */
export function pacedWalk(
  client: Client,
  root: string,
  options: PacedWalkOptions = {},
): AsyncIterable<WalkStep<Visited>> {
  const visit = (paths: readonly string[]) =>
    Promise.all(paths.map((path) => client.getAcl(path).then((got) => ({ ...got, path }), absence)));
  return pacedWalkWith(client, root, visit, options);
}

/** Like {@link pacedWalk}, but `visit` reads the znodes of each batch. */
export async function* pacedWalkWith<T extends Walked>(
  client: Client,
  root: string,
  visit: (paths: readonly string[]) => Promise<readonly (T | "NONODE" | "NOAUTH")[]>,
  { childrenMax = Number.POSITIVE_INFINITY, onExceeded, onDenied, batchSize }: PacedWalkOptions,
): AsyncIterable<WalkStep<T>> {
  const traversal = new Traversal(root);
  let visited = 0;
  let denied = 0;
  let tooWide: T | undefined;
  // A missing or forbidden root is an error. Below it such znodes are only left out.
  await client.getAcl(root);
  for (const paths of traversal.batches(batchSize)) {
    const results = await visit(paths);
    const found = results.filter((result): result is T => typeof result !== "string");
    visited += found.length;
    tooWide ??= found.find(({ stat }) => stat.numChildren > childrenMax);
    const parents = found.filter(({ stat }) => stat.numChildren > 0 && stat.numChildren <= childrenMax);
    const deniedPaths = paths.filter((_, at) => results[at] === "NOAUTH");
    deniedPaths.push(...(await addFamilies(client, parents, traversal)));
    for (const path of deniedPaths) onDenied?.(path);
    denied += deniedPaths.length;
    yield { found, visited, denied };
    await nextTurn();
  }
  if (tooWide !== undefined) onExceeded?.(tooWide);
}

/** Returns the znodes that may not be listed. */
async function addFamilies(
  client: Client,
  parents: readonly Walked[],
  traversal: Traversal,
): Promise<string[]> {
  const denied: string[] = [];
  for (const batch of batches(parents, {
    count: IN_FLIGHT_MAX,
    bytes: NAMES_PER_TURN,
    bytesOf: ({ stat }) => stat.numChildren,
  })) {
    for (const [index, list] of (await client[LIST_MANY](batch.map(({ path }) => path))).entries()) {
      if (list.isOk) traversal.descend(batch[index]!.path, list.children);
      else if (absence(list.error) === "NOAUTH") denied.push(batch[index]!.path);
    }
  }
  return denied;
}

/** Splits znodes into groups whose data usually fits into one reply. */
export function dataBatches<T extends Sized>(znodes: readonly T[]): Iterable<T[]> {
  return batches(znodes, {
    count: IN_FLIGHT_MAX,
    bytes: 900_000,
    bytesOf: ({ stat }) => RESULT_BYTES + stat.dataLength,
  });
}

/** Reads the data of znodes whose sizes are known, at most about a megabyte in each turn of the event loop. */
export async function* withData(
  client: Pick<Client, "getMany">,
  znodes: readonly Sized[],
  onForbidden?: (path: string) => void,
): AsyncIterable<(GetResult & { readonly path: string })[]> {
  for (const batch of dataBatches(znodes)) {
    const paths = batch.map(({ path }) => path);
    yield (await client.getMany(paths)).flatMap((result, at) => {
      if (result.isOk) return { path: paths[at]!, data: result.data, stat: result.stat };
      if (absence(result.error) === "NOAUTH") onForbidden?.(paths[at]!);
      return [];
    });
    await nextTurn();
  }
}

/** For `catch`: turns the errors of a missing or forbidden znode into their codes, and throws all others. */
export function absence(error: unknown): "NONODE" | "NOAUTH" {
  if (isCode(error, "NONODE")) return "NONODE";
  if (isCode(error, "NOAUTH")) return "NOAUTH";
  throw error;
}
