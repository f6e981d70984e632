// `menagerie proxy` and `menagerie dashboard` act with their credentials for everybody who reaches them.
import { chmodSync, existsSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startProxy } from "../../../src/cli/commands/proxy.ts";
import type { ConnectionFlags } from "../../../src/cli/frame/flags.ts";
import { PROXY_DEFAULTS } from "../../../src/cli/frame/proxy-flags.ts";
import { AbortedError, connect, digestAcl, READ_ACL } from "../../../src/client/index.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { firstFailure, secureServer, testCa, tlsAs } from "../../support/security/secure-server.ts";
import { until } from "../../support/until.ts";

const REFUSED = "has an administrator's credentials";

async function started(entries: Record<string, string> = {}, files: Record<string, string> = {}) {
  const settings = { "X509AuthenticationProvider.superUser": "CN=admin", ...entries };
  const server = await secureServer(settings, files);
  const variablesOf = (name: string) => ({
    MENAGERIE_SERVER: server.secure,
    MENAGERIE_CA: server.write("ca", testCa.pem),
    MENAGERIE_CERT: server.write(name, testCa.issue(name)),
  });
  return { ...server, variablesOf };
}

async function proxyWith(
  flags: ConnectionFlags & { saslMovesOnly?: boolean },
  variables: Record<string, string>,
  signal?: AbortSignal,
) {
  const all = { ...PROXY_DEFAULTS, listen: "127.0.0.1:0", logFormat: "text", ...flags } as const;
  const running = await startProxy(all, variables, SILENT_LOG, signal);
  onTestFinished(() => running.stop());
  return running;
}

async function identitiesAt({ address }: { address: string }): Promise<string[]> {
  await using zk = await connect(address);
  return (await zk.whoAmI()).map(({ scheme, user }) => `${scheme}:${user}`);
}

test.each(["proxy --listen 127.0.0.1:0", "dashboard --port 0 --admin none"])(
  "%s refuses a superuser's certificate from the environment",
  async (line) => {
    const variables = (await started()).variablesOf("admin");
    expect(await runMenagerie(line.split(" "), { variables })).toMatchObject({
      code: 2,
      err: expect.stringContaining(REFUSED),
    });
  },
);

test("an application's certificate may come from the environment, and a superuser's from a flag", async () => {
  const { variablesOf } = await started();
  expect(await identitiesAt(await proxyWith({}, variablesOf("billing")))).toContain("x509:CN=billing");
  const admin = variablesOf("admin");
  expect(await identitiesAt(await proxyWith({ cert: admin.MENAGERIE_CERT }, admin))).toContain(
    "super:CN=admin",
  );
});

test("a login with all permissions on / is an administrator too", async () => {
  const { plain: server } = await started();
  await using zk = await connect(server);
  await zk.setAcl("/", [
    ...digestAcl("root", "pw"),
    ...digestAcl("app", "pw", { perms: "cdrw" }),
    ...READ_ACL,
  ]);
  await expect(proxyWith({ server }, { MENAGERIE_AUTH: "root:pw" })).rejects.toThrow(REFUSED);
  expect(await identitiesAt(await proxyWith({ server }, { MENAGERIE_AUTH: "app:pw" }))).toContain(
    "digest:app",
  );
});

test("a server that requires SASL does not let a superuser's certificate pass unchecked", async () => {
  const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  const { variablesOf, write } = await started(
    {
      "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
      sessionRequireClientSASLAuth: "true",
    },
    { "java.security.auth.login.config": `Server { ${module} user_ann="pw"; };` },
  );
  const login = (password: string) => {
    const jaas = write(`${password}-jaas`, `Client { ${module} username="ann" password="${password}"; };`);
    return { clientConfiguration: write(password, `java.security.auth.login.config=${jaas}`) };
  };
  const [admin, unchecked] = [variablesOf("admin"), /does not tell .*pass them with --cert/];
  await expect(proxyWith({}, admin)).rejects.toThrow(unchecked);
  await expect(proxyWith(login("wrong"), admin)).rejects.toThrow(unchecked);
  const movesOnly = { ...login("pw"), saslMovesOnly: true };
  await expect(proxyWith(movesOnly, admin)).rejects.toThrow(REFUSED);
  expect((await proxyWith(movesOnly, variablesOf("billing"))).address).toMatch(/^127.0.0.1:/);
});

test("a proxy does not listen until a server has judged the credentials, and can be stopped meanwhile", async () => {
  const { variablesOf, write, expectLine } = await started();
  const variables = variablesOf("admin");
  write("admin", testCa.issue("admin", { validFromMs: 0, validToMs: 1000 }));
  const stopping = new AbortController();
  const starting = proxyWith({}, variables, stopping.signal).catch((error: unknown) => error);
  await expectLine(/expired/);
  stopping.abort();
  expect(await starting).toBeInstanceOf(AbortedError);
});

test("a proxy that waits for a server does not hold up the units that systemd starts after it", async () => {
  const { variablesOf, write } = await started();
  const script = '#!/bin/sh\necho systemd 255\nif [ "$1" = --ready ]; then : > "$NOTIFY_SOCKET"; fi\n';
  const PATH = directoryWith({ "systemd-notify": script });
  chmodSync(join(PATH, "systemd-notify"), 0o755);
  const variables = { ...variablesOf("admin"), PATH, NOTIFY_SOCKET: join(PATH, "ready") };
  write("admin", testCa.issue("admin", { validFromMs: 0, validToMs: 1000 }));
  const ended = runMenagerie(["proxy", "--listen", "127.0.0.1:0"], { variables });
  await until("the report of readiness", () => existsSync(variables.NOTIFY_SOCKET), 20_000);
  write("admin", testCa.issue("admin"));
  expect(await ended).toMatchObject({ code: 2, err: expect.stringContaining(REFUSED) });
});

test.each(["0", "1"])(
  "with ioThreads=%s, the client port rejects the certificate for metrics",
  async (ioThreads) => {
    const { secure, expectLine } = await started({ "ssl.metricsOnlySubject": "CN=prometheus", ioThreads });
    await firstFailure(secure, tlsAs(testCa.issue("prometheus")));
    await expectLine(/CN=prometheus may only read metrics/);
    await (await connect(secure, { tls: tlsAs(testCa.issue("billing")) })).close();
  },
);
