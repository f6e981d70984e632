import { writeAcls } from "../../../actions/set-acl.ts";
import { levelOrder, walk } from "../../../actions/walk/walk.ts";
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
  const { client, signal } = context;
  const targets = levelOrder(await walk(client, root, { signal }), root).map((path) => ({ path, aversion }));
  const { changed, rejected } = await writeAcls(client, targets, acl, { signal });
  for (const { path, code } of rejected) context.out(keeperErrorCode(code, path));
  return { path: root, changed, refused: rejected };
}
