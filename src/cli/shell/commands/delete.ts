import { checkPath } from "../../frame/path-check.ts";
import type { ShellCommand } from "../command.ts";
import { isVersionArg } from "../parsing/legacy-args.ts";
import { readVersion } from "../parsing/versions.ts";

/** `delete [-v version] path`: deletes a znode. The 3.4 syntax `delete path version` also checks the version. */
export const remove: ShellCommand = {
  options: { rows: [{ name: "v", description: "version", hasValue: true }] },
  argsMin: 1,
  argsMax: 1,
  isLegacyArg: isVersionArg,
  async run(args, context) {
    const [path = "", versionArg] = args.args;
    let version = readVersion(args.value("v"));
    if (versionArg !== undefined) {
      context.err(
        "'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.",
      );
      if (isVersionArg(versionArg)) version ??= readVersion(versionArg);
    }
    await context.client.delete(checkPath(path), { version });
    return { path };
  },
};
