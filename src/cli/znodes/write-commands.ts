import { readFile } from "node:fs/promises";
import { isServerPath } from "../../actions/export/export.ts";
import { walk } from "../../actions/walk/walk.ts";
import { inParallel } from "../../base/concurrency.ts";
import { formatAcl, OPEN_ACL, parseAcl } from "../../client/acl.ts";
import type { CreateMode } from "../../client/call-options.ts";
import { KeeperError } from "../../client/errors.ts";
import { isCode } from "../../protocol/is-code.ts";
import { parentOf } from "../../protocol/path.ts";
import type { ACL } from "../../protocol/records/data.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import type { Invocation, ProgramContext } from "../frame/definition.ts";
import { checkPath } from "../frame/path-check.ts";
import { progressBar } from "../print/progress-bar.ts";
import { statJson } from "../print/stat-text.ts";
import { deleteAll } from "../shell/commands/delete-all.ts";
import { getAcl as shellGetAcl } from "../shell/commands/get-acl.ts";
import { runShellCommand, type SessionContext, type SessionFlags, withSession } from "./session.ts";

export interface SetFlags extends SessionFlags {
  readonly file?: string;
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
  readonly ifVersion?: number;
}

export interface DeleteFlags extends AclFlags {
  readonly dryRun?: boolean;
}

/** Reads a file, or standard input for `-`. @throws CliError */
export function readFileOrInput(file: string, { readInput }: ProgramContext): Promise<Uint8Array> {
  return (file === "-" ? readInput() : readFile(file)).catch(({ message }: Error) => {
    throw new CliError(`Cannot read ${file}: ${message}`);
  });
}

async function dataOf(invocation: Invocation<{ file?: string }>): Promise<string | Uint8Array | undefined> {
  const [{ file }, [, text]] = [invocation.flags, invocation.args];
  if (file !== undefined && text !== undefined)
    throw new CliError("Give the data as an argument or with --file, not both.");
  return file === undefined ? text : readFileOrInput(file, invocation);
}

/** `menagerie set`. */
export async function set(invocation: Invocation<SetFlags>): Promise<number> {
  const data = await dataOf(invocation);
  if (data === undefined)
    throw new CliError('The data is missing. Give it as an argument ("" for none) or with --file.');
  return withSession(invocation, async ({ client }) => {
    const path = checkPath(invocation.args[0]!);
    return { path, stat: statJson(await client.set(path, data, { version: invocation.flags.ifVersion })) };
  });
}

/** `menagerie create`. It prints the path, which a script needs for a sequential znode. */
export async function create(invocation: Invocation<CreateFlags>): Promise<number> {
  const { args, flags } = invocation;
  const data = (await dataOf(invocation)) ?? null;
  return withSession(invocation, async (context) => {
    const path = args[0]!;
    checkPath(path, flags.sequential ? "sequential" : "path");
    const acl = flags.acl === undefined ? OPEN_ACL : parseAcl(flags.acl);
    const ttl = flags.ttl === undefined ? {} : { ttlMs: Math.round(flags.ttl * 1000) };
    const attempt = () => context.client.create(path, { data, acl, mode: modeOf(flags), ...ttl });
    const created = await attempt().catch(async (error: unknown) => {
      if (isCode(error, "UNIMPLEMENTED") && flags.ttl !== undefined)
        throw new CliError(
          "--ttl needs extendedTypesEnabled=true on every server.",
          CliExit.failed,
          "UNIMPLEMENTED",
        );
      if (!isCode(error, "NONODE")) throw error;
      if (!flags.parents)
        throw new CliError(
          `The parent of ${path} does not exist. Add --parents to create it.`,
          CliExit.failed,
          "NONODE",
        );
      await createMissing(path.slice(0, path.lastIndexOf("/")) || "/", acl, context);
      return attempt();
    });
    context.out(created.path);
    return { path: created.path };
  });
}

