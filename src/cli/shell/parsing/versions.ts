import { CliError } from "../../frame/cli-error.ts";

const INT_MAX = 2 ** 31 - 1;

/**
 * Parses the value of `-v`. Returns undefined, meaning any version, if it is absent or -1.
 * @throws {@link CliError} if the value is invalid. Apache's shell crashes in that case.
 */
export function readVersion(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const version = /^[+-]?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!(version >= -1 && version <= INT_MAX)) {
    throw new CliError(`version must be an integer of 0 ... ${INT_MAX}, or -1 for any, not "${text}"`);
  }
  return version === -1 ? undefined : version;
}
