import { levelOrder, walk } from "../../../actions/walk/walk.ts";
import { KeeperError } from "../../../client/errors.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { statJson, statLines } from "../../print/stat-text.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import { readAcl } from "../output/acl-text.ts";
import { errorText, keeperErrorCode } from "../output/error-text.ts";
import { readVersion } from "../parsing/versions.ts";

/** `setAcl [-s] [-v version] [-R] path acl`: replaces the ACL of a znode or, with `-R`, of a whole subtree. */
export const setAcl: ShellCommand = {
  options: {
    rows: [
      { name: "s", description: "stats" },
      { name: "v", description: "version", hasValue: true },
      { name: "R", description: "recursive" },
    ],
  },
  argsMin: 2,
  argsMax: 2,
  async run(args, context) {
    const [path = "", aclText = ""] = args.args;
    const acl = readAcl(aclText, (line) => context.err(line));
    const aversion = readVersion(args.value("v"));
    checkPath(path);
    if (acl.length === 0) throw new CliError(errorText("INVALIDACL", "null"), CliExit.failed, "INVALIDACL");
    if (args.has("R")) return setOnAll(path, acl, aversion, context);
    const stat = await context.client.setAcl(path, acl, { aversion });
    if (args.has("s")) for (const line of statLines(stat)) context.out(line);
    return { path, stat: statJson(stat) };
  },
};

/** Sets the ACL on every znode of a subtree. If that fails for a znode, it prints the error and continues. */
async function setOnAll(
  root: string,
  acl: readonly ACL[],
  aversion: number | undefined,
  context: CommandContext,
): Promise<unknown> {
  const refused: { path: string; code: string }[] = [];
  const paths = levelOrder(await walk(context.client, root), root);
  for (const path of paths) {
    try {
      await context.client.setAcl(path, acl, { aversion });
    } catch (error) {
      if (!(error instanceof KeeperError)) throw error;
      context.out(keeperErrorCode(error.code, path));
      refused.push({ path, code: error.code });
    }
  }
  return { path: root, changed: paths.length - refused.length, refused };
}
