// Runs the server smoke test and the unit tests on another version of Node.js, by default the newest. It needs dist/.
// Further arguments go to vitest, such as `--reporter=json --outputFile.json=FILE`.
//
//   node scripts/test-on-node.mjs [--node MAJOR] [--variant io-threads|plain-streams] [vitest arguments]

import { Command, Option } from "commander";
import { NODE_VERSIONS, runOnNode } from "./install-cached.mjs";

/** The unit tests of the code that depends on Node's sockets, files and V8. The `ci` tier repeats only these. */
const CLOSE_TO_NODE = [
  "unit/transport/",
  "unit/storage/node-",
  "unit/cli/v8-flags",
  "unit/protocol/",
  "unit/base/",
];

const TLS_TESTS = [
  "scenario/security/secure-port",
  "scenario/proxy/tls-moves",
  "unit/transport/record-writer",
  "unit/transport/tls/unusual-input",
];

/** Other ways to drive sockets, each with the tests that it repeats instead of the unit tests. */
const VARIANTS = {
  "io-threads": { env: { TEST_IO_THREADS: "4" }, tests: [...TLS_TESTS, "scenario/security/access-policy"] },
  "plain-streams": {
    env: { MENAGERIE_PLAIN_STREAMS: "true" },
    tests: [
      ...TLS_TESTS,
      "unit/transport/",
      "scenario/client/suite",
      "scenario/security/quorum-security",
      "scenario/server/large-replies",
    ],
  },
};

const command = new Command("test-on-node")
  .option("--node <major>", "the version of Node.js", NODE_VERSIONS.at(-1).split(".")[0])
  .addOption(new Option("--variant <name>", "how sockets are driven").choices(Object.keys(VARIANTS)))
  .argument("[vitest arguments...]")
  .allowUnknownOption()
  .parse();
const version = NODE_VERSIONS.find((candidate) => candidate.split(".")[0] === command.opts().node);
if (version === undefined) {
  console.error(`--node takes the major version of one of ${NODE_VERSIONS.join(", ")}`);
  process.exit(2);
}

const variant = VARIANTS[command.opts().variant];
Object.assign(process.env, variant?.env);

const succeeds = (...args) => runOnNode(version, args) === 0;

const results = [
  succeeds("scripts/smoke-test.mjs"),
  succeeds(
    "node_modules/vitest/vitest.mjs",
    "run",
    ...(variant?.tests ?? ["--project", "unit", ...(process.env.TEST_TIER === "ci" ? CLOSE_TO_NODE : [])]),
    ...command.args,
  ),
];
if (results.includes(false)) process.exitCode = 1;
