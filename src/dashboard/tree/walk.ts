import { batches } from "../../base/batches.ts";
import { nextTurn } from "../../base/pacing.ts";
import type { AclResult, Client } from "../../client/index.ts";
import { listChildren } from "../../subtree/list-children.ts";
import { Traversal } from "../../subtree/walk.ts";
import { absence } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import { PATHS_MAX, type WalkStep } from "../shared/api.ts";
import { checkListable } from "./reads.ts";

/** A znode that a walk has reached and may read. */
export type Visited = AclResult & { readonly path: string };

/** Lists of children are requested together as long as they add up to this many names. */
const NAMES_PER_TURN = 10_000;

/**
 * Visits a subtree, parents before their children, with one small batch in each turn of the event loop. The walk only
 * advances while its consumer reads, so it ends when the browser goes away.
 *
 * @param wide what to do about a znode with more children than the dashboard lists
 */
export async function* pacedWalk(
  client: Client,
  root: string,
  wide: "fail" | "skip" = "fail",
): AsyncIterable<WalkStep<Visited>> {
  const traversal = new Traversal(root);
  let [visited, denied] = [0, 0];
  let tooWide: Visited | undefined;
  // A missing or forbidden root is an error. Below it such znodes are only left out.
  await client.getAcl(root);
  for (const paths of traversal.batches()) {
    const results = await Promise.all(
      paths.map((path) => client.getAcl(path).then((got) => ({ ...got, path }), absence)),
    );
    const found = results.filter((result) => typeof result !== "string");
    visited += found.length;
    tooWide ??= found.find(({ stat }) => stat.numChildren > LIMITS.childrenMax);
    denied +=
      results.filter((result) => result === "NOAUTH").length + (await addFamilies(client, found, traversal));
    yield { found, visited, denied };
    await nextTurn();
  }
  // This error comes last, so that a search still covers the rest of the tree.
  if (tooWide !== undefined && wide === "fail") checkListable(tooWide.path, tooWide.stat);
}

/** Returns how many of the znodes may not be listed. */
async function addFamilies(
  client: Client,
  znodes: readonly Visited[],
  traversal: Traversal,
): Promise<number> {
  const parents = znodes.filter(({ stat }) => stat.numChildren > 0 && stat.numChildren <= LIMITS.childrenMax);
  let denied = 0;

  for (const batch of batches(parents, {
    count: PATHS_MAX,
    bytes: NAMES_PER_TURN,
    bytesOf: ({ stat }) => stat.numChildren,
  })) {
    const lists = await Promise.all(batch.map(({ path }) => listChildren(client, path).catch(absence)));
    for (const [index, list] of lists.entries()) {
      if (list === "NOAUTH") denied++;
      else if (list !== "NONODE") traversal.descend(batch[index]!.path, list.children);
    }
  }
  return denied;
}
