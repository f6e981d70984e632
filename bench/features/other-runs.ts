// The runs that need more than a server and a client: a hop between the two, or a test runner.

import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { freePort } from "../../test/support/free-port.ts";
import { REPOSITORY } from "../paths.ts";
import { Link } from "./link.ts";
import { launch, measureCommand, measureProgram } from "./measure.ts";
import { programOf, type Run, untilPrinted, withServer } from "./runs.ts";
import type { ScenarioName } from "./scenarios/index.ts";

const PIPE = `const net = require("node:net");
const [port, upstream] = process.argv.slice(1).map(Number);
const host = "127.0.0.1";
const relay = (client) => client.pipe(net.connect({ host, port: upstream, noDelay: true })).pipe(client);
net.createServer({ noDelay: true }, relay).listen(port, host, () => console.log("listens on"));`;

/** Runs a scenario through a hop. The hop's CPU time counts in place of the server's. */
export function through(hop: "proxy" | "pipe", name: ScenarioName): Run {
  return (trial) =>
    withServer(trial, "client", async (cluster, _, near) => {
      const port = await freePort();
      const args =
        hop === "pipe"
          ? ["-e", PIPE, String(port), String(cluster.port)]
          : [
              join(trial.checkout, "dist/bin/menagerie.js"),
              "proxy",
              "--server",
              near,
              "--listen",
              `127.0.0.1:${port}`,
            ];
      using child = launch([process.execPath, ...args]);
      await untilPrinted(child, /listens on/);
      using link = await Link.open(port, trial.roundTripMs);
      const places = { far: link.address, near };
      return await measureProgram(programOf(name, trial, places), { link, serverPid: child.pid! });
    });
}

/** Runs Vitest on files of one test each. Its workers are threads, so that their CPU time counts. */
export function vitest(test: "server" | "empty"): Run {
  return (trial) =>
    withServer(trial, "client", async (cluster, link) => {
      const directory = mkdtempSync(join(trial.context.scratch, "vitest-"));
      const testing = JSON.stringify(pathToFileURL(join(trial.checkout, "dist/testing.js")).href);
      const source =
        test === "empty"
          ? `test("nothing", () => {});`
          : `import { startTestServer } from ${testing};
            test("a server", async () => {
              const server = await startTestServer();
              await (await server.connect()).create("/a");
              await server.close();
            }, 60_000);`;
      for (let at = 0; at < trial.size; at++) writeFileSync(join(directory, `${at}.test.mjs`), source);
      // Vitest does not transform an installed package either.
      const config = `{ globals: true, pool: "threads", maxWorkers: 1, server: { deps: { external: [/\\/dist\\//] } } }`;
      writeFileSync(join(directory, "vitest.config.mjs"), `export default { test: ${config} };`);
      await cluster.settle();
      const args = [join(REPOSITORY, "node_modules/vitest/vitest.mjs"), "run", "--root", directory];
      return measureCommand(args, directory, { link, serverPid: cluster.pids[0]! });
    });
}
