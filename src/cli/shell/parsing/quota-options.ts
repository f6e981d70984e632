import type { QuotaNumbers } from "../../../protocol/quota-text.ts";
import type { OptionRow } from "./option-parser.ts";

/** Maps each option letter to the quota limit that it sets. */
export const QUOTA_FIELDS: Readonly<Record<string, keyof QuotaNumbers>> = {
  n: "count",
  b: "bytes",
  N: "countHardLimit",
  B: "byteHardLimit",
};

const DESCRIPTIONS: readonly (readonly [string, string])[] = [
  ["n", "num soft quota"],
  ["b", "bytes soft quota"],
  ["N", "num hard quota"],
  ["B", "bytes hard quota"],
];

/** Returns the options of `setquota`, which take values, or of `delquota`, which are flags. */
export function quotaOptions(kind: "values" | "flags"): OptionRow[] {
  return DESCRIPTIONS.map(([name, description]) =>
    kind === "values" ? { name, description, hasValue: true } : { name, description },
  );
}
