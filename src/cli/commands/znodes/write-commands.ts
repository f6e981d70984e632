import { stat } from "node:fs/promises";
import { checkDeletable, deleteSubtree } from "../../../actions/delete.ts";
import { createOrReplace } from "../../../actions/put.ts";
import { checkedTypedAcl, openRootWarning, planAclChange, writeAcls } from "../../../actions/set-acl.ts";
import { aclToEntries } from "../../../actions/znode-values.ts";
import { counted } from "../../../base/text.ts";
import { OPEN_ACL, parseAcl } from "../../../client/acl.ts";
import type { CreateMode } from "../../../client/call-options.ts";
import { exposes } from "../../../protocol/acl-exposure.ts";
import { ANY_VERSION } from "../../../protocol/any-version.ts";
import { isCode } from "../../../protocol/is-code.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Invocation, ProgramContext } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { readInputFile } from "../../frame/read-input.ts";
import { MENAGERIE_WORDING } from "../../frame/wording.ts";
import { withProgressBar } from "../../print/progress-bar.ts";
import { statJson } from "../../print/stat-text.ts";
import { CallFailure, nextSteps } from "../../session/failure.ts";
import { withSession } from "../../session/with-session.ts";

export interface SetFlags extends SessionFlags {
  readonly file?: string;
  readonly create?: boolean;
  readonly ifVersion?: number;
}

export interface CreateFlags extends SessionFlags {
  readonly file?: string;
  readonly parents?: boolean;
  readonly sequential?: boolean;
  readonly container?: boolean;
  /** In seconds. */
  readonly ttl?: number;
  readonly acl?: string;
}

export interface AclFlags extends SessionFlags {
  readonly recursive?: boolean;
  readonly partial?: boolean;
  readonly ifVersion?: number;
}

export interface DeleteFlags extends AclFlags {
  readonly dryRun?: boolean;
}

/** Reads a file, or standard input for `-`. @throws CliError */
export function readFileOrInput(file: string, { readInput }: ProgramContext): Promise<Uint8Array> {
  if (file !== "-") return readInputFile(file);
  return readInput().catch(({ message }: Error) => {
    throw new CliError(`Cannot read ${file}: ${message}`);
  });
}

async function dataOf(
  invocation: Invocation<SetFlags | CreateFlags>,
): Promise<string | Uint8Array | undefined> {
  const { file } = invocation.flags;
  const [, text] = invocation.args;
  if (file !== undefined && text !== undefined)
    throw new CliError("Give the data as an argument or with --file, not both.");
  if (text === "-")
    throw new CliError('To read standard input, write --file -. To store "-" itself, pipe it into that.');
  if (file === undefined) return text;
  const data = await readFileOrInput(file, invocation);
  // A pipeline hides the failure of its first command.
  if (data.length === 0 && (file === "-" || (await stat(file)).isFIFO()))
    throw new CliError(
      'Nothing was written, because the input is empty. To store no data, give "" as the argument.',
    );
  return data;
}

/** Parses the ACL of a command line. @throws ActionError if it would lock a user out */
export function aclArgument(text: string, path: string): ReturnType<typeof parseAcl> {
  return checkedTypedAcl(parseAcl(text), path);
}

/** `menagerie set`. */
export async function set(invocation: Invocation<SetFlags>): Promise<number> {
  const data = await dataOf(invocation);
  if (data === undefined)
    throw new CliError('The data is missing. Give it as an argument ("" for none) or with --file.');
  return withSession(invocation, async ({ client }) => {
    const path = checkPath(invocation.args[0]!);
    const { create, ifVersion: version } = invocation.flags;
    if (!create) return { path, stat: statJson(await client.set(path, data, { version })) };
    const written = await createOrReplace(client, path, data, { parents: true });
    return { path, stat: statJson(written.stat), created: written.isCreated };
  });
}

