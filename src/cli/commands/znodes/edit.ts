import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nameOf } from "../../../protocol/path.ts";
import { CliError } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { menagerieError } from "../../frame/wording.ts";
import type { Variables } from "../../installation/script-environment.ts";
import { statJson } from "../../print/stat-text.ts";
import { CallFailure } from "../../session/failure.ts";
import { withSession } from "../../session/with-session.ts";
import { requireValid, type SchemaOverride } from "../../views/schema-check.ts";

const LINE_FEED = 0x0a;

/** `menagerie edit`. If the result cannot be stored, its file is kept, so that no typing is lost. */
export function edit(invocation: Invocation<SessionFlags & SchemaOverride>): Promise<number> {
  return withSession(invocation, async ({ client, out }) => {
    const path = checkPath(invocation.args[0]!);
    const { data, stat } = await client.get(path, { linearizable: true });
    const before = Buffer.from(data ?? []);
    // Only this user can open the directory. The name keeps the extension, for the editor's highlighting.
    const directory = await mkdtemp(join(tmpdir(), "menagerie-edit-"));
    const file = join(
      directory,
      `znode-${nameOf(path)
        .replace(/[^\w.-]/g, "_")
        .slice(-100)}`,
    );
    const removeFile = () => rm(directory, { recursive: true, force: true });
    let after: Buffer;
    let failure: unknown;
    try {
      await writeFile(file, before);
      failure = await runEditor(file, invocation.variables).catch((error: Error) => error);
      after = withoutAddedLineFeed(await readFile(file), before);
    } catch (error) {
      await removeFile();
      throw new CliError(`${path} was not changed: ${(error as Error).message}`);
    }
    const isChanged = !after.equals(before);
    if (failure instanceof Error) {
      if (!isChanged) await removeFile();
      const kept = isChanged ? `\nYour version is in ${file}` : "";
      throw new CliError(`${path} was not changed: ${failure.message}${kept}`);
    }
    let result = stat;
    try {
      if (isChanged) {
        const [current] = await Promise.all([
          client.get(path, { linearizable: true }),
          requireValid(client, { writes: [{ path, data: after }] }, invocation.flags),
        ]);
        // A znode that was deleted and created again may have the same version.
        if (current.stat.czxid !== stat.czxid) throw new CallFailure("BADVERSION", path);
        result = await client.set(path, after, { version: stat.version });
      }
    } catch (error) {
      const known = menagerieError(error);
      throw known
        ? new CliError(`${known.message}\nYour version is in ${file}`, known.exitCode, known.code)
        : error;
    }
    await removeFile();
    out(isChanged ? `Saved ${path} as version ${result.version}.` : `${path} is unchanged.`);
    return { path, changed: isChanged, stat: statJson(result) };
  });
}

/** The variable may hold arguments too, as in `code --wait`, so a shell runs it, as Git does. */
async function runEditor(file: string, { VISUAL, EDITOR }: Variables): Promise<void> {
  const isWindows = process.platform === "win32";
  const editor = VISUAL || EDITOR || (isWindows ? "notepad" : "vi");
  const child = isWindows
    ? spawn(`${editor} "${file}"`, { stdio: "inherit", shell: true })
    : spawn("/bin/sh", ["-c", `${editor} "$1"`, "editor", file], { stdio: "inherit" });
  const [code, signal] = await once(child, "exit");
  if (code !== 0) throw new Error(`the editor (${editor}) ended with ${code ?? signal}`);
}

/** Most editors end a file with a line feed, which would change a value such as a number or an address. */
function withoutAddedLineFeed(after: Buffer, before: Buffer): Buffer {
  return before.at(-1) !== LINE_FEED && after.at(-1) === LINE_FEED ? after.subarray(0, -1) : after;
}
