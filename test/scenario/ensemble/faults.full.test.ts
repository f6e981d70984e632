import { defineFaultSuite } from "../../support/ensemble/ensemble-fault-suite.ts";
import { MAIN_FAULTS } from "../../support/ensemble/ensemble-faults.ts";

/** The short version; test/interop/ensemble/faults.test.ts has all faults, and five servers. */
defineFaultSuite("three server processes under load and faults", {
  kinds: ["menagerie", "menagerie", "menagerie"],
  faults: MAIN_FAULTS,
  // A silent leader is replaced after a second. No session is lost, because session timeouts are not capped at 20
  // ticks.
  config: { tickTime: 200, maxSessionTimeout: 60_000 },
});
