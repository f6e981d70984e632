// The commands that read and change the members of the ensemble.

import { readFile } from "node:fs/promises";
import type { ReconfigOptions } from "../../../client/call-options.ts";
import { formatAddress } from "../../../client/connect-string.ts";
import { FileSyntaxError } from "../../../config/config-error.ts";
import { readProperties } from "../../../config/properties.ts";
import { CONFIG_PATH } from "../../../protocol/path.ts";
import { zxidFromHex } from "../../../protocol/zxid.ts";
import { CliError } from "../../frame/cli-error.ts";
import { statJson, statLines } from "../../print/stat-text.ts";
import type { ShellCommand } from "../command.ts";
import { commandError } from "../output/error-text.ts";
import type { ParsedArgs } from "../parsing/option-parser.ts";

const MIXED =
  "Can't use -file or -members together with -add or -remove (mixing incremental and non-incremental modes is not allowed)";
const CONFLICTING = "Can't use -file and -members together (conflicting non-incremental modes)";

/** `config [-c] [-w] [-s]`: prints the ensemble's configuration, which is empty on a standalone server. */
export const config: ShellCommand = {
  options: {
    rows: [
      { name: "s", description: "stats" },
      { name: "w", description: "watch" },
      { name: "c", description: "client connection string" },
    ],
  },
  argsMin: 0,
  async run(args, context) {
    const { text, version, members, stat } = await context.client
      .config(args.has("w") ? { watch: context.connection.watcher("data", CONFIG_PATH) } : {})
      .catch((error: unknown) => {
        throw commandError(error, "") ?? error;
      });
    context.out(args.has("c") ? clientLine(text) : text);
    if (args.has("s")) for (const line of statLines(stat)) context.out(line);
    return {
      version: version ?? null,
      members: members.map(({ id, role, clientAddress }) => ({
        id,
        role,
        client: clientAddress === undefined ? null : formatAddress(clientAddress),
      })),
      text,
      stat: statJson(stat),
    };
  },
};

/** Formats the output of `config -c`: `<version> <host:port,...>`, with the client addresses as configured. */
export function clientLine(text: string): string {
  let version = "";
  const addresses: string[] = [];
  for (const line of text.split("\n")) {
    const [key = "", ...rest] = line.trim().split("=");
    const value = rest.join("=");
    if (key === "version") version = value;
    const client = key.startsWith("server.") ? value.split(";")[1] : undefined;
    if (client !== undefined) addresses.push(client);
  }
  return `${version} ${addresses.join(",")}`;
}

/** `reconfig`: changes the ensemble's membership, either incrementally or by replacing the whole list. */
export const reconfig: ShellCommand = {
  options: {
    rows: [
      { name: "s", description: "stats" },
      { name: "v", description: "required current config version", hasValue: true },
      { name: "file", description: "path of config file to parse for membership", hasValue: true },
      { name: "members", description: "comma-separated list of config strings", hasValue: true },
      { name: "add", description: "comma-separated list of config strings for new servers", hasValue: true },
      { name: "remove", description: "comma-separated list of server IDs to remove", hasValue: true },
    ],
  },
  argsMin: 0,
  async run(args, context) {
    const request = await readRequest(args, context.synopsis);
    const { text, stat } = await context.client.reconfig(request).catch((error: unknown) => {
      throw commandError(error, "") ?? error;
    });
    context.out(`Committed new configuration:\n${text}`);
    if (args.has("s")) for (const line of statLines(stat)) context.out(line);
    return { text, stat: statJson(stat) };
  },
};

async function readRequest(args: ParsedArgs, synopsis: string): Promise<ReconfigOptions> {
  const isReplacement = args.has("file") || args.has("members");
  const isPartial = args.has("add") || args.has("remove");
  if (!isReplacement && !isPartial) throw new CliError(synopsis);
  const version = args.value("v");
  if (version !== undefined && !/^\+?[0-9a-fA-F]{1,16}$/.test(version))
    throw new CliError("-v must be followed by a long (configuration version)");
  if (isReplacement && isPartial) throw new CliError(MIXED);
  if (args.has("file") && args.has("members")) throw new CliError(CONFLICTING);
  const joining = args.value("add")?.toLowerCase();
  const leaving = args.value("remove")?.toLowerCase();
  const file = args.value("file");
  const members = file === undefined ? args.value("members")?.toLowerCase() : await membersOf(file);
  const fromConfig = version === undefined ? undefined : zxidFromHex(version.replace(/^\+/, ""));
  return { joining, leaving, members, fromConfig };
}

/** Reads the server, group and weight lines of a dynamic configuration file. Its `version` line is ignored. */
async function membersOf(file: string): Promise<string> {
  try {
    const properties = readProperties(await readFile(file));
    return properties
      .filter(({ key }) => /^(server|group|weight)\./.test(key))
      .map(({ key, value }) => `${key}=${value.trim()}`)
      .join("\n");
  } catch (error) {
    throw new CliError(`Error processing ${file}${javaReason(error, file)}`);
  }
}

/** Describes a file error in Java's wording. */
function javaReason(error: unknown, file: string): string {
  if (error instanceof FileSyntaxError) return ` line ${error.line}: ${error.message} ${error.advice}`;
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === "ENOENT") return `${file} (No such file or directory)`;
  if (code === "EACCES") return `${file} (Permission denied)`;
  if (code === "EISDIR") return `${file} (Is a directory)`;
  return message;
}
