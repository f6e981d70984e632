import { readFileSync, realpathSync, statSync } from "node:fs";
import { replaceFileSync } from "../../../base/replace-file.ts";
import type { Secret } from "../../../base/secret.ts";
import { FileSyntaxError } from "../../../config/config-error.ts";
import { digestMd5Problem } from "../../../config/fips-limits.ts";
import {
  CLIENT_REALM,
  parsePasswordFile,
  withoutPassword,
  withPassword,
} from "../../../config/password-file.ts";
import { hashed } from "../../../config/resolve/resolve-login.ts";
import { SaslScheme } from "../../../core/auth/sasl-scheme.ts";
import { ExitCode } from "../../../server/startup/exit-code.ts";
import { permissionsOf } from "../../../tools/posix-acl.ts";
import type { Output } from "../../print/output.ts";

/** The options of `menagerie passwd`. */
export interface PasswdOptions {
  readonly delete?: boolean;
}

/** Only the owner may read the file, because its hashes are enough to log in. */
const NEW_FILE_MODE = 0o600;

/**
 * Runs `menagerie passwd FILE USER`, which sets a user's password in the file. Resolves with the exit code.
 *
 * @param readSecret reads a password, and returns undefined if none was entered
 */
export async function passwd(
  file: string,
  user: string,
  options: PasswdOptions,
  readSecret: (prompt: string) => Promise<Secret | undefined>,
  output: Output,
): Promise<number> {
  const rejected = (message: string, code: number = ExitCode.invalidInvocation): number => {
    output.err(`${message}\n`);
    return code;
  };
  try {
    const old = read(file);
    const users = parsePasswordFile(old).filter(({ realm }) => realm === CLIENT_REALM);
    const isKnown = users.some((entry) => entry.user === user);
    if (options.delete === true) {
      if (!isKnown) return rejected(`${file} has no user ${user}`, ExitCode.unexpected);
      replace(file, withoutPassword(old, user, CLIENT_REALM));
      output.out(`${user} is no longer in ${file}\n`);
      output.err(`${user} can still log in at each server until it has this file and has been restarted.\n`);
      return ExitCode.ok;
    }
    const problem = nameProblem(user);
    if (problem !== undefined) return rejected(`${JSON.stringify(user)} cannot be a user: ${problem}`);
    const unavailable = digestMd5Problem();
    if (unavailable !== undefined) return rejected(`${unavailable.reason}. ${unavailable.advice}`);
    const password = await readSecret(`New password of ${user}`);
    if (password === undefined) return rejected(`No password: ${file} stays as it is`, ExitCode.unexpected);
    const secret = hashed(user, password.reveal());
    replace(file, withPassword(read(file), { user, realm: CLIENT_REALM, secret }));
    output.out(isKnown ? `${user} has a new password in ${file}\n` : `${user} is in ${file} now\n`);
    if (isKnown)
      output.err("The old password works at each server until it has this file and has been restarted.\n");
    return ExitCode.ok;
  } catch (error) {
    if (error instanceof FileSyntaxError) return rejected(`${file} line ${error.line}: ${error.message}`);
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return rejected(`${file} cannot be changed: ${message}`, ExitCode.unexpected);
  }
}

/** Explains why this name cannot be used in a login or an ACL. Returns undefined for a valid name. */
function nameProblem(user: string): string | undefined {
  if (user === "") return "it is empty";
  if (user.includes(":")) return "a colon ends the name in the file";
  if (/^[\s#]|\s$|\p{Cc}/u.test(user))
    return "it begins with # or a blank, ends with one, or has a control character";
  return new SaslScheme(undefined).isValid(user) ? undefined : "an ACL could not name it";
}

function read(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return new Uint8Array();
    throw error;
  }
}

/** Replaces the file atomically, so that a server never reads half of it. Its owner and permissions are kept. */
function replace(file: string, text: Uint8Array): void {
  const old = statSync(file, { throwIfNoEntry: false });
  const target = old === undefined ? file : realpathSync(file);
  // Fails rather than leave a file that the server cannot read.
  replaceFileSync(target, text, { mode: NEW_FILE_MODE, like: permissionsOf(target), requiresOwner: true });
}
