import { byCodeUnit } from "../../../actions/walk/walk.ts";
import type { Client } from "../../../client/client.ts";
import { childOf } from "../../../protocol/path.ts";

/**
 * Returns the tab completions for the last word of a line (command-line 2.4). A word that starts with a slash completes
 * to znode paths, and any other word to command names. Paths need a connection and read permission.
 */
export async function complete(
  line: string,
  commands: readonly string[],
  client: Pick<Client, "children"> | undefined,
): Promise<[candidates: string[], arg: string]> {
  const [, quote = "", arg = ""] = /(?:^|\s)(["']?)([^\s"']*)$/.exec(line) ?? [];
  if (!arg.startsWith("/")) {
    const isName = quote === "";
    return [isName ? commands.filter((name) => name.startsWith(arg)) : [], arg];
  }
  if (client === undefined) return [[], arg];
  const slash = arg.lastIndexOf("/");
  const parent = slash === 0 ? "/" : arg.slice(0, slash);
  try {
    const { children } = await client.children(parent);
    const paths = children.map((name) => childOf(parent, name)).filter((path) => path.startsWith(arg));
    return [paths.sort(byCodeUnit), arg];
  } catch {
    return [[], arg];
  }
}
