import { listChildren } from "../../actions/walk/list-children.ts";
import { byCodeUnit, listings, walk } from "../../actions/walk/walk.ts";
import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import type { WatchCallback } from "../../client/types.ts";
import { statJson, statLines } from "../print/stat-text.ts";
import { CallFailure } from "../session/failure.ts";
import type { ViewContext } from "./view-context.ts";

export interface ChildrenOptions {
  readonly stat?: boolean | undefined;
  readonly recursive?: boolean | undefined;
  readonly onePerLine?: boolean | undefined;
  readonly linearizable?: boolean | undefined;
  /** Returns the callback for a watch, which is then set on every listed znode. */
  readonly watcher?: ((kind: "data" | "children", path: string) => WatchCallback) | undefined;
}

/** Prints a znode's children, sorted, or its whole subtree with one path per line. */
export async function showChildren(
  path: string,
  options: ChildrenOptions,
  context: ViewContext,
): Promise<object> {
  const { client, out } = context;
  if (options.linearizable) await client.sync(path);
  if (options.recursive) return showSubtree(path, options, context);
  const { children, stat } = await listChildren(client, path, options.watcher?.("children", path));
  children.sort(byCodeUnit);
  if (!options.onePerLine) out(`[${children.join(", ")}]`);
  else if (children.length > 0) out(children.join("\n"));
  if (options.stat) for (const line of statLines(stat)) out(line);
  return { path, children, ...(options.stat && { stat: statJson(stat) }) };
}

async function showSubtree(
  path: string,
  { watcher }: ChildrenOptions,
  { client, out, signal }: ViewContext,
): Promise<object> {
  const denied = new Set<string>();
  const onDenied = (at: string): void => void denied.add(at);
  const visited = await walk(client, path, {
    signal,
    onDenied,
    ...(watcher && { watch: (at) => watcher("children", at) }),
  });
  if (watcher !== undefined)
    await inParallel(
      visited.keys(),
      (at) => client.exists(at, { watch: watcher("data", at) }),
      IN_FLIGHT_MAX,
    );
  const listed = [path];
  out(path);
  for (const { path: at, paths } of listings(visited, path)) {
    // Apache's shell prints while it walks, so stop at the same point: the first znode that cannot be read.
    if (denied.has(at)) throw new CallFailure("NOAUTH", at);
    for (const child of paths) {
      out(child);
      listed.push(child);
    }
  }
  return { path, paths: listed };
}