function modeOf({ container, sequential, ttl }: CreateFlags): CreateMode {
  if (container) return "container";
  return `persistent${sequential ? "-sequential" : ""}${ttl === undefined ? "" : "-ttl"}`;
}

async function createMissing(path: string, acl: readonly ACL[], context: SessionContext): Promise<void> {
  if (path === "/" || (await context.client.exists(path)) !== null) return;
  await createMissing(parentOf(path)!, acl, context);
  await context.client.create(path, { acl }).catch((error: unknown) => {
    if (!isCode(error, "NODEEXISTS")) throw error;
  });
}

/** `menagerie delete`. */
export function remove(invocation: Invocation<DeleteFlags>): Promise<number> {
  const { recursive, dryRun, ifVersion: version } = invocation.flags;
  return withSession(invocation, async (context) => {
    const { client, out } = context;
    const path = checkPath(invocation.args[0]!);
    // The server would reject only the last step, after everything below is gone.
    if (path === "/" || (recursive && isServerPath(path))) throw new CliError(`${path} cannot be deleted.`);
    if (dryRun) {
      const { children, stat } = await client.children(path);
      if (version !== undefined && version !== stat.version)
        throw new CliError(`The version of ${path} is not the expected one`, CliExit.failed, "BADVERSION");
      if (!recursive && children.length > 0)
        throw new CliError(`Node not empty: ${path}`, CliExit.failed, "NOTEMPTY");
      const deleted = 1 + (await client.countDescendants(path));
      out(`Would delete ${znodes(deleted)}.`);
      return { path, deleted, dryRun };
    }
    if (!recursive) return client.delete(path, { version }).then(() => ({ path, deleted: 1 }));
    const result = (await runShellCommand(deleteAll, [path], {}, { ...context, err() {} })) as {
      deleted: number;
      failed: number;
    };
    // Apache's shell reports success in this case.
    if (result.failed > 0)
      throw new CliError(
        `Deleted ${znodes(result.deleted)}, but ${result.failed} could not be deleted: they are protected, or have new children.`,
      );
    out(`Deleted ${znodes(result.deleted)}.`);
    return { path, deleted: result.deleted };
  });
}

/** `menagerie acl get`. */
export function getAcl(invocation: Invocation<AclFlags>): Promise<number> {
  return withSession(invocation, async (context) => {
    const result = await runShellCommand(shellGetAcl, invocation.args, {}, { ...context, out() {} });
    for (const entry of (result as { acl: string[] }).acl) context.out(entry);
    return result;
  });
}

/** `menagerie acl set`. Unlike the shell's `setAcl`, it rejects an ACL with any invalid part. */
export function setAcl(invocation: Invocation<AclFlags>): Promise<number> {
  const { args, flags } = invocation;
  return withSession(invocation, async ({ client, signal, isJson }) => {
    const [path, acl] = [checkPath(args[0]!), parseAcl(args[1]!)];
    const paths = flags.recursive ? [...(await walk(client, path, { signal })).keys()] : [path];
    await client.setAcl(path, acl, { aversion: flags.ifVersion });
    const rejected: string[] = [];
    const bar = await progressBar("acl", isJson);
    let done = 1;
    await inParallel(
      paths.filter((each) => each !== path),
      async (each) => {
        signal.throwIfAborted();
        await client.setAcl(each, acl).catch((error: unknown) => {
          if (!(error instanceof KeeperError)) throw error;
          if (error.code !== "NONODE") rejected.push(`${each} (${error.code})`);
        });
        bar.update(++done, paths.length);
      },
    ).finally(bar.end);
    if (rejected.length > 0)
      throw new CliError(
        `The ACL was not changed on ${rejected.length} of ${znodes(paths.length)}, such as ${rejected[0]}.`,
      );
    return { path, acl: acl.map((entry) => formatAcl([entry])), changed: paths.length };
  });
}

function znodes(count: number): string {
  return `${count} ${count === 1 ? "znode" : "znodes"}`;
}
