import { batches } from "../../base/batches.ts";
import { Fifo } from "../../base/fifo.ts";
import { nextTurn } from "../../base/pacing.ts";
import type { AclResult, Client } from "../../client/index.ts";
import { childOf } from "../../protocol/path.ts";
import { absence } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import { PATHS_MAX, type WalkStep } from "../shared/api.ts";
import { checkListable } from "./reads.ts";

/** A znode that a walk has reached and may read. */
export type Visited = AclResult & { readonly path: string };

/** The children of one znode that have not been visited yet. */
interface Family {
  readonly parent: string;
  readonly names: string[];
}

/** Lists of children are requested together as long as they add up to this many names. */
const NAMES_PER_TURN = 10_000;

/**
 * Visits a subtree, parents before their children, with one small batch in each turn of the event loop. The walk only
 * advances while its consumer reads, so it ends when the browser goes away.
 */
export async function* walk(client: Client, root: string): AsyncIterable<WalkStep<Visited>> {
  const families = new Fifo<Family>();
  let [visited, denied] = [0, 0];
  let tooWide: Visited | undefined;
  // A missing or forbidden root is an error. Below it such znodes are only left out.
  await client.getAcl(root);
  for (let paths = [root]; paths.length > 0; paths = nextPaths(families)) {
    const results = await Promise.all(
      paths.map((path) => client.getAcl(path).then((got) => ({ ...got, path }), absence)),
    );
    const found = results.filter((result) => typeof result !== "string");
    visited += found.length;
    tooWide ??= found.find(({ stat }) => stat.numChildren > LIMITS.childrenMax);
    denied +=
      results.filter((result) => result === "NOAUTH").length + (await addFamilies(client, found, families));
    yield { found, visited, denied };
    await nextTurn();
  }
  // This error comes last, so that a search still covers the rest of the tree.
  if (tooWide !== undefined) checkListable(tooWide.path, tooWide.stat);
}

/** Returns how many of the znodes may not be listed. */
async function addFamilies(
  client: Client,
  znodes: readonly Visited[],
  families: Fifo<Family>,
): Promise<number> {
  const parents = znodes.filter(({ stat }) => stat.numChildren > 0 && stat.numChildren <= LIMITS.childrenMax);
  let denied = 0;

  for (const batch of batches(parents, {
    count: PATHS_MAX,
    bytes: NAMES_PER_TURN,
    bytesOf: ({ stat }) => stat.numChildren,
  })) {
    const lists = await Promise.all(batch.map(({ path }) => client.children(path).catch(absence)));
    for (const [index, list] of lists.entries()) {
      if (list === "NOAUTH") denied++;
      else if (list !== "NONODE") families.push({ parent: batch[index]!.path, names: list.children });
    }
  }
  return denied;
}

/** Families take turns, so that one huge znode does not keep a search from the rest of the tree. */
function nextPaths(families: Fifo<Family>): string[] {
  const paths: string[] = [];
  while (paths.length < PATHS_MAX) {
    const family = families.shift();
    if (family === undefined) break;
    for (const name of family.names.splice(paths.length - PATHS_MAX))
      paths.push(childOf(family.parent, name));
    if (family.names.length > 0) families.push(family);
  }
  return paths;
}
