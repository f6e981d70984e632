import { formatAcl } from "../../../client/acl.ts";
import { checkPath } from "../../frame/path-check.ts";
import { statJson, statLines } from "../../print/stat-text.ts";
import type { ShellCommand } from "../command.ts";
import { aclLines } from "../output/acl-text.ts";
import { LINEARIZABLE, readOptions } from "../parsing/read-options.ts";

/** `getAcl [-s] [-l] path`: prints a znode's ACL, with two lines per entry. */
export const getAcl: ShellCommand = {
  options: { rows: [{ name: "s", description: "stats" }, LINEARIZABLE] },
  argsMin: 1,
  argsMax: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    const { acl, stat } = await context.client.getAcl(path, readOptions(args));
    for (const line of aclLines(acl)) context.out(line);
    if (args.has("s")) for (const line of statLines(stat)) context.out(line);
    return { path, acl: acl.map((entry) => formatAcl([entry])), stat: statJson(stat) };
  },
};
