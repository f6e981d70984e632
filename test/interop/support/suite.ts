import { appendFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { addRule } from "../../../src/actions/rules.ts";
import { connect } from "../../../src/client/index.ts";
import { ProxyProcess, USES_PROXY } from "../../support/servers/proxy-process.ts";
import {
  type ServerKind,
  type ServerProcess,
  type ServerProcessOptions,
  startServerProcess,
} from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { SUPER_DIGEST } from "../../support/wire/requests.ts";
import { DIVERGENCES, GENERAL_DIVERGENCES } from "../client-visible/divergences.ts";
import { compareWithApache } from "./apache-answers.ts";
import { Comparison, explain } from "./compare.ts";
import { runScenario, type Scenario } from "./scenario.ts";

/** The server under test. Another kind validates the suite itself (INTEROP_SUBJECT=apache-3.9). */
export const SUBJECT: ServerKind = (process.env.INTEROP_SUBJECT as ServerKind | undefined) ?? "menagerie";

/** The Apache versions that we compare with. */
export const APACHE_KINDS: readonly ServerKind[] = ["apache-3.8", "apache-3.9"];

/** The Apache versions of the tests that start servers for each case, which are the costly ones. */
export const APACHE_MATRIX: readonly ServerKind[] = [...inFullTier("apache-3.8"), "apache-3.9"];

export const COMMON_CONFIG = {
  extendedTypesEnabled: true,
  "DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
};

/** Otherwise each server deletes containers and TTL znodes once a minute, during whichever scenario runs then. */
const NO_CLEANUP = { "znode.container.checkIntervalMs": "86400000" };

/** These assert a disconnect as soon as a length is announced. The proxy's limit is higher, so it waits for the bytes. */
const NOT_THROUGH_PROXY = [
  "a frame of length 1048576 ends the connection",
  "a frame of length 2000000 ends the connection",
];

/**
 * With INTEROP_RECORD=FILE, every mismatch is appended there as a line of JSON, as input for the table of divergences.
 */
function record(entry: object): void {
  const file = process.env.INTEROP_RECORD;
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(entry)}\n`);
}

/** Adds a rule of each kind that selects no client and no znode of any scenario. */
async function addUnrelatedRules(address: string): Promise<void> {
  await using client = await connect(address, { auth: [{ scheme: "digest", auth: "super:secret" }] });
  for (const rule of [
    "address 192.0.2.7 requests=1",
    "identity sasl:unrelated block",
    "subtree /unrelated read=nobody",
  ])
    await addRule(client, { rule });
}

/**
 * Runs every scenario on our server and on both Apache versions, and compares what clients saw. The result
 * collects the ids of the general divergences that occur while the tests run.
 */
export function defineDifferentialSuite(
  title: string,
  options: ServerProcessOptions,
  scenarios: readonly Scenario[],
  peers: readonly ServerKind[] = APACHE_KINDS,
): ReadonlySet<string> {
  const met = new Set<string>();
  describe(title, () => {
    const config = { ...COMMON_CONFIG, ...options.config };
    const systemProperties = { ...NO_CLEANUP, ...options.systemProperties };
    const others = peers.filter((peer) => peer !== SUBJECT);
    const servers = new Map<ServerKind, Promise<ServerProcess>>();
    let proxy: ProxyProcess | undefined;

    function serverOf(kind: ServerKind): Promise<ServerProcess> {
      if (!servers.has(kind))
        servers.set(kind, startServerProcess(kind, { ...options, config, systemProperties }));
      return servers.get(kind)!;
    }

    beforeAll(async () => {
      const { address } = await serverOf(SUBJECT);
      // With another digest algorithm, the super user cannot log in.
      if (process.env.INTEROP_RULES === "1" && !JSON.stringify(options).includes("digestAlg"))
        await addUnrelatedRules(address);
      // The session that follows the membership would show in the zxids.
      if (USES_PROXY) proxy = await ProxyProcess.start(address, "--fixed-servers");
    }, 60_000);

    afterAll(async () => {
      await proxy?.end("SIGKILL");
      await Promise.all([...servers.values()].map(async (server) => (await server).dispose()));
    });

    for (const each of scenarios) {
      test.skipIf(USES_PROXY && NOT_THROUGH_PROXY.includes(each.name))(
        each.name,
        async () => {
          const ours = await runScenario(each, await serverOf(SUBJECT), proxy?.port);
          expect(ours.length).toBeGreaterThan(0);
          const query = () =>
            Promise.all(others.map(async (peer) => runScenario(each, await serverOf(peer))));
          await compareWithApache(query, (transcripts) => {
            const problems: string[] = [];
            for (const [index, peer] of others.entries()) {
              const comparison = new Comparison(each.name, peer, DIVERGENCES, GENERAL_DIVERGENCES);
              for (const mismatch of comparison.run(ours, transcripts[index]!).mismatches) {
                problems.push(explain(peer, mismatch));
                record({ scenario: each.name, peer, ...mismatch });
              }
              for (const id of comparison.met) met.add(id);
            }
            expect(problems.join("\n")).toBe("");
          });
        },
        60_000,
      );
    }

    test("scenario names are unique", () => {
      expect(new Set(scenarios.map((each) => each.name)).size).toBe(scenarios.length);
    });
  });
  return met;
}
