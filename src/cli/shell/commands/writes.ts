// The commands of Apache's shell that create, change and delete znodes.

import { ActionError, listed } from "../../../actions/action-error.ts";
import { deleteSubtree } from "../../../actions/delete.ts";
import { checkedTypedAcl, writeAcls } from "../../../actions/set-acl.ts";
import { levelOrder, walk } from "../../../actions/walk/walk.ts";
import { OPEN_ACL } from "../../../client/acl.ts";
import type { CreateMode } from "../../../client/call-options.ts";
import type { Client } from "../../../client/client.ts";
import { KeeperError } from "../../../client/errors.ts";
import { TTL_MS_MAX } from "../../../protocol/ephemeral-owner.ts";
import { isCode } from "../../../protocol/is-code.ts";
import { parentOf } from "../../../protocol/path.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import { withProgressBar } from "../../print/progress-bar.ts";
import { statJson, statLines } from "../../print/stat-text.ts";
import { requireValid } from "../../views/schema-check.ts";
import type { CommandContext, ShellCommand } from "../command.ts";
import { readAcl } from "../output/acl-text.ts";
import { deprecation, errorText, keeperErrorCode } from "../output/error-text.ts";
import type { ParsedArgs } from "../parsing/option-parser.ts";
import { lineOf } from "../parsing/tokenize.ts";

const BATCH_DEFAULT = 1000;
const INT_MAX = 2 ** 31 - 1;

/**
 * Parses the value of `-v`. Returns undefined, meaning any version, if it is absent or -1.
 * @throws {@link CliError} if the value is invalid. Apache's shell crashes in that case.
 */
function readVersion(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const version = /^[+-]?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!(version >= -INT_MAX - 1 && version <= INT_MAX)) {
    throw new CliError(`version must be a 32-bit integer, or -1 for any, not "${text}"`);
  }
  return version === -1 ? undefined : version;
}

/** Whether an extra argument can be the version in the 3.4 syntax `set path data version`. */
function isVersionArg(text: string | undefined): text is string {
  return text !== undefined && /^-?\d+$/.test(text);
}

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
    const acl = aclText === undefined ? OPEN_ACL : readAcl(aclText, context.err);
    checkPath(path, args.has("s") ? "sequential" : "path");
    rejectEmptyAcl(acl, context);
    checkedTypedAcl(acl, path);
    if (context.shell.options.isSingleCommand && !args.has("e")) context.connection.skipCloseReply();
    // The name of a sequential znode is not known yet.
    if (!args.has("s") && data !== null)
      await requireValid(context.client, { writes: [{ path, data, isNew: true }] }, undefined);
    try {
      const created = await context.client.create(path, { data, mode, acl, ttlMs });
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
  const isEphemeral = args.has("e");
  const isSequential = args.has("s");
  const isContainer = args.has("c");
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
  isLegacyArg: isVersionArg,
  async run(args, context) {
    const [path = "", text = "", versionArg] = args.args;
    let version = readVersion(args.value("v"));
    if (versionArg !== undefined) {
      context.err(deprecation("set path data [version]", "set [-s] [-v version] path data"));
      version = readVersion(versionArg);
    }
    const data = args.has("b") ? fromBase64(text) : text;
    if (context.shell.options.isSingleCommand) context.connection.skipCloseReply();
    await requireValid(context.client, { writes: [{ path: checkPath(path), data }] }, undefined);
    const stat = await context.client.set(path, data, { version });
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
  async run(args, context) {
    const [path = "", aclText = ""] = args.args;
    const acl = readAcl(aclText, context.err);
    const aversion = readVersion(args.value("v"));
    checkPath(path);
    if (acl.length === 0) throw new CliError(errorText("INVALIDACL", "null"), CliExit.failed, "INVALIDACL");
    checkedTypedAcl(acl, path);
    if (args.has("R")) return setOnAll(path, acl, aversion, context);
    const stat = await context.client.setAcl(path, acl, { aversion });
    if (args.has("s")) for (const line of statLines(stat)) context.out(line);
    return { path, stat: statJson(stat) };
  },
};

/** Sets the ACL on every znode of a subtree. If that fails for a znode, it prints the error, continues, and fails at the end. */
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
  if (rejected.length > 0)
    throw new CliError(`The ACL was not set on ${listed(rejected.map(({ path }) => path))}`);
  return { path: root, changed, refused: rejected };
}

/** `delete [-v version] path`: deletes a znode. The 3.4 syntax `delete path version` also checks the version. */
export const remove: ShellCommand = {
  options: { rows: [{ name: "v", description: "version", hasValue: true }] },
  argsMin: 1,
  isLegacyArg: isVersionArg,
  async run(args, context) {
    const [path = "", versionArg] = args.args;
    let version = readVersion(args.value("v"));
    if (versionArg !== undefined) {
      context.err(deprecation("delete path [version]", "delete [-v version] path"));
      version = readVersion(versionArg);
    }
    await context.client.delete(checkPath(path), { version });
    return { path };
  },
};

/** `deleteall path [-b batch size]`: deletes a znode and all its descendants, leaves first. */
export const deleteAll: ShellCommand = {
  options: { rows: [{ name: "b", description: "batch size", hasValue: true }] },
  argsMin: 1,
  run: removeSubtree,
};

/** Implements `deleteall` and `rmr`. */
async function removeSubtree(args: ParsedArgs, context: CommandContext): Promise<unknown> {
  const text = args.value("b") ?? String(BATCH_DEFAULT);
  if (!/^[+-]?\d{1,9}$/.test(text)) throw new CliError("-b argument must be an int value");
  const root = checkPath(args.args[0]!);
  const batchSize = Math.min(Math.max(1, Number(text)), BATCH_DEFAULT);
  const { client, signal } = context;
  const remove = (path: string, dryRun = false): Promise<number> =>
    withProgressBar("deleteall", context.isJson, (onProgress) =>
      deleteSubtree(client, path, { signal, batchSize, dryRun, onProgress }),
    );
  try {
    return {
      path: root,
      deleted: await (root === "/" ? removeChroot(client, remove) : remove(root)),
      failed: 0,
    };
  } catch (error) {
    const isRejected = error instanceof KeeperError && error.op.startsWith("delete");
    if (!isRejected && !(error instanceof ActionError)) throw error;
    // Apache's shell reports a delete that the server rejects with this line, but exits with 0.
    const lines = ["Failed to delete some node(s) in the subtree!"];
    if (isRejected && error.code === "NOAUTH")
      lines.push(`Try: ${lineOf(["getAcl", parentOf(error.path!) ?? "/"])}. Nothing was deleted`);
    throw new CliError(lines.join("\n"));
  }
}

/** `/` can only be deleted if it is a chroot. The client's `deleteAll` rejects it, so its children go one by one. */
async function removeChroot(
  client: Client,
  remove: (path: string, dryRun?: boolean) => Promise<number>,
): Promise<number> {
  // No znode has this version, so the request only shows whether the server would accept it.
  await client.delete("/", { version: INT_MAX }).catch((error: unknown) => {
    if (!isCode(error, "BADVERSION")) throw error;
  });
  const paths = (await client.children("/")).children.map((name) => `/${name}`);
  for (const path of paths) await remove(path, true);
  let deleted = 1;
  for (const path of paths) deleted += await remove(path);
  await client.delete("/");
  return deleted;
}

/** `rmr path`: the ZooKeeper 3.4 name of `deleteall`. */
export const rmr: ShellCommand = {
  ...deleteAll,
  run(args, context) {
    context.err(`The command ${deprecation("rmr", "deleteall")}`);
    return removeSubtree(args, context);
  },
};
