import { afterAll, beforeAll, describe } from "vitest";
import { discoverySuite } from "../../support/recipes/fleet/discovery-suite.ts";
import { jobSuite } from "../../support/recipes/fleet/job-suite.ts";
import { partitionSuite } from "../../support/recipes/fleet/partition-suite.ts";
import { type ServerProcess, startServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";

describe.each(["apache-3.8", ...inFullTier("apache-3.9")] as const)("on %s", (kind) => {
  let server: ServerProcess;
  const address = (): string => server.address;

  beforeAll(async () => {
    server = await startServerProcess(kind, { config: { maxClientCnxns: 0, maxSessionTimeout: 60_000 } });
  });
  afterAll(() => server.dispose());

  describe("PartitionWorker", () => partitionSuite(address));
  describe("ScheduledJob", () => jobSuite(address));
  describe("ServiceDiscovery", () => discoverySuite(address));
});
