import { isMasked } from "../../actions/acl-entry.ts";
import { readSubtree } from "../../actions/export/export.ts";
import { CliError } from "../frame/cli-error.ts";
import type { Invocation } from "../frame/definition.ts";
import type { ConnectionFlags } from "../frame/flags.ts";
import { checkPath } from "../frame/path-check.ts";
import { progressBar } from "../print/progress-bar.ts";
import { decodeExport, writeExport } from "../shell/commands/import.ts";
import { type SessionContext, type SessionFlags, withSession } from "./session.ts";
import { readFileOrInput } from "./write-commands.ts";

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
  return withSession(invocation, async (context) => {
    const exported = decodeExport(bytes, file === "-" ? "The input" : file, context.err);
    const root = checkPath(path ?? exported.root);
    return { file, ...(await writeExport(exported, { root, overwrite, dryRun, verb: "import" }, context)) };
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
    const bar = await progressBar("read", json);
    const subtree = await readSubtree(source.client, from, bar.update, source.signal).finally(bar.end);
    if (subtree.znodes.length === 0) throw new CliError(`${from} is ephemeral, so it cannot be copied.`);
    if (subtree.znodes.some(({ acl }) => acl?.some(isMasked)))
      throw new CliError(
        "Nothing was copied: the source hides the password hashes in its ACLs. Authenticate as a user with the admin permission.",
      );
    const write = async (context: SessionContext) => ({
      source: from,
      ...(await writeExport(subtree, { root, overwrite, dryRun, verb: "copy" }, context)),
    });
    if (destination.server === undefined) return write(source);
    // The environment holds the source's credentials, so the destination gets none of it.
    await withSession({ ...invocation, flags: { ...destination, json }, variables: {} }, write);
    return undefined;
  });
}
