import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { fetchCommand } from "../../../src/admin/http/admin-client.ts";
import { connect } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { classPath } from "../../support/servers/apache.ts";
import { OF_THE_MACHINE } from "../../support/servers/machine-checks.ts";
import { peers } from "../support/peers.ts";

test("Java's client, kazoo and ours use the ensemble that init wrote", { timeout: 240_000 }, async () => {
  await using ensemble = await EnsembleProcesses.create("init");
  await ensemble.startAll();
  const { production } = ensemble;
  const { directory, port, adminPort } = production;
  const out = await production.asAdmin("certs", "client", "billing", "--dir", join(directory, "certs"));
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
  await using zk = await connect(`127.0.0.3:${port}`, { tls: production.pemOf("billing") });
  await zk.create("/ours");
  expect((await zk.children("/")).children.toSorted()).toEqual(["java", "kazoo", "ours", "zookeeper"]);

  const page = await fetchCommand(new URL(`https://127.0.0.2:${adminPort}/`), {
    timeoutMs: 60_000,
    identity: production.pemOf("admin"),
  });
  expect([page.status, page.text]).toEqual([200, expect.stringContaining("<title>")]);
  const doctor = await production.asAdmin(
    "doctor",
    "--advice",
    "--json",
    "--seconds",
    "1",
    "--ignore",
    OF_THE_MACHINE,
  );
  expect(JSON.parse(doctor)).toMatchObject({ exitCode: 0, findings: [], gaps: [] });
});
