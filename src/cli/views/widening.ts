import { printable } from "../../tools/printable.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { confirm, type Prompt } from "../frame/confirmation.ts";

/** How the user can confirm that znodes become open to more clients. */
export interface WideningConsent {
  readonly widenAcls?: boolean | undefined;
  /** `--yes` confirms a plan in advance, and so cannot stand for a decision about who gets access. */
  readonly yes?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
  readonly prompt?: Prompt | undefined;
}

/**
 * @param widening what `exposure` has found
 * @param outcome what holds without a confirmation, such as "Nothing was copied"
 * @param safeAnswer what the user can do instead, as a sentence without a full stop
 * @throws CliError unless the user confirms
 */
export async function confirmWidening(
  widening: string,
  { widenAcls, yes, dryRun, prompt }: WideningConsent,
  outcome: string,
  safeAnswer: string,
): Promise<void> {
  if (widenAcls) return;
  if (prompt !== undefined && !yes && !dryRun)
    return confirm(prompt, `${printable(widening)}. Give those clients access?`, `${outcome}. ${safeAnswer}`);
  throw new CliError(
    `${outcome}: ${widening}. ${safeAnswer}. To give those clients access, add --widen-acls.`,
    CliExit.failed,
    "CONFLICT",
  );
}
