import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { RecordedWorkload } from "../../support/consistency/recorded-workload.ts";
import {
  EnsembleProcesses,
  type EnsembleProcessesOptions,
  type MemberOptions,
} from "../../support/ensemble/ensemble.ts";
import { verdict } from "../../support/ensemble/ensemble-verdict.ts";
import {
  JAAS,
  QuorumSecrets,
  SASL_REQUIRED,
  SASL_STEPS,
  TLS_STEPS,
} from "../../support/ensemble/quorum-secrets.ts";
import { freePort } from "../../support/free-port.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import type { ServerKind } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { until } from "../../support/until.ts";
import { type Kdc, startKdc } from "../support/kdc.ts";
import { SUBJECT } from "../support/suite.ts";

type Security = Pick<EnsembleProcessesOptions, "config" | "systemProperties">;

const APACHE = "apache-3.9";
/** A JVM's first handshake is slow on a busy machine. */
const LONG_TIMEOUT = { initLimit: 40, syncLimit: 20 };
const secrets = new QuorumSecrets();
let kdc: Kdc;

beforeAll(async () => {
  kdc = await startKdc();
  for (const [name, value] of Object.entries(kdc.env)) vi.stubEnv(name, value);
});

afterAll(async () => {
  vi.unstubAllEnvs();
  secrets.dispose();
  await kdc.stop();
});

function tls(keyStore?: string): Security {
  return { config: { ...LONG_TIMEOUT, ...secrets.tls(keyStore) } };
}

function digest(password?: string): Security {
  // In FIPS mode, which is its default, Apache does not use DIGEST-MD5.
  const systemProperties = { ...secrets.digest(password), "zookeeper.fips-mode": "false" };
  return { config: { ...LONG_TIMEOUT, ...SASL_REQUIRED }, systemProperties };
}

function kerberos(learner = "learner/127.0.0.1", server = "zkquorum/127.0.0.1"): Security {
  const jaas = kdc.jaasSection("QuorumServer", server) + kdc.jaasSection("QuorumLearner", learner);
  return {
    config: { ...LONG_TIMEOUT, ...SASL_REQUIRED, "quorum.auth.kerberos.servicePrincipal": "zkquorum/_HOST" },
    systemProperties: { [JAAS]: kdc.write(jaas), "java.security.krb5.conf": kdc.configFile },
  };
}

/** The server lines have the address, whose canonical name is in the principals. */
function canonicalKerberos(): Security {
  const { config, systemProperties } = kerberos("learner/localhost", "zkquorum/localhost");
  return {
    config,
    systemProperties: { ...systemProperties, "zookeeper.kerberos.canonicalizeHostNames": "true" },
  };
}

function separateStores(): Security {
  const dialers = new TestCa("Dialers");
  return {
    config: {
      ...tls().config,
      "ssl.quorum.client.keyStore.location": secrets.write(dialers.issue("dialer")),
      "ssl.quorum.server.trustStore.location": secrets.write(dialers.pem),
    },
  };
}

function tlsAndDigest(): Security {
  const login = digest();
  return { ...login, config: { ...login.config, ...tls().config } };
}

function load(ensemble: EnsembleProcesses): Promise<RecordedWorkload> {
  return RecordedWorkload.start({
    servers: ensemble.members.map(({ address }) => address),
    sessionTimeoutMs: 40_000,
    pauseMs: 50,
  });
}

async function expectNothingLost(ensemble: EnsembleProcesses, workload: RecordedWorkload): Promise<void> {
  expect(workload.expired.map(({ id }) => id)).toEqual([]);
  expect((await verdict(ensemble, workload)).slice(0, 20)).toEqual([]);
}

