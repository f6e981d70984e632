import { levelOrder, walk } from "../../../actions/walk/walk.ts";
import { inParallel } from "../../../base/concurrency.ts";
import type { Client } from "../../../client/client.ts";
import { nameOf } from "../../../protocol/path.ts";
import { checkPath } from "../../frame/path-check.ts";
import { dataText } from "../../print/data-text.ts";
import { parseLevels } from "../../views/reads.ts";
import type { ShellCommand } from "../command.ts";
import { LEVELS_OPTION } from "../parsing/read-options.ts";

/** `find path [-name pattern] [-data text] [-L levels] [-e]`: prints the znodes that match all conditions. */
export const find: ShellCommand = {
  options: {
    rows: [
      { name: "name", description: "pattern of the name: * any characters, ? one", hasValue: true },
      { name: "data", description: "text that the data contains", hasValue: true },
      LEVELS_OPTION,
      { name: "e", description: "ephemeral znodes only" },
    ],
  },
  argsMin: 1,
  argsMax: 1,
  async run(args, context) {
    const root = checkPath(args.args[0]!);
    const depthMax = parseLevels(args.value("L")) ?? Number.POSITIVE_INFINITY;
    const onDenied = (path: string): void => context.err(`${path}: not readable`);
    const visited = await walk(context.client, root, { depthMax, onDenied, signal: context.signal });
    const pattern = args.value("name");
    const named = levelOrder(visited, root).filter(
      (path) => pattern === undefined || matchesGlob(pattern, nameOf(path)),
    );
    const text = args.value("data");
    const kept = new Set<string>();
    await inParallel(named, async (path) => {
      context.signal.throwIfAborted();
      if (await holds(context.client, path, text, args.has("e"))) kept.add(path);
    });
    const paths = named.filter((path) => kept.has(path));
    for (const path of paths) context.out(path);
    return { path: root, paths };
  },
};

/**
 * Whether a whole name matches a glob, in which `*` is any number of characters and `?` is one. A mismatch goes back
 * only to the last star. A RegExp would go back to all of them, which takes exponential time.
 */
export function matchesGlob(pattern: string, name: string): boolean {
  let next = 0;
  let lastStar: { readonly next: number; at: number } | undefined;
  for (let at = 0; at < name.length; ) {
    if (pattern[next] === "*") lastStar = { next: ++next, at };
    else if (pattern[next] === "?" || pattern[next] === name[at]) [next, at] = [next + 1, at + 1];
    else if (lastStar !== undefined) [next, at] = [lastStar.next, ++lastStar.at];
    else return false;
  }
  return /^\**$/.test(pattern.slice(next));
}

async function holds(
  client: Client,
  path: string,
  text: string | undefined,
  isEphemeralOnly: boolean,
): Promise<boolean> {
  if (isEphemeralOnly) {
    const stat = await client.exists(path);
    if (stat === null || stat.ephemeralOwner.isZero()) return false;
  }
  if (text === undefined) return true;
  const found = await client.get(path).catch(() => undefined);
  return found !== undefined && found.data !== null && dataText(found.data).includes(text);
}
