import { BadInputError } from "../../../monitor/health/check.ts";
import { DirectoryError } from "../../../tools/apply/directory/directory-error.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";

/** Gives the errors about an ensemble's directory their exit codes. Any other error is returned as it is. */
export function withExitCode(error: unknown): unknown {
  if (error instanceof DirectoryError) return new CliError(error.message, CliExit.badConfiguration);
  return error instanceof BadInputError ? new CliError(error.message) : error;
}
