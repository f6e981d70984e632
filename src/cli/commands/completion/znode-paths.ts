import type { ConnectionFlags } from "../../frame/flags.ts";
import type { Variables } from "../../installation/script-environment.ts";
import { withConnection } from "../../session/with-session.ts";

const TIMEOUT_MS = 2000;
const CANDIDATES_MAX = 1000;
/** Up to this many candidates get a slash if they have children. */
const EXAMINED_MAX = 50;

/** The paths that start with `prefix`, on the server that the command line names. Any failure gives none. */
export async function znodePaths(
  prefix: string,
  flags: ConnectionFlags,
  variables: Variables,
): Promise<string[]> {
  if (prefix !== "" && !prefix.startsWith("/")) return [];
  const parent = prefix.slice(0, prefix.lastIndexOf("/") + 1) || "/";
  return withConnection({ flags, variables }, { requestDeadlineMs: TIMEOUT_MS }, async (connection) => {
    await connection.ready(TIMEOUT_MS);
    const { children } = await connection.client.children(parent.slice(0, -1) || "/");
    // A server other than ZooKeeper could send control characters, which would add lines or control the terminal.
    const all = children
      .map((name) => parent + name)
      .filter((path) => path.startsWith(prefix) && !/\p{Cc}/u.test(path))
      .sort();
    // The shell inserts the common prefix of what it gets, and the first and last names determine that.
    const paths = all.length > CANDIDATES_MAX ? [...all.slice(0, CANDIDATES_MAX - 1), all.at(-1)!] : all;
    if (paths.length > EXAMINED_MAX) return paths;
    const stats = await Promise.all(paths.map((path) => connection.client.exists(path).catch(() => null)));
    // Both forms are offered, because the slash must not end up in the path of a command.
    return paths.flatMap((path, at) => (stats[at]?.numChildren ? [path, `${path}/`] : [path]));
  }).catch(() => []);
}
