import { afterAll, beforeAll, describe } from "vitest";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { discoverySuite } from "../../support/recipes/fleet/discovery-suite.ts";
import { jobSuite } from "../../support/recipes/fleet/job-suite.ts";
import { partitionSuite } from "../../support/recipes/fleet/partition-suite.ts";

let server: TestServer;
const address = (): string => server.connectString;

beforeAll(async () => {
  server = await startTestServer();
});
afterAll(() => server.close());

describe("PartitionWorker", () => partitionSuite(address));
describe("ScheduledJob", () => jobSuite(address));
describe("ServiceDiscovery", () => discoverySuite(address));
