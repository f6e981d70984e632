// The commands call an AdminServer with the stores of --client-configuration.
import { expect, test } from "vitest";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { secureServer, testCa } from "../../support/security/secure-server.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { localSeat, typed } from "../../support/tour.ts";

/** What a standalone server tells an administrator. */
const ADMITTED = "a standalone server has no leader";
const SUPER_USER = { "X509AuthenticationProvider.superUser": "CN=operator" };
const MUTUAL = { ...SUPER_USER, "admin.needClientAuth": "true" };
const TRUSTS_ADDRESS = { "admin.trustLocalCallers": "true" };

async function started(entries: Record<string, string>, adminStore = testCa.issue("admin")) {
  const { write, secure, server } = await secureServer(
    {
      "admin.enableServer": "true",
      "admin.serverAddress": "127.0.0.1",
      "admin.serverPort": "0",
      "admin.forceHttps": "true",
      ...entries,
    },
    { "ssl.quorum.keyStore.location": adminStore, "ssl.quorum.trustStore.location": testCa.pem },
  );
  await server.ready();
  const flagsWith = (files: Record<string, string> = {}): string => {
    const lines = Object.entries({
      keyStore: testCa.issue("operator"),
      trustStore: testCa.pem,
      ...files,
    }).map(([name, contents]) => `zookeeper.ssl.${name}.location=${write(name, contents)}\n`);
    const file = write("properties", `zookeeper.client.secure=true\n${lines.join("")}`);
    return `--server ${secure} --client-configuration ${file}`;
  };
  return { write, secure, flagsWith, admin: `--admin 127.0.0.1:${server.adminPort}` };
}

const run = (line: string) => runMenagerie(line.split(" "));

test("both stores are used, and the certificate logs in", async () => {
  const { flagsWith } = await started(MUTUAL);
  const flags = flagsWith();
  expect((await run(`leader transfer ${flags}`)).err).toContain(ADMITTED);
  expect(await run(`backup ${directoryWith()} ${flags}`)).toMatchObject({ code: 0 });
  expect((await run(`status ${flags}`)).out).not.toMatch(/Not examined|cannot be used/);
  const stranger = flagsWith({ keyStore: testCa.issue("app") });
  expect((await run(`leader transfer ${stranger}`)).err).toContain("Not authorized");
});

test("a caller that is admitted by its address needs no rights for its certificate", async () => {
  const { flagsWith } = await started(TRUSTS_ADDRESS);
  expect((await run(`leader transfer ${flagsWith()}`)).err).toContain(ADMITTED);
});

test("an AdminServer of another CA needs --ca or NODE_EXTRA_CA_CERTS", async () => {
  const other = new TestCa("other");
  const { flagsWith, write } = await started(TRUSTS_ADDRESS, other.issue("admin"));
  const [line, ca] = [`leader transfer ${flagsWith()}`, write("other", other.pem)];
  expect((await run(line)).err).toContain("issuer certificate");
  expect((await run(`${line} --ca ${ca}`)).err).toContain(ADMITTED);
  const { output } = await typed(localSeat(directoryWith()), `NODE_EXTRA_CA_CERTS=${ca} menagerie ${line}`);
  expect(output).toContain(ADMITTED);
});

test("the trust store does not vouch for a revoked AdminServer", async () => {
  const stolen = testCa.issue("admin");
  const { flagsWith } = await started(MUTUAL, stolen);
  const flags = flagsWith({ crl: testCa.revocationList([stolen]) });
  expect((await run(`leader transfer ${flags}`)).err).toContain("its certificate is revoked");
});

test.each(["zookeeper.client.secure=true", ""])("nor does --ca, with %j beside the list", async (line) => {
  const stolen = testCa.issue("admin");
  const { write, secure, admin } = await started(MUTUAL, stolen);
  const errorWith = async (list: string): Promise<string> => {
    const properties = write("properties", `${line}\nzookeeper.ssl.crl.location=${write("list", list)}\n`);
    const files = `--ca ${write("ca", testCa.pem)} --cert ${write("own", testCa.issue("operator"))}`;
    return (
      await run(`leader transfer --server ${secure} ${admin} ${files} --client-configuration ${properties}`)
    ).err;
  };
  expect(await errorWith(testCa.revocationList([stolen]))).toContain("its certificate is revoked");
  expect(await errorWith(testCa.revocationList([]))).toContain(ADMITTED);
  expect(await errorWith("damaged")).toMatch(/crl.*(revocation list|CRL)/);
});

test("a list also applies with --ca if a store is unusable", async () => {
  const stolen = testCa.issue("admin");
  const { flagsWith, write, admin } = await started(TRUSTS_ADDRESS, stolen);
  const flags = flagsWith({ trustStore: "damaged", crl: testCa.revocationList([stolen]) });
  const { err } = await run(`leader transfer ${flags} ${admin} --ca ${write("ca", testCa.pem)}`);
  expect(err).toContain("its certificate is revoked");
});

test("an unusable store is named if the call fails", async () => {
  const { flagsWith, admin } = await started(MUTUAL);
  const { err } = await run(`leader transfer ${flagsWith({ keyStore: testCa.pem })} ${admin}`);
  expect(err).toContain("keyStore.pem cannot be used: there is no private key in it");
});

test("an unusable --ca stops only the calls that use TLS", async () => {
  const { write, admin } = await started({ ...TRUSTS_ADDRESS, "admin.forceHttps": "false" });
  const line = `backup ${directoryWith()} --ca ${write("empty", "")}`;
  expect(await run(`${line} ${admin.replace(" ", " http://")}`)).toMatchObject({ code: 0 });
  expect((await run(`${line} ${admin}`)).err).toContain("empty.pem cannot be used");
});
