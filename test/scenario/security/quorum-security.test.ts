import { writeFileSync } from "node:fs";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { configFromEntries } from "../../../src/config/load.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { checkStart } from "../../../src/server/startup/check-start.ts";
import { startTestEnsemble } from "../../../src/testing/index.ts";
import {
  JAAS,
  QuorumSecrets,
  SASL_REQUIRED,
  SASL_STEPS,
  TLS_STEPS,
} from "../../support/ensemble/quorum-secrets.ts";
import { badKeyStores } from "../../support/security/test-ca.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";

type Settings = Record<string, string>;

const secrets = new QuorumSecrets();
const bad = badKeyStores(secrets.testCa);
const TLS = secrets.tls();
const SASL = { ...SASL_REQUIRED, ...secrets.digest() };
const EAGER = { "fastleader.minNotificationInterval": "10", "fastleader.maxNotificationInterval": "40" };

afterAll(() => secrets.dispose());

/** Starts the first servers of an ensemble of two, which therefore serves only if they accept each other. */
async function start(...settings: Settings[]): Promise<InProcessEnsemble> {
  const ensemble = await InProcessEnsemble.create(2, EAGER);
  onTestFinished(() => ensemble.end());
  for (const [at, entries] of settings.entries()) await ensemble.startWith(at + 1, {}, entries);
  return ensemble;
}

function warned(ensemble: InProcessEnsemble, id: number, message: string): Promise<void> {
  const { log } = ensemble.member(id);
  return ensemble.until(`server ${id} warns: ${message}`, () =>
    log.messages("warn").some((line) => line.includes(message)),
  );
}

describe("servers that are one step apart in a rolling change to TLS and SASL", () => {
  const at = (step: number): Settings => ({ ...TLS, ...SASL, ...TLS_STEPS[step], ...SASL_STEPS[step] });

  it.each([
    [0, 1],
    [1, 0],
    [1, 2],
    [2, 1],
    [2, 3],
    [3, 2],
  ])("form a quorum: steps %i and %i", async (one, two) => {
    const ensemble = await start(at(one), at(two));
    expect(await ensemble.untilServing()).toBe(2);
    expect(ensemble.describe()).not.toMatch(/does not speak TLS|did not log in|refused our/);
  });
});

describe.each([1, 2])("server %i rejects the other, and both log why", (strict) => {
  const revoking = {
    ...TLS,
    "ssl.quorum.crl": "true",
    "ssl.quorum.crl.location": secrets.write(secrets.testCa.revocationList([bad.revoked.pem])),
  };
  type Case = [name: string, here: Settings, there: Settings, localLines: string, remoteLines: string];
  const cases: Case[] = [
    ["no TLS", TLS, {}, "Set sslQuorum=true there", "it speaks TLS"],
    ["no SASL", SASL, {}, "it did not log in by SASL", "accepts election connections but does not answer"],
    [
      "wrong password",
      SASL,
      { ...SASL, ...secrets.digest("other-s3cr3t") },
      "its SASL login failed",
      "wrong password",
    ],
    ...Object.entries(bad).map(([name, { pem, message }]): Case => {
      return [
        name,
        name === "revoked" ? revoking : TLS,
        secrets.tls(pem),
        message,
        "it refused our certificate, which",
      ];
    }),
  ];

  it.each(cases)("%s", async (_, here, there, localLines, remoteLines) => {
    const ensemble = await (strict === 1 ? start(here, there) : start(there, here));
    await warned(ensemble, strict, localLines);
    await warned(ensemble, 3 - strict, remoteLines);
    expect(ensemble.roles()).toEqual({ 1: "looking", 2: "looking" });
  });
});

it("rejects a valid certificate whose host does not match the server id", async () => {
  const ensemble = await start();
  const elsewhere = ensemble.member(2).line.replace("127.0.0.1", "[::1]");
  await ensemble.startWith(1, {}, { ...TLS, "server.2": elsewhere });
  await ensemble.startWith(2, {}, secrets.tls(secrets.testCa.issue("two", { hosts: ["127.0.0.1"] })));
  await warned(
    ensemble,
    1,
    'it claims to be server 2 (::1), but its certificate "CN=two" belongs to another host',
  );
  await warned(ensemble, 2, "server 1 accepts election connections but does not answer");
  expect(ensemble.roles()).toEqual({ 1: "looking", 2: "looking" });
});

it("reloads a renewed certificate without a restart", async () => {
  const expired = secrets.tls(bad.expired.pem);
  const ensemble = await start(TLS, { ...expired, sslQuorumReloadCertFiles: "true" });
  await warned(ensemble, 1, "has expired");
  writeFileSync(expired["ssl.quorum.keyStore.location"], secrets.testCa.issue("renewed"));
  expect(await ensemble.untilServing()).toBe(2);
});

it("accepts certificates that have host names only", async () => {
  const ensemble = await start();
  const lines = ensemble.ids.map((id) => [
    `server.${id}`,
    ensemble.member(id).line.replace("127.0.0.1", "localhost"),
  ]);
  const named = secrets.tls(secrets.testCa.issue("named", { hosts: ["localhost"] }));
  for (const id of [2, 1]) await ensemble.startWith(id, {}, { ...named, ...Object.fromEntries(lines) });
  expect(await ensemble.untilServing()).toBe(2);
});

it("runs SASL on the in-memory network, and reports that TLS cannot run there", async () => {
  await using ensemble = await startTestEnsemble({ settings: { ...SASL, syncLimit: "100" } });
  const client = await ensemble.connect();
  await client.create("/a");
  expect(await client.exists("/a")).toMatchObject({ version: 0 });
  await expect(startTestEnsemble({ settings: TLS })).rejects.toThrow("need TCP between the servers");
});

describe("an invalid setting", () => {
  it("is found by menagerie check", async () => {
    const { dataDir, line } = (await start()).member(1);
    const member = { dataDir, "server.1": line, standaloneEnabled: "false", initLimit: "5", syncLimit: "2" };
    const check = (tls: Settings) => checkStart(configFromEntries({ ...member, ...tls }), SILENT_LOG);
    await check(TLS);
    await expect(check(secrets.tls("not a key"))).rejects.toThrow("TLS between servers cannot be set up");
  });

  it.each([
    [{ sslQuorum: "true" }, "TLS between servers needs a key"],
    [secrets.tls("not a key"), "TLS between servers cannot be set up"],
    [SASL_REQUIRED, "-Djava.security.auth.login.config=FILE"],
    [{ ...SASL, "quorum.auth.learner.saslLoginContext": "Other" }, `Add that section to ${SASL[JAAS]}`],
    [{ ...SASL, "quorum.auth.learner.saslLoginContext": "QuorumServer" }, "with username and password"],
  ])("fails the start (%#)", async (settings, message) => {
    await expect(start(settings)).rejects.toThrow(message);
  });

  it("is only a warning while nothing is required", async () => {
    const ensemble = await start({ ...TLS_STEPS[1], ...SASL_STEPS[1] });
    await warned(ensemble, 1, "portUnification has no effect");
    await warned(ensemble, 1, "no server can log in here");
  });
});
