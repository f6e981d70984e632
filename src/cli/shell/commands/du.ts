import { levelOrder, walk } from "../../../actions/walk/walk.ts";
import { inParallel } from "../../../base/concurrency.ts";
import { parentOf } from "../../../protocol/path.ts";
import { checkPath } from "../../frame/path-check.ts";
import { byteCount } from "../../print/byte-count.ts";
import { parseLevels } from "../../views/reads.ts";
import type { ShellCommand } from "../command.ts";
import { LEVELS_OPTION } from "../parsing/read-options.ts";

interface Usage {
  path: string;
  depth: number;
  /** The total data size of this znode and its descendants. */
  bytes: number;
  /** The number of znodes in the subtree, including this one. */
  znodes: number;
}

/** `du [-L levels] path`: prints the data size and znode count of each subtree, one level deep by default. */
export const du: ShellCommand = {
  options: { rows: [LEVELS_OPTION] },
  argsMin: 0,
  argsMax: 1,
  async run(args, context) {
    const root = checkPath(args.args[0] ?? "/");
    const levels = parseLevels(args.value("L")) ?? 1;
    const visited = await walk(context.client, root, { signal: context.signal, onDenied: () => undefined });
    const usage = new Map<string, Usage>();
    for (const { path, depth } of visited.values()) usage.set(path, { path, depth, bytes: 0, znodes: 1 });
    await inParallel(visited.keys(), async (path) => {
      const stat = await context.client.exists(path);
      usage.get(path)!.bytes = stat?.dataLength ?? 0;
    });
    const deepestFirst = [...usage.values()].sort((a, b) => b.depth - a.depth);
    for (const { path, depth, bytes, znodes } of deepestFirst) {
      const parent = depth === 0 ? undefined : usage.get(parentOf(path)!);
      if (parent === undefined) continue;
      parent.bytes += bytes;
      parent.znodes += znodes;
    }
    const shown = levelOrder(visited, root)
      .map((path) => usage.get(path)!)
      .filter(({ depth }) => depth <= levels);
    for (const { path, bytes, znodes } of shown)
      context.out(`${byteCount(bytes).padStart(10)} ${String(znodes).padStart(8)}  ${path}`);
    return shown.map(({ path, bytes, znodes }) => ({ path, bytes, znodes }));
  },
};
