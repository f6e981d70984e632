import { type WalkEntry, walk } from "../../actions/walk/walk.ts";
import { inParallel } from "../../base/concurrency.ts";
import { childOf } from "../../protocol/path.ts";
import { byteCount } from "../print/byte-count.ts";
import type { ViewContext } from "./view-context.ts";

/** Draws a subtree. `stat` adds each znode's size and version. */
export async function showTree(
  root: string,
  {
    levels: depthMax = Number.POSITIVE_INFINITY,
    stat,
  }: { readonly levels: number | undefined; readonly stat: boolean | undefined },
  context: ViewContext,
): Promise<object> {
  const denied = new Set<string>();
  const onDenied = (path: string): void => void denied.add(path);
  const visited = await walk(context.client, root, { depthMax, onDenied, signal: context.signal });
  const notes = new Map<string, string>();
  if (stat) {
    await inParallel(visited.keys(), async (path) => {
      const found = await context.client.exists(path);
      if (found === null) return;
      const owner = found.ephemeralOwner.isZero() ? "" : ", ephemeral";
      notes.set(path, `(${byteCount(found.dataLength)}, version ${found.version}${owner})`);
    });
  }
  for (const path of denied) notes.set(path, "[not readable]");
  const { dim, bold } = context.paint;
  const note = (path: string): string => (notes.has(path) ? ` ${dim(notes.get(path)!)}` : "");
  context.out(bold(root) + note(root));
  for (const { prefix, name, path } of branches(visited, root))
    context.out(`${dim(prefix)}${name}${note(path)}`);
  context.out(`\n${visited.size - 1} ${visited.size === 2 ? "znode" : "znodes"} below ${root}`);
  return context.isJson ? nested(visited, root, root) : {};
}

interface Branch {
  readonly prefix: string;
  readonly name: string;
  readonly path: string;
}

/** Yields the lines of the drawing below `root`. It is iterative, because a deep tree could overflow the call stack. */
function* branches(visited: ReadonlyMap<string, WalkEntry>, root: string): Iterable<Branch> {
  const below = (path: string, indent: string): (Branch & { readonly indent: string })[] => {
    const names = (visited.get(path)?.children ?? []).filter((name) => visited.has(childOf(path, name)));
    return names.map((name, at) => {
      const isLast = at === names.length - 1;
      const prefix = `${indent}${isLast ? "└── " : "├── "}`;
      return { prefix, name, path: childOf(path, name), indent: `${indent}${isLast ? "    " : "│   "}` };
    });
  };
  const stack = below(root, "").reverse();
  for (let branch = stack.pop(); branch !== undefined; branch = stack.pop()) {
    yield branch;
    for (const child of below(branch.path, branch.indent).reverse()) stack.push(child);
  }
}

interface Nested {
  readonly name: string;
  readonly children: readonly Nested[];
}

function nested(visited: ReadonlyMap<string, WalkEntry>, path: string, name: string): Nested {
  const names = (visited.get(path)?.children ?? []).filter((child) => visited.has(childOf(path, child)));
  return { name, children: names.map((child) => nested(visited, childOf(path, child), child)) };
}
