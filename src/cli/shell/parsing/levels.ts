import { CliError } from "../../frame/cli-error.ts";

/**
 * Parses the depth limit of `-L`. Returns undefined if the option was not given.
 * @throws {@link CliError} if the value is not a number from 0 to 9999
 */
export function readLevels(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^\d{1,4}$/.test(text)) throw new CliError(`-L must be a number of levels, 0 ... 9999, not "${text}"`);
  return Number(text);
}

/** The definition of the `-L` option, which several commands share. */
export const LEVELS_OPTION = { name: "L", description: "levels", hasValue: true } as const;
