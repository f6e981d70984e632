import type { Configuration } from "../../../applications/configurations.ts";
import { amount } from "../../../applications/wording.ts";

/** The row of a configuration in the table of `menagerie apps`. */
export function configurationRow({ path, hasValue, problem }: Configuration): string[] {
  const details = problem ?? (hasValue ? "Matches its schema" : "Has a schema, but no value yet");
  return [problem === null ? "OK" : "Problem", "Configuration", path, details];
}

/** A sentence about the configurations, if there are any. */
export function configurationVerdict(configurations: readonly Configuration[]): string[] {
  if (configurations.length === 0) return [];
  const all = amount(configurations.length, "configuration");
  const broken = configurations.filter(({ problem }) => problem !== null).length;
  return [
    broken === 0
      ? `No problems in ${all}.`
      : `${broken} of ${all} ${broken === 1 ? "has" : "have"} problems.`,
  ];
}
