import { type WalkEntry, walk } from "../../actions/walk/walk.ts";
import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import { counted } from "../../base/text.ts";
import { childOf } from "../../protocol/path.ts";
import { byteCount } from "../print/byte-count.ts";
import { JsonText, type ViewContext } from "./view-context.ts";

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
  if (context.isJson) return nestedJson(visited, root, depthMax, denied);
  const notes = new Map<string, string>();
  if (stat) {
    await inParallel(
      visited.keys(),
      async (path) => {
        const found = denied.has(path) ? null : await context.client.exists(path);
        if (found === null) return;
        const owner = found.ephemeralOwner.isZero() ? "" : ", ephemeral";
        notes.set(path, `(${byteCount(found.dataLength)}, version ${found.version}${owner})`);
      },
      IN_FLIGHT_MAX,
    );
  }
  for (const path of denied) notes.set(path, "[not readable]");
  let omitted = 0;
  for (const { path, depth, children } of visited.values()) {
    if (depth < depthMax || children.length === 0) continue;
    omitted += children.length;
    notes.set(path, `${notes.get(path) ?? ""} [${children.length} not shown]`.trim());
  }
  const { dim, bold } = context.paint;
  const note = (path: string): string => (notes.has(path) ? ` ${dim(notes.get(path)!)}` : "");
  context.out(bold(root) + note(root));
  for (const { prefix, name, path } of branches(visited, root))
    context.out(`${dim(prefix)}${name}${note(path)}`);
  context.out(
    `\n${counted(visited.size - 1, "znode")} below ${root}${omitted + denied.size > 0 ? " shown" : ""}`,
  );
  if (omitted > 0)
    context.out(
      `Left out: ${counted(omitted, "znode")} on the next level, and all below. menagerie du counts them.`,
    );
  if (denied.size > 0) context.out(`Left out: everything below ${counted(denied.size, "unreadable znode")}.`);
  return {};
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

/** `{ name, children }` for each znode. `JSON.stringify` would overflow the call stack on a deep tree. */
function nestedJson(
  visited: ReadonlyMap<string, WalkEntry>,
  root: string,
  depthMax: number,
  denied: ReadonlySet<string>,
): JsonText {
  const opening = (name: string, path: string): string => {
    const { depth, children } = visited.get(path)!;
    const omitted = depth >= depthMax && children.length > 0 ? `"omittedChildren":${children.length},` : "";
    return `{"name":${JSON.stringify(name)},${omitted}${denied.has(path) ? '"unreadable":true,' : ""}"children":[`;
  };
  let text = opening(root, root);
  let openDepth = 0;
  for (const { name, path } of branches(visited, root)) {
    const { depth } = visited.get(path)!;
    text += (depth > openDepth ? "" : `${"]}".repeat(openDepth - depth + 1)},`) + opening(name, path);
    openDepth = depth;
  }
  return new JsonText(text + "]}".repeat(openDepth + 1));
}
