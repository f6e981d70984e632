// A container's AdminServer has another port on the host, as in deploy/compose.yaml.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../../../src/config/load.ts";
import { discoverAdmin } from "../../../src/monitor/admin-discovery.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { freePort } from "../../support/free-port.ts";

const host = "127.0.0.1";

async function serverWith(...lines: string[]) {
  const [dataDir, port, adminPort] = [directoryWith(), await freePort(), await freePort()];
  const settings = [
    `dataDir=${dataDir}`,
    `clientPort=${port}`,
    `clientPortAddress=${host}`,
    "admin.enableServer=true",
    `admin.serverPort=${adminPort}`,
    `admin.serverAddress=${host}`,
  ];
  writeFileSync(join(dataDir, "zoo.cfg"), [...settings, ...lines].join("\n"));
  const server = await startServer(loadConfig(join(dataDir, "zoo.cfg")), { log: SILENT_LOG });
  onTestFinished(() => server.close());
  return { port, adminPort };
}

test.each([true, false])(
  "commands use the published port if it leads to the same AdminServer: %s",
  async (leadsHere) => {
    let target = await freePort();
    const forwarder = createServer((outer) => {
      const inner = connect(target, host).on("error", () => outer.destroy());
      outer.on("error", () => inner.destroy());
      outer.pipe(inner).pipe(outer);
    });
    await once(forwarder.listen(0, host), "listening");
    onTestFinished(() => void forwarder.close());
    const publishedPort = (forwarder.address() as AddressInfo).port;
    const own = await serverWith(`admin.publishedPort=${publishedPort}`);
    const foundPort = async () =>
      Number(new URL((await discoverAdmin({ host, port: own.port }, {})).url!).port);

    // Inside the container, nothing answers there.
    expect(await foundPort()).toBe(own.adminPort);
    target = leadsHere ? own.adminPort : (await serverWith()).adminPort;
    expect(await foundPort()).toBe(leadsHere ? publishedPort : own.adminPort);
  },
);
