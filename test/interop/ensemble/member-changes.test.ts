import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { QuorumSecrets } from "../../support/ensemble/quorum-secrets.ts";
import { freePort } from "../../support/free-port.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { until } from "../../support/until.ts";
import { APACHE_KINDS, SUBJECT } from "../support/suite.ts";

const RECONFIG = { membership: "dynamic", systemProperties: { "zookeeper.skipACL": "yes" } } as const;

/** Saves a member's configuration files. Returns a function that writes them again, as a new pod does. */
function saveConfiguration({ directory }: ServerProcess): () => void {
  const files = ["zoo.cfg", "zoo.cfg.dynamic"].map((name) => join(directory, name));
  const texts = files.map((file) => readFileSync(file));
  return () => {
    for (const [at, file] of files.entries()) writeFileSync(file, texts[at]!);
  };
}

describe.each([SUBJECT, ...inFullTier(APACHE_KINDS.at(-1)!)])("%s", (kind) => {
  it("elects a leader after a crash during a reconfig that adds a second voter", async () => {
    const members = [kind, { kind, isJoining: true }];
    await using ensemble = await EnsembleProcesses.create({
      ...RECONFIG,
      members,
      config: { syncLimit: 40 },
    });
    const first = ensemble.member(1);
    const second = ensemble.member(2);
    const resetSecond = saveConfiguration(second);
    await ensemble.startMembers(1);
    await ensemble.startMembers(2);
    {
      await using client = await connect(first.address);
      second.pause();
      const request = client.reconfig({ joining: second.serverLine() }).catch((error) => error);
      await until(
        "the reconfig is logged",
        () => {
          const logs = join(first.dataDir, "version-2");
          const line = second.serverLine().split(";")[0]!;
          return readdirSync(logs).some(
            (name) => name.startsWith("log.") && readFileSync(join(logs, name)).includes(line),
          );
        },
        10_000,
      );
      await ensemble.kill(1, 2);
      expect(await request).toMatchObject({ outcome: "unknown" });
    }
    resetSecond();
    await ensemble.startMembers(1, 2);
    await using client = await connect(second.address);
    expect((await client.config()).members).toHaveLength(2);
  });

  it("lets a server serve before the others list it, without reconfig", async () => {
    await using ensemble = await EnsembleProcesses.start({
      members: [kind, kind, kind, { kind, isJoining: true }],
    });
    await ensemble.startMembers(4);
    await using client = await connect(ensemble.member(4).address);
    await client.create("/new");
  });

  it("keeps the leader and the epoch when the leader's election port moves", async () => {
    await using ensemble = await EnsembleProcesses.start({ ...RECONFIG, members: [kind, kind, kind] }, 3);
    const leader = ensemble.member(3);
    await using client = await connect(ensemble.member(1).address);
    const epoch = (await leader.zxid()) >> 32n;
    await client.reconfig({
      joining: leader.serverLine().replace(/\d+(?=:participant)/, `${await freePort()}`),
    });
    await client.create("/after");
    await ensemble.stop(2);
    await ensemble.startMembers(2);
    expect([await leader.serverMode(), (await leader.zxid()) >> 32n]).toEqual(["leader", epoch]);
  });

  it("readmits a server under TLS after its own line with 0.0.0.0 was committed", async () => {
    const secrets = new QuorumSecrets();
    onTestFinished(() => secrets.dispose());
    // Java dials 0.0.0.0 by the name of this machine, which Apache 3.9.6 does not find in the certificate.
    const names = kind === "menagerie" ? {} : { "ssl.quorum.hostnameVerification": "false" };
    await using ensemble = await EnsembleProcesses.create({
      ...RECONFIG,
      members: [kind, kind, kind],
      config: { ...secrets.tls(), ...names },
    });
    for (const { sid, directory } of ensemble.members) {
      const file = join(directory, "zoo.cfg.dynamic");
      writeFileSync(
        file,
        readFileSync(file, "utf8").replace(`server.${sid}=127.0.0.1`, `server.${sid}=0.0.0.0`),
      );
    }
    const resets = ensemble.members.map(saveConfiguration);
    await ensemble.startAll(3);
    expect(await ensemble.member(1).sendCommand("conf")).toContain("server.3=0.0.0.0:");
    for (const sid of [3, 1, 2]) {
      await ensemble.stop(sid);
      // Server 1 keeps its stored configuration, so it no longer knows the host of server 3.
      if (sid !== 1) resets[sid - 1]!();
      ensemble.launch(sid);
      await ensemble.awaitServing();
    }
  });
});
