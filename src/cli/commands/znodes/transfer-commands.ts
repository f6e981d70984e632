import { isMasked } from "../../../actions/acl-entry.ts";
import { readSubtree } from "../../../actions/export/export.ts";
import { type MoveProgress, moveSubtree } from "../../../actions/move.ts";
import { VERSIONS_NOTE } from "../../../actions/versions-note.ts";
import { counted } from "../../../base/text.ts";
import { CliError } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { ConnectionFlags, SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { withProgressBar } from "../../print/progress-bar.ts";
import { type SessionContext, withSession } from "../../session/with-session.ts";
import { runImport } from "../../views/import.ts";

export interface ImportFlags extends SessionFlags {
  readonly overwrite?: boolean;
  readonly keepExisting?: boolean;
  readonly dryRun?: boolean;
}

/** `menagerie copy`. The whole source is read first, so the destination may lie inside it. */
export function copy(invocation: Invocation<ImportFlags>): Promise<number> {
  const { args, flags } = invocation;
  const { json = false } = flags;
  const destination = destinationOf(flags);
  if (destination.server === undefined) {
    if (Object.keys(destination).length > 0) throw new CliError("The other --to-* flags need --to-server.");
    if (args[1] === undefined)
      throw new CliError("Name a destination path, or another ensemble with --to-server.");
  }
  return withSession(invocation, async (source) => {
    const from = checkPath(args[0]!);
    const root = checkPath(args[1] ?? args[0]!);
    let ephemerals = 0;
    const subtree = await withProgressBar("read", json, (update) =>
      readSubtree(source.client, from, update, source.signal, undefined, () => ephemerals++),
    );
    if (subtree.znodes.length === 0) throw new CliError(`${from} is ephemeral, so it cannot be copied.`);
    if (subtree.znodes.some(({ acl }) => acl?.some(isMasked)))
      throw new CliError(
        "Nothing was copied: the source hides the password hashes in its ACLs. Authenticate as a user with the admin permission.",
      );
    const write = async (context: SessionContext) => {
      if (!flags.dryRun) context.deferTermination();
      return { source: from, ...(await runImport("copy", subtree, { ...flags, root, ephemerals }, context)) };
    };
    if (destination.server === undefined) return write(source);
    // The environment holds the source's credentials, so the destination gets none of it.
    await withSession({ ...invocation, flags: { ...destination, json }, variables: {} }, write);
    return undefined;
  });
}

/** The flags of a copy's destination are those of the source with a prefix: `toServer` becomes `server`. */
function destinationOf(flags: object): ConnectionFlags {
  const own = Object.entries(flags).filter(([name]) => /^to[A-Z]/.test(name));
  return Object.fromEntries(own.map(([name, value]) => [name[2]!.toLowerCase() + name.slice(3), value]));
}

/** `menagerie move`. */
export function move(invocation: Invocation<ImportFlags>): Promise<number> {
  const { args, flags } = invocation;
  const { dryRun = false } = flags;
  return withSession(invocation, async ({ client, signal, isJson, out, err, deferTermination }) => {
    const source = checkPath(args[0]!);
    const path = checkPath(args[1]!);
    if (!dryRun) deferTermination();
    const { total, deleted, kept, warnings } = await withProgressBar("move", isJson, (update) => {
      const onProgress = ({ copied, deleted, total }: MoveProgress): void => {
        update(Math.floor((copied + deleted) / 2), total);
      };
      return moveSubtree(client, source, path, { signal, dryRun, onProgress });
    });
    for (const warning of warnings) err(`Warning: ${warning}.`);
    err(`Note: ${VERSIONS_NOTE}.`);
    if (kept.length > 0)
      throw new CliError(
        `Copied ${counted(total, "znode")} to ${path}, but ${kept.length} also remain in ${source}, such as ${kept[0]!.path}: ${kept[0]!.reason}. Compare the two, and then delete the source.`,
      );
    const moved = dryRun ? total : deleted;
    out(`${dryRun ? "Would move" : "Moved"} ${counted(moved, "znode")} to ${path}.`);
    return { source, path, moved, dryRun, notes: [VERSIONS_NOTE], ...(warnings.length > 0 && { warnings }) };
  });
}
