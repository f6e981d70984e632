import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { loadConfig } from "../../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { initialise } from "../../support/servers/initialised-ensemble.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { startPrometheus } from "./prometheus-process.ts";

it("scrapes a server from init with the job of the installation guide", async () => {
  const directory = temporaryDirectory("init");
  const { metricsPort, asAdmin } = await initialise(directory, ["127.0.0.1"]);
  const server = await startServer(loadConfig(join(directory, "127.0.0.1/zoo.cfg")), { log: SILENT_LOG });
  onTestFinished(() => server.close().then(() => rmSync(directory, { recursive: true })));
  await asAdmin("certs", "client", "prometheus", "--dir", directory);
  const guide = readFileSync(new URL("../../../docs/guides/install.md", import.meta.url), "utf8");
  const text = /^scrape_configs:[^`]*/m.exec(guide)![0].replaceAll("_file: ", `_file: ${directory}/certs/`);
  const { count } = await startPrometheus([metricsPort], parse(text).scrape_configs[0]);
  expect(await count("last_over_time(znode_count[1m]) > 0")).toBe(1);
});
