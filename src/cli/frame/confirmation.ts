import { CliError } from "./cli-error.ts";

/** Asks a question at the terminal, and resolves with the answer. */
export type Prompt = (query: string) => Promise<string>;

/** Asks a question whose default answer is no. */
export async function answersYes(prompt: Prompt, question: string): Promise<boolean> {
  return /^y(es)?$/i.test((await prompt(`${question} [y/N] `)).trim());
}

/**
 * @param outcome what holds without a confirmation, such as "Nothing was deleted"
 * @throws CliError unless the user confirms
 */
export async function confirm(prompt: Prompt | undefined, question: string, outcome: string): Promise<void> {
  if (prompt === undefined)
    throw new CliError(`${outcome}, because there is no terminal for a prompt. Add --yes to confirm.`);
  if (!(await answersYes(prompt, question))) throw new CliError(`${outcome}.`);
}
