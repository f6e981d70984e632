// The features that every member must enforce, also a new one.
import { type Client, connect } from "../../../src/client/index.ts";
import { expectSoon, type FeatureCheck, outcomeOf, type Site } from "./feature-check.ts";

/** The installation's rule allows `batch` 100 requests a second, so these take well over a second. */
const LIMITED_READS = 300;

/** Rules, a limit, a quota and a revoked certificate. */
export async function checkAccess({ apps: [app], installation }: Site): Promise<FeatureCheck> {
  const { setup } = installation;
  const certs = `${setup.directory}/certs`;
  for (const name of ["batch", "blocked", "revoked"])
    await setup.asAdmin("certs", "client", name, "--dir", certs);
  const revoked = setup.pemOf("revoked");
  await setup.asAdmin("certs", "revoke", "revoked", "--dir", setup.directory);
  for (const path of ["/private", "/quota", "/quota/a"]) await app.create(path);
  await installation.limitBatchClient();
  await setup.asAdmin("rule", "add", "identity", "x509:CN=blocked", "block");
  await setup.asAdmin("rule", "add", "subtree", "/private", "read=x509:CN=app");
  await setup.asAdmin("cli", "setquota", "-N", "2", "/quota");
  const limited = async (client: Client): Promise<void> => {
    const sinceMs = performance.now();
    await Promise.all(Array.from({ length: LIMITED_READS }, () => client.exists("/")));
    if (performance.now() - sinceMs > 1000) throw Object.assign(new Error(), { code: "DELAYED" });
  };
  const cases: [name: string, call: (client: Client) => Promise<unknown>, expected: string][] = [
    ["app", (client) => client.get("/private"), "OK"],
    ["batch", (client) => client.get("/private"), "NOAUTH"],
    ["blocked", (client) => client.get("/quota"), "NOAUTH"],
    ["app", (client) => client.create("/quota/b"), "QUOTAEXCEEDED"],
    ["batch", limited, "DELAYED"],
  ];
  return {
    async after() {
      const findings: string[] = [];
      const all = installation.members.map(async (member) => {
        for (const [name, call, expected] of cases) {
          await using client = await installation.connect(member, name);
          const outcome = await outcomeOf(call(client));
          if (outcome !== expected)
            findings.push(`server ${member.sid} gives ${name} ${outcome}, not ${expected}`);
        }
        const attempt = connect(member.address, { tls: revoked, connectDeadlineMs: 2000 });
        if ((await outcomeOf(attempt.then((client) => client.close()))) === "OK")
          findings.push(`server ${member.sid} admits a revoked certificate`);
      });
      await Promise.all(all);
      return findings;
    },
  };
}

/** A short TTL and an emptied container must end, and a long TTL must not. */
export async function checkExpiry({ apps: [app] }: Site): Promise<FeatureCheck> {
  await app.create("/expiring");
  await app.create("/expiring/long", { mode: "persistent-ttl", ttlMs: 3_600_000 });
  return {
    async before() {
      await app.create("/expiring/short", { mode: "persistent-ttl", ttlMs: 5000 });
      await app.create("/expiring/container", { mode: "container" });
      await app.create("/expiring/container/child");
    },
    async after() {
      await app.delete("/expiring/container/child");
      const isRight = async () => (await app.children("/expiring")).children.join() === "long";
      return expectSoon("the wrong TTL or container znodes remain", isRight);
    },
  };
}
