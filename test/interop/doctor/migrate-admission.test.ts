import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { rejectedClients } from "../../../src/tools/migrate/rejected-clients.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { REPOSITORY } from "../../support/repository/root.ts";

const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const JAAS = `Server { ${MODULE} user_operator="s3cr3t"; };
Client { ${MODULE} username="operator" password="s3cr3t"; };`;

it("stops a server that has lost the -D flags of Apache's service, and resumes as advised", async () => {
  const files = mkdtempSync(join(tmpdir(), "migrate-"));
  onTestFinished(() => rmSync(files, { recursive: true }));
  const jaas = join(files, "jaas.conf");
  const login = join(files, "client.properties");
  writeFileSync(jaas, JAAS);
  writeFileSync(login, `java.security.auth.login.config=${jaas}\n`);
  const systemProperties = {
    "java.security.auth.login.config": jaas,
    "zookeeper.authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
    "zookeeper.sessionRequireClientSASLAuth": "true",
    "zookeeper.fips-mode": "false",
  };
  await using ensemble = await EnsembleProcesses.start({
    members: ["apache-3.9", "menagerie", "menagerie"],
    config: { initLimit: 120, syncLimit: 60 },
    systemProperties,
  });
  const server = ensemble.member(1);
  const plan = join(server.directory, "migration");
  const directory = join(server.directory, "../server-{id}");
  const zkServer = `ZOO_LOG_DIR='${directory}' '${REPOSITORY}/bin/zkServer.sh' --config '${directory}'`;
  using _stop = {
    [Symbol.dispose]: () => spawnSync("sh", ["-c", `${zkServer.replaceAll("{id}", "1")} stop`]),
  };
  const migrate = (...args: string[]) => runMenagerie(["migrate", ...args, "--client-configuration", login]);
  const commands = {
    "--stop-apache": `test {id} = 1 && kill ${server.pid}`,
    "--start-menagerie": `${zkServer} start`,
    "--stop-menagerie": `${zkServer} stop`,
    "--start-apache": "false {id}",
  };
  const planned = await migrate(
    "plan",
    ensemble.connectString,
    "--out",
    plan,
    ...Object.entries(commands).flat(),
  );
  expect(planned.code, planned.out + planned.err).toBe(0);

  expect(await migrate("run", plan, "--settle", "0", "--timeout", "90")).toMatchObject({
    code: 1,
    err: expect.stringMatching(/Server 1 admits a client without a login.*SERVER_JVMFLAGS in the java.env/),
  });
  await expect(server.sendCommand("srvr")).rejects.toThrow("ECONNREFUSED");

  const flags = Object.entries(systemProperties).map(([name, value]) => `-D${name}=${value}`);
  writeFileSync(join(server.directory, "java.env"), `SERVER_JVMFLAGS="${flags.join(" ")}"\n`);
  expect(await migrate("run", plan, "--settle", "0", "--timeout", "90")).toMatchObject({ code: 0, err: "" });
  expect(await server.sendCommand("srvr")).toContain("menagerie");
  expect(await rejectedClients(server.address, {})).toContain("without a login");
});
