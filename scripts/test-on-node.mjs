// Runs the server smoke test and the unit tests on another version of Node.js, by default the newest. It needs dist/.
// Further arguments go to vitest, such as `--reporter=json --outputFile.json=FILE`.
//
//   node scripts/test-on-node.mjs [--node MAJOR] [vitest arguments]

import { Command } from "commander";
import { NODE_VERSIONS, runOnNode } from "./install-cached.mjs";

/** The unit tests of the code that depends on Node's sockets, files and V8. The `ci` tier repeats only these. */
const CLOSE_TO_NODE = [
  "unit/transport/",
  "unit/storage/node-",
  "unit/cli/v8-flags",
  "unit/protocol/",
  "unit/base/",
];

const command = new Command("test-on-node")
  .option("--node <major>", "the version of Node.js", NODE_VERSIONS.at(-1).split(".")[0])
  .argument("[vitest arguments...]")
  .allowUnknownOption()
  .parse();
const version = NODE_VERSIONS.find((candidate) => candidate.split(".")[0] === command.opts().node);
if (version === undefined) {
  console.error(`--node takes the major version of one of ${NODE_VERSIONS.join(", ")}`);
  process.exit(2);
}

const succeeds = (...args) => runOnNode(version, args) === 0;

const results = [
  succeeds("scripts/smoke-test.mjs"),
  succeeds(
    "node_modules/vitest/vitest.mjs",
    "run",
    "--project",
    "unit",
    ...(process.env.TEST_TIER === "ci" ? CLOSE_TO_NODE : []),
    ...command.args,
  ),
];
if (results.includes(false)) process.exitCode = 1;
