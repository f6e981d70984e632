import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { ProxyProcess } from "../../support/servers/proxy-process.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { Kafka } from "../kafka/kafka.ts";
import { DEADLINE_MS, JavaProcess } from "../support/java-process.ts";
import { Records } from "../support/records.ts";

const ROLLING_RESTARTS = 5;
const KILLS = 10;
const JAAS = "java.security.auth.login.config";
const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";

test("Kafka with ACLs and a Curator latch, each with its own login, notice no restart and no kill behind the proxy", async () => {
  const directory = mkdtempSync(join(tmpdir(), "application-"));
  onTestFinished(() => {
    if (process.env.INTEROP_KEEP === undefined) rmSync(directory, { recursive: true, force: true });
  });
  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text, { mode: 0o600 });
    return join(directory, name);
  };
  await using ensemble = await EnsembleProcesses.start({
    members: ["menagerie", "menagerie", "menagerie"],
    // The configuration then lists the client addresses, which Curator would adopt.
    membership: "dynamic",
    baseConfig: { tickTime: 2000, initLimit: 10, syncLimit: 5 },
    config: {
      "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
      sessionRequireClientSASLAuth: true,
      [JAAS]: write("server.conf", `Server { ${MODULE} user_kafka="s3cr3t" user_curator="s3cr3t"; };`),
    },
  });
  const loginOf = (user: string): string =>
    `${JAAS}=${write(`${user}.conf`, `Client { ${MODULE} username="${user}" password="s3cr3t"; };`)}`;
  const proxyOf = (user: string): Promise<ProxyProcess> =>
    ProxyProcess.start(
      ensemble.connectString,
      "--sasl-moves-only",
      "--client-configuration",
      write(user, loginOf(user)),
    );
  await using kafkaProxy = await proxyOf("kafka");
  await using curatorProxy = await proxyOf("curator");
  const kafka = new Kafka();
  const latch = new JavaProcess("curator", mkdtempSync(join(directory, "latch-")), [
    `-D${loginOf("curator")}`,
    "LatchDriver",
    curatorProxy.address,
  ]);
  onTestFinished(
    async () => void (await Promise.all([latch, ...kafka.processes].map((each) => each.kill()))),
  );
  await kafka.start(kafkaProxy.address, directory, [`-D${loginOf("kafka")}`]);
  const records = new Records(kafka);
  await records.addStore("before");

  let faults = 0;
  const survive = async (member: ServerProcess, fault: "stop" | "kill"): Promise<void> => {
    // Creating a topic needs the controller's writes, watches and identity.
    await Promise.all([member[fault](), records.addStore(`during-${++faults}`)]);
    expect(await latch.request("report"), curatorProxy.log).toBe(`${curatorProxy.address} CONNECTED`);
    for (const broker of kafka.processes.slice(0, 2))
      expect(broker.log().match(/Opening socket connection to server/g), kafkaProxy.log).toHaveLength(1);
    await ensemble.startMembers(member.sid);
  };
  await latch.request("report");
  for (let round = 0; round < ROLLING_RESTARTS; round++)
    for (const member of ensemble.members) await survive(member, "stop");
  for (let kill = 0; kill < KILLS; kill++)
    await survive(kill % 4 === 3 ? await ensemble.leader() : ensemble.members[kill % 4]!, "kill");
  await records.verify();
  for (const proxy of [kafkaProxy, curatorProxy]) {
    expect(await proxy.figure("Moves")).toBeGreaterThan(ROLLING_RESTARTS);
    expect(await proxy.figure("Failed moves"), proxy.log).toBe(0);
  }

  const sasl = { mechanism: "DIGEST-MD5", username: "curator", password: "s3cr3t" } as const;
  await using other = await connect(kafkaProxy.address, { sasl });
  await expect(other.set(`/brokers/topics/during-${faults}`, "x")).rejects.toThrow("NOAUTH");
  expect((await other.config()).members[0]!.clientAddress).toBeDefined();

  // Curator applies a new connect string at its next reconnect.
  await curatorProxy.end("SIGTERM");
  await curatorProxy.launch();
  await until(
    "Curator reconnects",
    async () => (await latch.request("report")).endsWith("RECONNECTED"),
    DEADLINE_MS,
  );
  expect(await latch.request("report")).toBe(`${curatorProxy.address} CONNECTED SUSPENDED RECONNECTED`);
});
