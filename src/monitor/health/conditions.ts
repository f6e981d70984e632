import type { CheckText } from "./check.ts";
import { DISTANCE_CHECKS } from "./distance-checks.ts";
import { ENSEMBLE_CHECKS } from "./ensemble-checks.ts";
import { MEMBERSHIP_CHECKS } from "./membership-checks.ts";
import { RESOURCE_CHECKS } from "./resource-checks.ts";
import { SECURITY_CHECKS } from "./security-checks.ts";
import { SERVER_CHECKS } from "./server-checks.ts";
import { SETTING_CHECKS } from "./setting-checks.ts";

/** Every condition of running servers. All tools and the alert rules derive from these rows. */
export const CONDITIONS: readonly CheckText[] = [
  ...ENSEMBLE_CHECKS,
  ...DISTANCE_CHECKS,
  ...SERVER_CHECKS,
  ...RESOURCE_CHECKS,
  ...SETTING_CHECKS,
  ...SECURITY_CHECKS,
  ...MEMBERSHIP_CHECKS,
];

/** The row with this id, for code that detects the same condition from other facts, such as files. */
export function condition(id: string): CheckText {
  const row = CONDITIONS.find((each) => each.id === id);
  if (row === undefined) throw new Error(`there is no condition ${id}`);
  return row;
}