/** `menagerie create`. It prints the path, which a script needs for a sequential znode. */
export async function create(invocation: Invocation<CreateFlags>): Promise<number> {
  const { args, flags } = invocation;
  const data = (await dataOf(invocation)) ?? null;
  if (data === null && invocation.isInputRedirected?.())
    throw new CliError('To store standard input, write --file -. To store no data, give "" as the argument.');
  return withSession(invocation, async (context) => {
    const path = args[0]!;
    checkPath(path, flags.sequential ? "sequential" : "path");
    const acl = flags.acl === undefined ? OPEN_ACL : aclArgument(flags.acl, path);
    const ttl = flags.ttl === undefined ? {} : { ttlMs: Math.round(flags.ttl * 1000) };
    const options = { data, acl, mode: modeOf(flags), ...ttl };
    const created = await context.client[flags.parents ? "createAll" : "create"](path, options).catch(
      (error: unknown) => {
        if (isCode(error, "UNIMPLEMENTED") && flags.ttl !== undefined)
          throw new CliError(
            "--ttl needs extendedTypesEnabled=true on every server.",
            CliExit.failed,
            "UNIMPLEMENTED",
          );
        if (!isCode(error, "NONODE") || flags.parents) throw error;
        throw new CliError(
          `The parent of ${path} does not exist. Add --parents to create it.`,
          CliExit.failed,
          "NONODE",
        );
      },
    );
    context.out(created.path);
    return { path: created.path };
  });
}

function modeOf({ container, sequential, ttl }: CreateFlags): CreateMode {
  if (container) return "container";
  return `persistent${sequential ? "-sequential" : ""}${ttl === undefined ? "" : "-ttl"}`;
}

/** `menagerie delete`. */
export function remove(invocation: Invocation<DeleteFlags>): Promise<number> {
  const { recursive, dryRun, ifVersion: version = ANY_VERSION } = invocation.flags;
  return withSession(invocation, async ({ client, out, signal, isJson, deferTermination }) => {
    const path = checkPath(invocation.args[0]!);
    if (recursive || path === "/") checkDeletable(client, path);
    if (!recursive && !dryRun) return client.delete(path, { version }).then(() => ({ path, deleted: 1 }));
    if (!recursive) {
      const { children, stat } = await client.childrenPage(path, { pageSize: 1 });
      if (version !== ANY_VERSION && version !== stat.version) throw new CallFailure("BADVERSION", path);
      if (children.length > 0) throw new CallFailure("NOTEMPTY", path);
    }
    if (!dryRun) deferTermination();
    const deleted = await withProgressBar("delete", isJson, (onProgress) =>
      deleteSubtree(client, path, { signal, dryRun, onProgress }),
    );
    out(`${dryRun ? "Would delete" : "Deleted"} ${counted(deleted, "znode")}.`);
    return { path, deleted, ...(dryRun && { dryRun }) };
  });
}

/** `menagerie acl set`. Unlike the shell's `setAcl`, it rejects an ACL with any invalid part. */
export function setAcl(invocation: Invocation<AclFlags>): Promise<number> {
  const { args, flags } = invocation;
  return withSession(invocation, async ({ client, signal, isJson, err, deferTermination }) => {
    const path = checkPath(args[0]!);
    const acl = aclArgument(args[1]!, path);
    const result = { path, acl: aclToEntries(acl) };
    // This follows the change, which may have created the administrator, and which has succeeded in any case.
    const done = async (counts: object): Promise<object> => {
      const warning = exposes(acl, OPEN_ACL)
        ? await openRootWarning(client).catch(() => undefined)
        : undefined;
      if (warning !== undefined) err(`Warning: ${warning}`);
      return { ...result, ...counts, warning };
    };
    if (!flags.recursive) {
      await client.setAcl(path, acl, { aversion: flags.ifVersion });
      return done({ changed: 1 });
    }
    const { changed, rejected, since, undo } = await withProgressBar("acl", isJson, async (onProgress) => {
      const targets = await planAclChange(client, path, { signal, partial: flags.partial });
      deferTermination();
      return writeAcls(client, targets, acl, { signal, onProgress });
    });
    const first = rejected.find(({ reason }) => reason !== undefined) ?? rejected[0];
    if (first === undefined) return done({ changed });
    if (changed === 0) throw new CallFailure(first.code, first.path);
    const text = `The ACL was not changed on ${rejected.length} of ${counted(changed + rejected.length, "znode")}, such as ${first.path} (${first.reason ?? first.code}).`;
    if (!flags.partial || rejected.some(({ code, reason }) => code !== "NOAUTH" || reason !== undefined))
      throw new CliError(`${text} ${nextSteps({ since, undo }, MENAGERIE_WORDING)}`);
    err(text);
    return done({ changed, skipped: rejected.length });
  });
}
