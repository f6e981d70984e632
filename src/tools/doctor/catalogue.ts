import type { CheckText } from "../../monitor/health/check.ts";
import { ENSEMBLE_CHECKS } from "../../monitor/health/ensemble-checks.ts";
import { MEMBERSHIP_CHECKS } from "../../monitor/health/membership-checks.ts";
import { RESOURCE_CHECKS } from "../../monitor/health/resource-checks.ts";
import { SECURITY_CHECKS } from "../../monitor/health/security-checks.ts";
import { SERVER_CHECKS } from "../../monitor/health/server-checks.ts";
import { SETTING_CHECKS } from "../../monitor/health/setting-checks.ts";
import { CERTIFICATE_CHECKS } from "./config/certificate-checks.ts";
import { HOST_CHECKS } from "./config/host-checks.ts";
import { LOAD_CHECKS } from "./config/load-checks.ts";
import { DIRECTORY_CHECKS } from "./data/directory-checks.ts";
import { RECOVERY_CHECKS } from "./data/recovery-checks.ts";
import { TRAFFIC_CHECKS } from "./data/traffic-checks.ts";
import { TREE_CHECKS } from "./data/tree-checks.ts";
import { MIGRATION_CHECKS } from "./migration-checks.ts";
import { RULE_CHECKS } from "./rule-checks.ts";

/** All checks, under the headings of the manual. */
export const CATALOGUE: Readonly<Record<string, readonly CheckText[]>> = {
  "Reading zoo.cfg": LOAD_CHECKS,
  "zoo.cfg and its machine": HOST_CHECKS,
  Certificates: CERTIFICATE_CHECKS,
  "Settings, in zoo.cfg or on running servers": SETTING_CHECKS,
  "Security settings, in zoo.cfg or on running servers": SECURITY_CHECKS,
  "Membership, in zoo.cfg or on running servers": MEMBERSHIP_CHECKS,
  "Data directories and their disks": DIRECTORY_CHECKS,
  "Logs, snapshots and epochs": RECOVERY_CHECKS,
  "What the logs have recorded": TRAFFIC_CHECKS,
  "The stored tree": TREE_CHECKS,
  "A running ensemble": ENSEMBLE_CHECKS,
  "The rules of a running ensemble": RULE_CHECKS,
  "Each running server": SERVER_CHECKS,
  "Resources of each running server": RESOURCE_CHECKS,
  "Differences from Apache ZooKeeper": MIGRATION_CHECKS,
};

/** All checks in one list. A condition that both files and running servers reveal appears once. */
export const ALL_CHECKS: readonly CheckText[] = [
  ...new Map(
    Object.values(CATALOGUE)
      .flat()
      .map((check) => [check.id, check]),
  ).values(),
];
