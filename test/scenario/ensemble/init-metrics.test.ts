import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { fetchCommand } from "../../../src/admin/http/admin-client.ts";
import { loadConfig } from "../../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { ProductionSetup } from "../../support/ensemble/production-setup.ts";
import { until } from "../../support/until.ts";

test("after init, the certificate for Prometheus opens only the metrics port", async () => {
  const directory = directoryWith();
  const setup = await ProductionSetup.write(directory, ["127.0.0.1"]);
  const server = await startServer(loadConfig(join(directory, "127.0.0.1/zoo.cfg")), { log: SILENT_LOG });
  onTestFinished(() => server.close());
  await server.ready();
  await until("the server serves", () => server.view.isServing(), 60_000);
  const accessOf = async (name: string): Promise<unknown[]> => {
    await runMenagerie(["certs", "client", name, "--dir", directory]);
    const statusOf = (url: string) =>
      fetchCommand(new URL(url), { timeoutMs: 60_000, identity: setup.pemOf(name) }).then(
        ({ status }) => status,
        () => "rejected",
      );
    const cert = join(directory, "certs", name, "keystore.pem");
    return [
      await statusOf(`https://127.0.0.1:${setup.metricsPort}/metrics`),
      await statusOf(`https://127.0.0.1:${setup.adminPort}/commands/ruok`),
      (await runMenagerie(["create", `/${name}`, "--cert", cert], { variables: setup.variables })).code === 0,
    ];
  };
  expect(await accessOf("billing")).toEqual([200, 200, true]);
  expect(await accessOf("prometheus")).toEqual([200, "rejected", false]);
});
