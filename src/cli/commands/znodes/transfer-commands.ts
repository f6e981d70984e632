import { isMasked } from "../../../actions/acl-entry.ts";
import { readSubtree } from "../../../actions/export/export.ts";
import { type MoveProgress, moveSubtree } from "../../../actions/move.ts";
import { originOf } from "../../../actions/surroundings.ts";
import { VERSIONS_NOTE } from "../../../actions/versions-note.ts";
import { aclToEntries } from "../../../actions/znode-values.ts";
import { counted } from "../../../base/text.ts";
import { CliError } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { ConnectionFlags, SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { withProgressBar } from "../../print/progress-bar.ts";
import { type SessionContext, withSession } from "../../session/with-session.ts";
import { type ImportRequest, runImport } from "../../views/import.ts";
import { confirmWidening } from "../../views/widening.ts";
import { aclArgument } from "./write-commands.ts";

export interface ImportFlags extends SessionFlags {
  readonly overwrite?: boolean;
  readonly keepExisting?: boolean;
  readonly dryRun?: boolean;
  readonly acl?: string;
  readonly widenAcls?: boolean;
}

const SAFE_MOVE = "Give the destination the same rule first, or use copy --acl and then delete the source";

/** `menagerie copy`. The whole source is read first, so the destination may lie inside it. */
export async function copy(invocation: Invocation<ImportFlags>): Promise<number> {
  const { args, flags } = invocation;
  const { json = false, overwrite = false, keepExisting = false, dryRun = false, widenAcls } = flags;
  const destination = destinationOf(flags);
  if (destination.server === undefined) {
    if (Object.keys(destination).length > 0) throw new CliError("The other --to-* flags need --to-server.");
    if (args[1] === undefined)
      throw new CliError("Name a destination path, or another ensemble with --to-server.");
  }
  const prompt = await invocation.prompt();
  return withSession(invocation, async (source) => {
    const from = checkPath(args[0]!);
    const root = checkPath(args[1] ?? args[0]!);
    const acl = flags.acl === undefined ? undefined : aclToEntries(aclArgument(flags.acl, root));
    let ephemerals = 0;
    const subtree = await withProgressBar("read", json, (update) =>
      readSubtree(source.client, from, update, source.signal, undefined, () => ephemerals++),
    );
    if (subtree.znodes.length === 0) throw new CliError(`${from} is ephemeral, so it cannot be copied.`);
    if (acl === undefined && subtree.znodes.some((znode) => znode.acl?.some(isMasked)))
      throw new CliError(
        "Nothing was copied: the source hides the password hashes in its ACLs. Authenticate as a user with the admin permission, or give the copy another ACL with --acl.",
      );
    const route = destination.server === undefined ? "copy" : "copy to another ensemble";
    const origin = await originOf(source.client, from, route);
    const write = async (context: SessionContext) => {
      const request: ImportRequest = {
        root,
        overwrite,
        keepExisting,
        dryRun,
        acl,
        ephemerals,
        origin,
        consent: { widenAcls, prompt },
        async onPlanned() {
          if (!dryRun) context.deferTermination();
        },
      };
      return { source: from, ...(await runImport("copy", subtree, request, context)) };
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
export async function move(invocation: Invocation<ImportFlags>): Promise<number> {
  const { args, flags } = invocation;
  const { dryRun = false } = flags;
  const consent = { ...flags, prompt: await invocation.prompt() };
  return withSession(invocation, async ({ client, signal, isJson, out, err, deferTermination }) => {
    const source = checkPath(args[0]!);
    const path = checkPath(args[1]!);
    const confirmed: string[] = [];
    const { total, deleted, kept, warnings } = await withProgressBar("move", isJson, (update, hide) => {
      const onProgress = ({ copied, deleted, total }: MoveProgress): void => {
        update(Math.floor((copied + deleted) / 2), total);
      };
      const confirm = async (widening: string | undefined): Promise<void> => {
        if (widening !== undefined) {
          hide();
          await confirmWidening(widening, consent, "Nothing was moved", SAFE_MOVE);
          confirmed.push(widening);
        }
        if (!dryRun) deferTermination();
      };
      return moveSubtree(client, source, path, { signal, dryRun, onProgress, confirm });
    });
    warnings.unshift(...confirmed);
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
