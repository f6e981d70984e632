import { readFileSync, rmSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { ProductionSetup } from "../../support/ensemble/production-setup.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { startPrometheus } from "./prometheus-process.ts";

it("scrapes a server from init with the job of the installation guide", async () => {
  const directory = temporaryDirectory("init");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const setup = await ProductionSetup.write(directory, ["127.0.0.1"]);
  await using server = setup.members[0]!;
  await server.start();
  await setup.asAdmin("certs", "client", "prometheus", "--dir", directory);
  const guide = readFileSync(new URL("../../../docs/guides/install.md", import.meta.url), "utf8");
  const text = /^scrape_configs:[^`]*/m.exec(guide)![0].replaceAll("_file: ", `_file: ${directory}/certs/`);
  const { count } = await startPrometheus([setup.metricsPort], parse(text).scrape_configs[0]);
  expect(await count("last_over_time(znode_count[1m]) > 0")).toBe(1);
});