describe("a mixed ensemble", () => {
  it.each<[string, ServerKind, () => Security]>([
    ...inFullTier<[string, ServerKind, () => Security]>(
      ["TLS", APACHE, tls],
      ["DIGEST-MD5", APACHE, digest],
      ["TLS with separate stores", "apache-3.10", separateStores],
      ["Kerberos with canonical names", "apache-3.10", canonicalKerberos],
    ),
    ["Kerberos", APACHE, kerberos],
    ["TLS and DIGEST-MD5", "apache-3.8", tlsAndDigest],
  ])("over %s is led by %s and then by ours", async (_, apache, security) => {
    await using ensemble = await EnsembleProcesses.start(
      { members: [SUBJECT, apache, SUBJECT], ...security() },
      2,
    );
    await using workload = await load(ensemble);
    await workload.acknowledged(100);
    await ensemble.kill(2);
    const leader = await ensemble.leaderOtherThan(2);
    expect(leader.log()).not.toContain("JVM flags do not apply");
    await workload.acknowledged(50);
    await ensemble.startMembers(2);
    // Without our follower, every write needs the acknowledgement of Apache's.
    await ensemble.stop(4 - leader.sid);
    await workload.acknowledged(100);
    await expectNothingLost(ensemble, workload);
  });

  it.each<[ServerKind, ServerKind]>([
    [SUBJECT, APACHE],
    [APACHE, SUBJECT],
  ])("has a follower of %s send an observer of %s a snapshot over TLS and SASL", async (master, observer) => {
    const config = { observerMasterPort: await freePort(), forceSnapshotSync: true };
    const members = [
      { kind: master, config },
      SUBJECT,
      { kind: observer, role: "observer", config },
    ] as const;
    await using ensemble = await EnsembleProcesses.start({ members, ...tlsAndDigest() }, 2);
    await until(
      "server 1 feeds it",
      async () => (await ensemble.member(1).monitored("zk_synced_observers")) === "1",
      20_000,
    );
    await using workload = await load(ensemble);
    await workload.acknowledged(100);
    await expectNothingLost(ensemble, workload);
  });

  it("changes from plain to TLS and SASL and back under load, and loses no session or write", async () => {
    const settingsAt = (step: number) => ({ ...TLS_STEPS[step], ...SASL_STEPS[step] });
    const security = tlsAndDigest();
    const config = { ...security.config, ...settingsAt(0) };
    await using ensemble = await EnsembleProcesses.start(
      { members: [SUBJECT, APACHE, SUBJECT], ...security, config },
      2,
    );
    await using workload = await load(ensemble);
    for (const step of [1, 2, 3, 2, 1, 0]) {
      const leader = await ensemble.leader();
      for (const member of [...ensemble.members.filter((each) => each !== leader), leader]) {
        await member.stop();
        member.configure(settingsAt(step));
        await ensemble.startAll();
        await workload.acknowledged(20);
      }
    }
    await expectNothingLost(ensemble, workload);
    for (const sid of [1, 3])
      expect(ensemble.member(sid).log()).not.toMatch(/does not speak TLS|did not log in/);
  }, 280_000);
});

describe("a rejection is logged on both sides", () => {
  /** Starts two servers that must not form a quorum, and waits for one line in each log. */
  async function expectRejection(members: readonly MemberOptions[], lines: readonly RegExp[]): Promise<void> {
    await using ensemble = await EnsembleProcesses.create({ members });
    ensemble.launch(1, 2);
    for (const [at, line] of lines.entries())
      await expect.poll(() => ensemble.member(at + 1).log(), { timeout: 60_000 }).toMatch(line);
    expect([...(await ensemble.roles()).values()]).toEqual(["none", "none"]);
  }

  it("Apache rejects our certificate", () =>
    expectRejection(
      [
        { kind: APACHE, ...tls() },
        { kind: SUBJECT, ...tls(new TestCa("Other").issue("stranger")) },
      ],
      [/PKIX path/, /it refused our certificate/],
    ));

  it("the passwords differ", () =>
    expectRejection(
      [
        { kind: APACHE, ...digest() },
        { kind: SUBJECT, ...digest("other-s3cr3t") },
      ],
      [/Authentication failed against server/, /it refused our SASL login.*wrong password/],
    ));

  it("a principal has no host (CVE-2023-44981)", () =>
    expectRejection(
      [
        { kind: SUBJECT, ...kerberos() },
        { kind: APACHE, ...kerberos("eve") },
      ],
      [/eve@.* does not have the form service\/host@REALM/, /Authentication failed against server/],
    ));

  it("a principal is that of another service on a member's host", () =>
    expectRejection(
      [
        { kind: SUBJECT, ...kerberos() },
        { kind: SUBJECT, ...kerberos("HTTP/127.0.0.1") },
      ],
      [/HTTP\/127.* is not of the service/, /it refused our SASL login/],
    ));

  it("a principal belongs to a host outside of the ensemble", () =>
    expectRejection(
      [
        { kind: SUBJECT, ...kerberos() },
        { kind: SUBJECT, ...kerberos("learner/127.0.0.9") },
      ],
      [/names a host that is in no server.N line/, /it refused our SASL login/],
    ));
});
