import { copyFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { CREATOR_ACL, connect } from "../../../src/client/index.ts";
import { hashed } from "../../../src/config/resolve/resolve-login.ts";
import { startFaultProxy } from "../../../src/testing/index.ts";
import { type ServerProcess, startServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { until } from "../../support/until.ts";
import { type Kdc, shiftedClock, startKdc } from "../support/kdc.ts";
import {
  enterRealm,
  expectApacheShellRejected,
  expectLogged,
  logIn,
  loginFlags,
  SERVICE,
  saslName,
  saslServer,
  serve,
  shellWhoAmI,
} from "./realm.ts";

const ALICE = "alice@MENAGERIE.TEST";
let kdc: Kdc;
let foreign: Kdc;
let keyTab: string;

beforeAll(async () => {
  [kdc, foreign] = await Promise.all([startKdc(), startKdc({ realm: "FOREIGN.TEST" })]);
  foreign.keytab(SERVICE);
  keyTab = kdc.keytab("alice");
  enterRealm(kdc);
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await Promise.all([kdc.stop(), foreign.stop()]);
});

const aliceFlags = (realm: Kdc): string[] => loginFlags(realm, realm.jaasSection("Client", "alice"));

describe.each(["menagerie", ...inFullTier("apache-3.8"), "apache-3.9"] as const)(
  "our client logs in to %s",
  (kind) => {
    const isOurs = kind === "menagerie";
    let server: ServerProcess;
    beforeAll(async () => {
      server = await startServerProcess(kind, saslServer(kdc));
    });
    afterAll(() => server.dispose());

    it("with a keytab and with a ticket, as two users of one process", async () => {
      const clients = await Promise.all([
        logIn(server, { keyTab }),
        logIn(server, { ticketCache: kdc.ticketCache("bob/host") }),
      ]);
      expect(await Promise.all(clients.map(saslName))).toEqual([ALICE, "bob/host@MENAGERIE.TEST"]);
    });

    it("from the shell, with the JAAS file of Apache's zkCli", async () => {
      expect(await shellWhoAmI("ours", server, aliceFlags(kdc))).toContain(`sasl: ${ALICE}`);
      const cached = `Client { com.sun.security.auth.module.Krb5LoginModule required
      useTicketCache=true ticketCache="${kdc.ticketCache("alice")}"; };`;
      // Without a principal, the shell finds the name localhost for 127.0.0.1 in the hosts file.
      const flags = loginFlags(kdc, cached).filter((flag) => !flag.includes("server.principal"));
      expect(await shellWhoAmI("ours", server, flags)).toContain(`sasl: ${ALICE}`);
      const asListed = [...flags, "-Dzookeeper.sasl.client.canonicalize.hostname=false"];
      expect(await shellWhoAmI("ours", server, asListed)).toContain(
        "zookeeper/127.0.0.1 failed: the KDC does not know",
      );
    });

    it("is rejected with a ticket from the wrong realm", async () => {
      const login = logIn(server, { keyTab: foreign.keytab("alice"), configFile: foreign.configFile });
      await expect(login).rejects.toThrow(
        isOurs ? /refused the Kerberos ticket.*wrong realm/ : /refused the Kerberos ticket/,
      );
      await expectLogged(server, isOurs ? /wrong realm.*FOREIGN\.TEST/ : /failed to SASL authenticate/);
    });

    it("again after a restart, before the queued request", async () => {
      const proxy = await startFaultProxy({ target: server.address });
      onTestFinished(() => proxy.close());
      const client = await logIn({ address: proxy.connectString }, { keyTab }, { sessionTimeoutMs: 20_000 });
      // Apache may never answer a connection that arrives while it starts, which would use up the session timeout.
      if (!isOurs) proxy.refuse();
      await server.kill();
      await client.when("suspended");
      // The server would close a connection whose first request came before the login.
      const [name] = await Promise.all([saslName(client), server.start().then(() => proxy.heal())]);
      expect(name).toBe(ALICE);
    });
  },
);

describe.each(["menagerie", ...inFullTier("apache-3.9")] as const)("names on %s", (kind) => {
  it("follow removeHostFromPrincipal, removeRealmFromPrincipal and superUser", async () => {
    const config = {
      "kerberos.removeHostFromPrincipal": true,
      "kerberos.removeRealmFromPrincipal": true,
      superUser: "root",
    };
    const server = await serve(kind, saslServer(kdc, config));
    const as = (principal: string) => logIn(server, { keyTab: kdc.keytab(principal) });
    const [alice, bob, root] = await Promise.all([as("alice"), as("bob/host"), as("root/admin")]);
    expect(await saslName(bob)).toBe("bob");
    await bob.create("/bobs", { data: "text", acl: [{ perms: 31, id: { scheme: "sasl", id: "bob" } }] });
    await expect(alice.get("/bobs")).rejects.toThrow("NOAUTH");
    expect(await root.get("/bobs")).toEqual(await bob.get("/bobs"));
  });
});

it.each(["ours", "apache"] as const)("a shell without a ticket continues without SASL: %s", async (whose) => {
  const server = await serve("menagerie", saslServer(kdc, { sessionRequireClientSASLAuth: false }));
  const jaas = `Client { com.sun.security.auth.module.Krb5LoginModule required
    useTicketCache=true doNotPrompt=true ticketCache="/dev/null/ticket"; };`;
  const printed = await shellWhoAmI(whose, server, loginFlags(kdc, jaas));
  expect(printed).toContain("state:AuthFailed");
  expect(printed).toContain("ip: 127.0.0.1");
});

describe("our server", () => {
  it.each(["aes128-cts", "aes256-cts", "aes128-sha2", "aes256-sha2"])(
    "accepts Java's and MIT's %s",
    async (encryptionType) => {
      const realm = await startKdc({ encryptionType });
      onTestFinished(() => realm.stop());
      const server = await serve("menagerie", saslServer(realm));
      for (const whose of ["apache", "ours"] as const)
        expect(await shellWhoAmI(whose, server, aliceFlags(realm))).toContain(`sasl: ${ALICE}`);
    },
  );

  it("rejects Java's client from the wrong realm", async () => {
    const server = await serve("menagerie", saslServer(kdc));
    await expectApacheShellRejected(server, aliceFlags(foreign));
    await expectLogged(server, /wrong realm.*FOREIGN\.TEST/);
  });

  it("reports clock skew on both sides", async () => {
    const server = await serve("menagerie", saslServer(kdc), shiftedClock("+1h"));
    await expect(logIn(server, { keyTab })).rejects.toThrow(/refused.*the clocks differ too much/);
    await expectApacheShellRejected(server, aliceFlags(kdc));
    await expectLogged(server, /the clocks differ too much/, 2);
  });

  it("reports an outdated key on both sides, and uses a new keytab without a restart", async () => {
    const serverPrincipal = "zookeeper/rotated";
    const file = kdc.keytab(serverPrincipal);
    const server = await serve(
      "menagerie",
      saslServer(kdc, {}, kdc.jaasSection("Server", serverPrincipal, file)),
    );
    kdc.admin("cpw", "-randkey", serverPrincipal);
    await expect(logIn(server, { keyTab, serverPrincipal })).rejects.toThrow(
      "does not match the server's key",
    );
    await expectLogged(server, /does not match the server's key/);
    copyFileSync(kdc.keytab(serverPrincipal), file);
    expect(await saslName(await logIn(server, { keyTab, serverPrincipal }))).toBe(ALICE);
  });

  it("accepts passwords as well as tickets, and reports a wrong one on both sides", async () => {
    const users = kdc.write(`bob:zk-sasl-md5:${hashed("bob", "right-s3cr3t")}\n`);
    const server = await serve("menagerie", saslServer(kdc, { "sasl.passwordFile": users }));
    const flags = (password: string): string[] =>
      loginFlags(
        kdc,
        `Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=bob password="${password}"; };`,
      );
    expect(await saslName(await logIn(server, { keyTab }))).toBe(ALICE);
    expect(await shellWhoAmI("apache", server, flags("right-s3cr3t"))).toContain("sasl: bob");
    await expectApacheShellRejected(server, flags("wrong-s3cr3t"));
    expect(await shellWhoAmI("ours", server, flags("wrong-s3cr3t"))).toContain("wrong password");
    await expectLogged(server, /wrong password for user \\?"bob/, 2);
  });

  it("names the command that installs the package when it is missing", async () => {
    await expect(serve("menagerie", saslServer(kdc), { NODE_PATH: "" })).rejects.toThrow(
      /ended while starting.*npm install kerberos/s,
    );
  });
});

describe("our client", () => {
  let server: ServerProcess;
  beforeAll(async () => {
    server = await startServerProcess("menagerie", saslServer(kdc));
  });
  afterAll(() => server.dispose());

  it("reports why it has no ticket", async () => {
    const stale = kdc.keytab("carol");
    kdc.admin("cpw", "-pw", "changed-s3cr3t", "carol");
    await expect(logIn(server, { keyTab: stale })).rejects.toThrow("wrong password");
    await expect(logIn(server, { keyTab: foreign.keytab("alice") })).rejects.toThrow("wrong realm");
    await expect(logIn(server, {})).rejects.toThrow("there is no ticket. Run kinit");
    await expect(logIn(server, { keyTab, principal: "dave" })).rejects.toThrow(
      `has no key for dave. It has keys for ${ALICE}`,
    );
    await expect(logIn(server, { keyTab: `${keyTab}.missing` })).rejects.toThrow("cannot be read (ENOENT)");
  });

  it("reports that the server expects the other mechanism", async () => {
    const sasl = { mechanism: "DIGEST-MD5", username: "bob", password: "bob-s3cr3t" } as const;
    await expect(connect(server.address, { sasl })).rejects.toThrow("it expects Kerberos");
    await expectLogged(server, /the peer sent no ticket/);
    const digest = await serve("menagerie", saslServer(kdc, {}, "Server { DigestLoginModule required; };"));
    await expect(logIn(digest, { keyTab })).rejects.toThrow("the server uses DIGEST-MD5");
  });

  it("keeps trying while the KDC is down", async () => {
    const notices: string[] = [];
    const log = {
      debug() {},
      warn() {},
      info: (_fields: object, message: string) => void notices.push(message),
    };
    await kdc.pause();
    const restart = until(
      "the outage is reported",
      () => notices.join().includes("the KDC cannot be reached"),
      50_000,
    ).finally(() => kdc.start());
    const [client] = await Promise.all([logIn(server, { keyTab }, { log }), restart]);
    expect(await saslName(client)).toBe(ALICE);
  });

  it("logs in on many connections at once", async () => {
    const login = { keyTab: kdc.keytab("alice") };
    const clients = await Promise.all(Array.from({ length: 40 }, () => logIn(server, login)));
    expect(new Set(await Promise.all(clients.map(saslName)))).toEqual(new Set([ALICE]));
  });
});

it("the change feed logs in with the client's Kerberos identity", async () => {
  const server = await startServerProcess("menagerie", saslServer(kdc));
  onTestFinished(() => server.dispose());
  const zk = await logIn(server, { keyTab });
  await zk.create("/own", { acl: CREATOR_ACL });
  expect((await zk.changes("/own", { from: 0 }).next()).value).toMatchObject({ kind: "created" });
});
