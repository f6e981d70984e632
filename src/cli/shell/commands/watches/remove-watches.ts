import type { WatchKind } from "../../../../client/types.ts";
import { checkPath } from "../../../frame/path-check.ts";
import type { ShellCommand } from "../../command.ts";

const KINDS: readonly (readonly [string, WatchKind])[] = [
  ["c", "children"],
  ["d", "data"],
  ["p", "persistent"],
  ["r", "persistent-recursive"],
];

/**
 * `removewatches path [-c|-d|-p|-r|-a] [-l]`: removes all watches of one kind from a path. With `-l` it removes them
 * locally if there is no connection.
 */
export const removeWatches: ShellCommand = {
  options: {
    rows: [
      { name: "c", description: "child watcher type" },
      { name: "d", description: "data watcher type" },
      { name: "p", description: "persistent watcher type" },
      { name: "r", description: "persistent recursive watcher type" },
      { name: "a", description: "any watcher type" },
      { name: "l", description: "remove locally when there is no server connection" },
    ],
  },
  argsMin: 1,
  argsMax: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    const kind = KINDS.find(([name]) => args.has(name))?.[1] ?? "any";
    await context.shell.removeWatches(path, kind, args.has("l"));
    return { path, kind };
  },
};
