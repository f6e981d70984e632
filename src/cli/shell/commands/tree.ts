import { type WalkEntry, walk } from "../../../actions/walk/walk.ts";
import { inParallel } from "../../../base/concurrency.ts";
import { childOf } from "../../../protocol/path.ts";
import { checkPath } from "../../frame/path-check.ts";
import { byteCount } from "../../print/byte-count.ts";
import type { ShellCommand } from "../command.ts";
import { LEVELS_OPTION, readLevels } from "../parsing/levels.ts";

/** `tree [-L levels] [-s] path`: draws a subtree. `-s` adds each znode's size and version. */
export const tree: ShellCommand = {
  options: { rows: [LEVELS_OPTION, { name: "s", description: "sizes and versions" }] },
  argsMin: 0,
  argsMax: 1,
  async run(args, context) {
    const root = checkPath(args.args[0] ?? "/");
    const depthMax = readLevels(args.value("L")) ?? Number.POSITIVE_INFINITY;
    const denied = new Set<string>();
    const onDenied = (path: string): void => void denied.add(path);
    const met = await walk(context.client, root, { depthMax, onDenied, signal: context.signal });
    const notes = new Map<string, string>();
    if (args.has("s")) {
      await inParallel(met.keys(), async (path) => {
        const stat = await context.client.exists(path);
        if (stat === null) return;
        const owner = stat.ephemeralOwner.isZero() ? "" : ", ephemeral";
        notes.set(path, `(${byteCount(stat.dataLength)}, version ${stat.version}${owner})`);
      });
    }
    for (const path of denied) notes.set(path, "[not readable]");
    const { dim, bold } = context.paint;
    const note = (path: string): string => (notes.has(path) ? ` ${dim(notes.get(path)!)}` : "");
    context.out(bold(root) + note(root));
    for (const { prefix, name, path } of branches(met, root))
      context.out(`${dim(prefix)}${name}${note(path)}`);
    context.out(`\n${met.size - 1} ${met.size === 2 ? "znode" : "znodes"} below ${root}`);
    return nested(met, root, root);
  },
};

interface Branch {
  readonly prefix: string;
  readonly name: string;
  readonly path: string;
}

/** Yields the lines of the drawing below `root`. It is iterative, because a deep tree could overflow the call stack. */
function* branches(met: ReadonlyMap<string, WalkEntry>, root: string): Iterable<Branch> {
  const below = (path: string, indent: string): (Branch & { readonly indent: string })[] => {
    const names = (met.get(path)?.children ?? []).filter((name) => met.has(childOf(path, name)));
    return names.map((name, at) => {
      const isLast = at === names.length - 1;
      const prefix = `${indent}${isLast ? "└── " : "├── "}`;
      return { prefix, name, path: childOf(path, name), indent: `${indent}${isLast ? "    " : "│   "}` };
    });
  };
  const stack = below(root, "").reverse();
  for (let branch = stack.pop(); branch !== undefined; branch = stack.pop()) {
    yield branch;
    stack.push(...below(branch.path, branch.indent).reverse());
  }
}

interface Nested {
  readonly name: string;
  readonly children: readonly Nested[];
}

function nested(met: ReadonlyMap<string, WalkEntry>, path: string, name: string): Nested {
  const names = (met.get(path)?.children ?? []).filter((child) => met.has(childOf(path, child)));
  return { name, children: names.map((child) => nested(met, childOf(path, child), child)) };
}
