import { CliError } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { statJson, statLines } from "../../print/stat-text.ts";
import type { ShellCommand } from "../command.ts";
import { isVersionArg } from "../parsing/legacy-args.ts";
import { readVersion } from "../parsing/versions.ts";

/**
 * `set path data [-s] [-v version] [-b]`: replaces a znode's data. The 3.4 syntax `set path data version` works too.
 */
export const set: ShellCommand = {
  options: {
    rows: [
      { name: "s", description: "Print znode stats additionally" },
      { name: "v", description: "Set with an expected version", hasValue: true },
      { name: "b", description: "Supply data in base64 format" },
    ],
  },
  argsMin: 2,
  argsMax: 2,
  isLegacyArg: isVersionArg,
  async run(args, context) {
    const [path = "", text = "", versionArg] = args.args;
    let version = readVersion(args.value("v"));
    if (version === undefined && isVersionArg(versionArg)) {
      context.err(
        "'set path data [version]' has been deprecated. Please use 'set [-s] [-v version] path data' instead.",
      );
      version = readVersion(versionArg);
    }
    const data = args.has("b") ? fromBase64(text) : text;
    const stat = await context.client.set(checkPath(path), data, { version });
    if (args.has("s")) for (const line of statLines(stat)) context.out(line);
    return { path, stat: statJson(stat) };
  },
};

/** Decodes base64 strictly, as Java does. Only the padding is optional. */
function fromBase64(text: string): Uint8Array {
  if (!/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}(?:==)?|[A-Za-z0-9+/]{3}=?)?$/.test(text)) {
    throw new CliError(`the data of set -b must be base64 (letters, digits, + and /), not "${text}"`);
  }
  return new Uint8Array(Buffer.from(text, "base64"));
}
