import { checkWrites, type IntendedChange, SchemaError } from "../../actions/schemas/check-writes.ts";
import { clientStore } from "../../actions/schemas/client-store.ts";
import type { SchemaValidator } from "../../actions/schemas/schema-finding.ts";
import type { Client } from "../../client/client.ts";
import { printable } from "../../tools/printable.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { CallFailure } from "../session/failure.ts";

export interface SchemaOverride {
  readonly force?: boolean | undefined;
}

/** Loads the validator at its first call, so that a command without a schema never does. */
export const validateInProcess: SchemaValidator = async (schema, value) =>
  (await import("./timed-validation.ts")).validateInTime(schema, value);

/**
 * Refuses a change that violates a `PATH.schema.json`.
 * @param override the flags of a command that has `--force`
 * @throws CliError
 */
export async function requireValid(
  client: Client,
  change: IntendedChange,
  override: SchemaOverride | undefined,
  outcome = "Nothing was written",
): Promise<void> {
  if (override?.force) return;
  try {
    await checkWrites({ store: clientStore(client), validate: validateInProcess }, change);
  } catch (error) {
    // A lost connection is reported for the user's znode, and not for a schema that usually does not exist.
    if (error instanceof CallFailure && error.path !== undefined)
      throw new CallFailure(error.code, change.writes[0]!.path, error.reasons);
    if (!(error instanceof SchemaError)) throw error;
    const advice = override === undefined ? "" : "\nAdd --force to skip the check.";
    throw new CliError(`${outcome}. ${printable(error.message)}.${advice}`, CliExit.failed, error.code);
  }
}
