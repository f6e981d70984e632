// Repeats tests with another way to drive sockets. Further arguments go to vitest, such as
// `--reporter=json --outputFile.json=FILE`.
//
//   node scripts/test-variant.mjs io-threads|plain-streams [vitest arguments]

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { Argument, Command } from "commander";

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

const command = new Command("test-variant")
  .addArgument(new Argument("<variant>", "how sockets are driven").choices(Object.keys(VARIANTS)))
  .argument("[vitest arguments...]")
  .allowUnknownOption()
  .parse();
const [name, ...args] = command.args;
const { env, tests } = VARIANTS[name];

const { status } = spawnSync(process.execPath, ["node_modules/vitest/vitest.mjs", "run", ...tests, ...args], {
  cwd: join(import.meta.dirname, ".."),
  env: { ...process.env, ...env },
  stdio: ["ignore", "inherit", "inherit"],
});
process.exitCode = status ?? 1;
