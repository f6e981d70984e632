// Only root can kill the processes of another user, so such a process could keep running without the lock.
import { accessSync, constants, type Stats, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import { CliError } from "../../frame/cli-error.ts";
import type { Variables } from "../../installation/script-environment.ts";

const SET_USER_ID = 0o4000;
/** Where `spawn` searches without a PATH. */
const DEFAULT_PATH = "/usr/bin:/bin";

/** @throws CliError if the program changes to another user, as sudo, su and doas do */
export function rejectOtherUser(program: string, { PATH = DEFAULT_PATH }: Variables): void {
  const user = process.getuid?.();
  if (user === undefined || user === 0) return;
  const files = program.includes("/") ? [program] : PATH.split(delimiter).map((each) => join(each, program));
  const stats = files.map(executableAt).find((each) => each !== undefined);
  if (stats === undefined || (stats.mode & SET_USER_ID) === 0 || stats.uid === user) return;
  throw new CliError(
    `${program} runs as another user, so it could not be killed if the lock were lost. ` +
      "Run menagerie itself as that user: put sudo before menagerie, and not after --.",
  );
}

/** Whether a process is running and may not be sent a signal. */
export function isUnkillable(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

function executableAt(file: string): Stats | undefined {
  try {
    accessSync(file, constants.X_OK);
    const stats = statSync(file);
    return stats.isFile() ? stats : undefined;
  } catch {
    return undefined;
  }
}
