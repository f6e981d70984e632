import { OPEN_ACL } from "../../../client/acl.ts";
import type { CreateMode } from "../../../client/call-options.ts";
import { KeeperError } from "../../../client/errors.ts";
import { TTL_MS_MAX } from "../../../protocol/ephemeral-owner.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import { readAcl } from "../output/acl-text.ts";
import { errorText, keeperErrorCode } from "../output/error-text.ts";
import type { ParsedArgs } from "../parsing/option-parser.ts";

/** `create [-s] [-e] [-c] [-t ttl] path [data] [acl]`: creates a znode. If `data` is omitted, its data is null. */
export const create: ShellCommand = {
  options: {
    rows: [
      { name: "e", description: "ephemeral" },
      { name: "s", description: "sequential" },
      { name: "c", description: "container" },
      { name: "t", description: "ttl", hasValue: true },
    ],
  },
  argsMin: 1,
  argsMax: 3,
  async run(args, context) {
    const { mode, ttlMs } = readMode(args);
    const [path = "", data = null, aclText] = args.args;
    const acl = aclText === undefined ? OPEN_ACL : readAcl(aclText, (line) => context.err(line));
    checkPath(path, args.has("s") ? "sequential" : "path");
    rejectEmptyAcl(acl, context);
    try {
      const created = await context.client.create(path, {
        data,
        mode,
        acl,
        ...(ttlMs === undefined ? {} : { ttlMs }),
      });
      context.err(`Created ${created.path}`);
      return { path: created.path };
    } catch (error) {
      const code = error instanceof KeeperError ? error.code : undefined;
      if (code === "EPHEMERALONLOCALSESSION")
        context.err("Unable to create ephemeral node on a local session");
      if (code === "INVALIDACL") context.err(keeperErrorCode(code, path));
      throw error;
    }
  },
};

/** Rejects an empty ACL. This happens before any request is sent, so the messages contain no path. */
function rejectEmptyAcl(acl: readonly ACL[], context: CommandContext): void {
  if (acl.length > 0) return;
  context.err(keeperErrorCode("INVALIDACL"));
  throw new CliError(errorText("INVALIDACL", "null"), CliExit.failed, "INVALIDACL");
}

function readMode(args: ParsedArgs): { readonly mode: CreateMode; readonly ttlMs: number | undefined } {
  const [isEphemeral, isSequential, isContainer] = [args.has("e"), args.has("s"), args.has("c")];
  const ttlText = args.value("t");
  if (isContainer && (isEphemeral || isSequential)) {
    throw new CliError("-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.");
  }
  const ttlMs = ttlText === undefined ? undefined : readTtl(ttlText);
  if (ttlMs === undefined) {
    if (isContainer) return { mode: "container", ttlMs };
    const duration = isEphemeral ? "ephemeral" : "persistent";
    return { mode: isSequential ? `${duration}-sequential` : duration, ttlMs };
  }
  if (isEphemeral) throw new CliError("TTLs cannot be used with Ephemeral znodes");
  if (isContainer) throw new CliError("TTLs cannot be used with Container znodes");
  if (ttlMs <= 0 || ttlMs > TTL_MS_MAX)
    throw new CliError(`ttl must be positive and cannot be larger than: ${TTL_MS_MAX}`);
  return { mode: isSequential ? "persistent-sequential-ttl" : "persistent-ttl", ttlMs };
}

function readTtl(text: string): number {
  if (!/^[+-]?\d{1,19}$/.test(text)) throw new CliError("-t argument must be a long value");
  return Number(text);
}
