import { isMasked } from "../../actions/acl-entry.ts";
import { readSubtree } from "../../actions/export/export.ts";
import { type MoveProgress, moveSubtree } from "../../actions/move.ts";
import { counted } from "../../base/text.ts";
import { CliError } from "../frame/cli-error.ts";
import type { Invocation } from "../frame/definition.ts";
import type { ConnectionFlags } from "../frame/flags.ts";
import { checkPath } from "../frame/path-check.ts";
import { withProgressBar } from "../print/progress-bar.ts";
import { decodeExport } from "../views/export-input.ts";
import { runImport } from "../views/import.ts";
import { type SessionContext, type SessionFlags, withPlainErrors, withSession } from "./session.ts";
import { readFileOrInput } from "./write-commands.ts";

const overwriteFlag = "--overwrite";

export interface ImportFlags extends SessionFlags {
  readonly overwrite?: boolean;
  readonly dryRun?: boolean;
}

/** The flags of the destination are those of the source, with the prefix `to`. */
export type CopyFlags = ImportFlags & {
  readonly [Name in keyof ConnectionFlags as `to${Capitalize<Name>}`]: ConnectionFlags[Name];
};

/** `menagerie import`. */
export async function importFile(invocation: Invocation<ImportFlags>): Promise<number> {
  const [[file = "", path], { overwrite = false, dryRun = false }] = [invocation.args, invocation.flags];
  const bytes = await readFileOrInput(file, invocation);
  return withPlainErrors(() => {
    // Parsing a large file blocks the thread, which would use up the time for connecting.
    const warn = (line: string): void =>
      invocation.flags.json ? undefined : invocation.output.err(`${line}\n`);
    const exported = decodeExport(bytes, file === "-" ? "The input" : file, warn);
    const request = {
      root: checkPath(path ?? exported.root),
      overwrite,
      dryRun,
      verb: "import",
      overwriteFlag,
    } as const;
    return withSession(invocation, async (context) => ({
      file,
      ...(await runImport(exported, request, context)),
    }));
  });
}

/** `menagerie copy`. The whole source is read first, so the destination may lie inside it. */
export function copy(invocation: Invocation<CopyFlags>): Promise<number> {
  const { args, flags } = invocation;
  const { overwrite = false, dryRun = false, json = false } = flags;
  const destination: ConnectionFlags = {
    server: flags.toServer,
    tls: flags.toTls,
    ca: flags.toCa,
    cert: flags.toCert,
    key: flags.toKey,
    clientConfiguration: flags.toClientConfiguration,
    auth: flags.toAuth,
    authFile: flags.toAuthFile,
  };
  if (destination.server === undefined) {
    if (Object.values(destination).some((value) => value !== undefined))
      throw new CliError("The other --to-* flags need --to-server.");
    if (args[1] === undefined)
      throw new CliError("Name a destination path, or another ensemble with --to-server.");
  }
  return withSession(invocation, async (source) => {
    const [from, root] = [checkPath(args[0]!), checkPath(args[1] ?? args[0]!)];
    const subtree = await withProgressBar("read", json, (update) =>
      readSubtree(source.client, from, update, source.signal),
    );
    if (subtree.znodes.length === 0) throw new CliError(`${from} is ephemeral, so it cannot be copied.`);
    if (subtree.znodes.some(({ acl }) => acl?.some(isMasked)))
      throw new CliError(
        "Nothing was copied: the source hides the password hashes in its ACLs. Authenticate as a user with the admin permission.",
      );
    const write = async (context: SessionContext) => ({
      source: from,
      ...(await runImport(subtree, { root, overwrite, dryRun, verb: "copy", overwriteFlag }, context)),
    });
    if (destination.server === undefined) return write(source);
    // The environment holds the source's credentials, so the destination gets none of it.
    await withSession({ ...invocation, flags: { ...destination, json }, variables: {} }, write);
    return undefined;
  });
}

/** `menagerie move`. */
export function move(invocation: Invocation<ImportFlags>): Promise<number> {
  const {
    args,
    flags: { dryRun = false },
  } = invocation;
  return withSession(invocation, async ({ client, signal, isJson, out, err }) => {
    const [source, path] = [checkPath(args[0]!), checkPath(args[1]!)];
    const { total, kept, warnings } = await withProgressBar("move", isJson, (update) => {
      const onProgress = ({ ephemerals, copied, deleted, total }: MoveProgress): void => {
        if (ephemerals > 0)
          throw new CliError(
            `${source} has ephemeral znodes, which belong to their sessions. Nothing was changed.`,
          );
        update(Math.floor((copied + deleted) / 2), total);
      };
      return moveSubtree(client, source, path, { signal, dryRun, onProgress });
    });
    for (const warning of warnings) err(warning);
    if (kept.length > 0)
      throw new CliError(
        `Copied ${counted(total, "znode")} to ${path}, but ${kept.length} also remain in ${source}, such as ${kept[0]!.path}: ${kept[0]!.reason}. Compare the two, and then delete the source.`,
      );
    out(`${dryRun ? "Would move" : "Moved"} ${counted(total, "znode")} to ${path}.`);
    return { source, path, moved: total, dryRun };
  });
}
