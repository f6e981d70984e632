import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { fetchCommand } from "../../../src/admin/http/admin-client.ts";
import { connect } from "../../../src/client/index.ts";
import { classPath } from "../../support/servers/apache.ts";
import { initialise, OF_THE_MACHINE } from "../../support/servers/initialised-ensemble.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";
import { peers, REPOSITORY } from "../support/peers.ts";

const HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];

test("Java's client, kazoo and ours use the ensemble that init wrote", { timeout: 240_000 }, async () => {
  const directory = temporaryDirectory("init");
  const { port, adminPort, asAdmin, pemOf } = await initialise(directory, HOSTS);
  const program = join(REPOSITORY, "dist/bin/menagerie.js");
  const servers = HOSTS.map((host) =>
    spawn(process.execPath, [program, "server", join(directory, host, "zoo.cfg")], { stdio: "ignore" }),
  );
  const ended = servers.map((server) => once(server, "exit"));
  onTestFinished(async () => {
    for (const server of servers) server.kill("SIGKILL");
    await Promise.all(ended);
    rmSync(directory, { recursive: true });
  });
  await until("all serve", async () => (await asAdmin("status", "--cluster")).code === 0, 90_000, 500);

  const { out } = await asAdmin("certs", "client", "billing", "--dir", join(directory, "certs"));
  const printed = (heading: RegExp) =>
    out.replaceAll(":2281", `:${port}`).split(heading)[1]!.trimStart().split("\n\n")[0]!;
  const run = (command: string, ...args: string[]) =>
    promisify(execFile)(command, args, {
      env: { ...process.env, PYTHONPATH: peers().pythonPath },
      timeout: 90_000,
    });
  const properties = join(directory, "client.properties");
  writeFileSync(properties, printed(/^Java.*:$/m));
  const java = [
    "-XX:TieredStopAtLevel=1",
    "-cp",
    classPath("apache-3.9"),
    "org.apache.zookeeper.ZooKeeperMain",
  ];
  await run(
    "java",
    ...java,
    "-server",
    `127.0.0.2:${port}`,
    "-client-configuration",
    properties,
    "create",
    "/java",
  );
  const kazoo = `from kazoo.client import KazooClient\n${printed(/^kazoo.*:$/m)}\nzk.start(60)\nzk.create("/kazoo")\nzk.stop()`;
  await run("python3", "-c", kazoo);
  await using zk = await connect(`127.0.0.3:${port}`, { tls: pemOf("billing") });
  await zk.create("/ours");
  expect((await zk.children("/")).children.toSorted()).toEqual(["java", "kazoo", "ours", "zookeeper"]);

  const page = await fetchCommand(new URL(`https://127.0.0.2:${adminPort}/`), {
    timeoutMs: 60_000,
    identity: pemOf("admin"),
  });
  expect([page.status, page.text]).toEqual([200, expect.stringContaining("<title>")]);
  const doctor = await asAdmin("doctor", "--advice", "--json", "--seconds", "1", "--ignore", OF_THE_MACHINE);
  expect(JSON.parse(doctor.out)).toMatchObject({ exitCode: 0, findings: [], gaps: [] });
});
