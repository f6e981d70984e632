import { defineFaultSuite } from "../../support/ensemble/ensemble-fault-suite.ts";
import { blockLeaderInput, cutFollower, MAIN_FAULTS } from "../../support/ensemble/ensemble-faults.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";
import { SUBJECT } from "../support/suite.ts";

const FAULTS = [cutFollower, blockLeaderInput, ...MAIN_FAULTS];

// Not with 3.8.0: under faults, even two 3.8.0 servers' logs diverge (ZOOKEEPER-3911, -4394, -4643, -4712).
defineFaultSuite("two servers of ours and Apache's under load and faults", {
  kinds: ["apache-3.9", SUBJECT, SUBJECT],
  faults: FAULTS,
});

if (IS_FULL_TIER)
  defineFaultSuite("two servers of Apache's and ours under load and faults", {
    kinds: ["apache-3.9", SUBJECT, "apache-3.9"],
    faults: FAULTS,
  });
