import { resolve } from "node:path";
import { listed } from "../../../actions/action-error.ts";
import { DiskError } from "../../../base/ports.ts";
import { counted } from "../../../base/text.ts";
import { lockDirectory } from "../../../storage/directory/directory-lock.ts";
import { createNodeLockSystem } from "../../../storage/node-lock-system.ts";
import { DirectoryExport } from "../../directory/directory-export.ts";
import type { DirectoryUpdate } from "../../directory/directory-writer.ts";
import { StateFolder } from "../../directory/state-folder.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { connectOptionsOf } from "../../frame/connection.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { printResult } from "../../print/output.ts";
import { withSession } from "../../session/with-session.ts";
import { knownError, warn, withFollowSession } from "./follow-session.ts";

export interface ExportDirectoryFlags extends SessionFlags {
  readonly dir?: string;
  readonly watch?: boolean;
}

/** `menagerie export --dir`. */
export async function exportDirectory(invocation: Invocation<ExportDirectoryFlags>): Promise<number> {
  const { args, flags, trailing } = invocation;
  if (flags.dir === undefined) throw new CliError("--watch needs --dir.");
  if (args.length > 1) throw new CliError("With --dir, name only the znode. A command comes after --.");
  if (trailing.length > 0 && !flags.watch) throw new CliError("A command needs --watch.");
  const path = checkPath(args[0]!);
  const state = new StateFolder(resolve(flags.dir), path);
  try {
    await state.create();
    const lock = await lockDirectory(createNodeLockSystem(), state.path, {
      info: (_, text) => warn(invocation, text),
    });
    return await exportLocked(invocation, path, state).finally(() => lock.release());
  } catch (error) {
    if (error instanceof DiskError) throw new CliError(error.message, CliExit.failed, error.code);
    throw knownError(error) ?? error;
  }
}

function exportLocked(
  invocation: Invocation<ExportDirectoryFlags>,
  path: string,
  state: StateFolder,
): Promise<number> {
  const { dir, watch } = invocation.flags;
  const onWarning = (text: string): void => warn(invocation, text);
  const { auth = [], sasl, tls } = connectOptionsOf(invocation.flags, invocation.variables);
  const hasCredentials = Boolean(auth.length > 0 || sasl || tls?.cert || tls?.keyStore);
  const report = (exporter: DirectoryExport, counts: DirectoryUpdate | undefined): boolean => {
    if (counts === undefined) return false;
    printResult(invocation, { path, dir, ...counts, omitted: exporter.omissions.size }, [
      `Exported ${path} to ${dir}: ${counts.written} written, ${counts.deleted} deleted`,
    ]);
    return true;
  };
  if (watch)
    return withFollowSession(invocation, async ({ client, signal, follow }) => {
      const exporter = await DirectoryExport.open(client, path, state, { signal, onWarning, hasCredentials });
      await follow(exporter.watch, async () => report(exporter, await exporter.update()));
    });
  return withSession(invocation, async ({ client, signal }) => {
    const exporter = await DirectoryExport.open(client, path, state, { signal, onWarning, hasCredentials });
    report(exporter, await exporter.updateCompletely());
    const { lost, lostCounters, omissions } = exporter;
    if (lostCounters.length > 0)
      onWarning(
        `A directory does not keep the sequence counter of ${listed(lostCounters)}. An export as JSON does.`,
      );
    if (omissions.size > 0)
      throw new CliError(`Left out, with all descendants: ${counted(omissions.size, "znode")}.`);
    if (lost.length > 0) throw new CliError(`Kept from the earlier tree: ${counted(lost.length, "path")}.`);
  });
}
