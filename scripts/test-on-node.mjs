// Repeats tests on another version of Node.js, by default the newest, or with another way to drive sockets.
// Further arguments go to vitest, such as `--reporter=json --outputFile.json=FILE`.
//
//   node scripts/test-on-node.mjs [--node MAJOR] [--variant io-threads|plain-streams] [vitest arguments]

import { Command, Option } from "commander";
import { NODE_VERSIONS, runOnNode } from "./install-cached.mjs";

/** Real processes, and the unit tests of the code that depends on Node's sockets, files and V8. */
const CLOSE_TO_NODE = [
  "end-to-end/",
  "unit/transport/",
  "unit/storage/node-",
  "unit/cli/process/v8-flags",
  "unit/server/clients/thread-plan",
  "unit/server/time-ports",
  "unit/protocol/",
  "unit/base/",
];

const TLS_TESTS = [
  "scenario/security/secure-port",
  "scenario/proxy/tls-moves",
  "unit/transport/client-port/record-writer",
  "unit/transport/tls/unusual-input",
];

/** Other ways to drive sockets, each with the tests that it affects. */
const VARIANTS = {
  "io-threads": { env: { TEST_IO_THREADS: "4" }, tests: [...TLS_TESTS, "scenario/security/access-policy"] },
  "plain-streams": {
    env: { MENAGERIE_PLAIN_STREAMS: "true" },
    tests: [
      ...TLS_TESTS,
      "end-to-end/",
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

const tests = variant?.tests ?? CLOSE_TO_NODE;
process.exitCode = runOnNode(version, ["node_modules/vitest/vitest.mjs", "run", ...tests, ...command.args]);
