import { expect, test } from "vitest";
import { Secret } from "../../../src/base/secret.ts";
import { initAdmin } from "../../../src/cli/commands/security/init-admin.ts";
import { type Client, digestAcl, formatAcl, parseAcl } from "../../../src/client/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";

async function start(entries: Record<string, string> = {}) {
  const fixture = await startWithAdmin(entries);
  const run = (user: string, input: string, chroot = "") =>
    runMenagerie(["init-admin", user, "--server", `127.0.0.1:${fixture.server.clientPort}${chroot}`], {
      readInput: async () => Buffer.from(input),
    });
  const backup = (authorization: string) => fixture.http("/commands/backup", { headers: { authorization } });
  return { ...fixture, run, backup };
}

test("the first administrator gets the server's own hash, disables local trust, and cannot be replaced", async () => {
  const { run, client, backup } = await start({
    "DigestAuthenticationProvider.digestAlg": "SHA-256",
    "admin.trustLocalCallers": "true",
  });
  expect((await backup("ip")).status).toBe(200);
  expect((await run("root", "s3cr3t\n")).code).toBe(0);
  expect(await run("root", "s3cr3t\n")).toMatchObject({ code: 0, out: expect.stringContaining("already") });
  expect((await run("root", "other-s3cr3t\n")).code).toBe(1);
  expect((await run("bob", "s3cr3t\n")).code).toBe(1);
  const { acl } = await (await client({ auth: [{ scheme: "digest", auth: "root:s3cr3t" }] })).getAcl("/");
  expect(acl).toEqual([
    ...digestAcl("root", "s3cr3t", { algorithm: "SHA-256" }),
    ...parseAcl("world:anyone:cdrw"),
  ]);
  expect((await backup("digest root:s3cr3t")).status).toBe(200);
  const denied = await backup("ip");
  expect([denied.status, denied.headers.get("hint")]).toEqual([
    403,
    expect.stringContaining("Only an administrator"),
  ]);
});

test("bad input changes nothing", async () => {
  const { run, client } = await start();
  for (const [user, input, chroot] of [
    ["root", "\n"],
    ["a:b", "s3cr3t"],
    ["root", "s3cr3t", "/app"],
  ])
    expect((await run(user!, input!, chroot)).code).toBe(1);
  expect((await (await client()).getAcl("/")).stat.aversion).toBe(0);
});

test.each([1, 2])("a change of the ACL before write %i is never overwritten", async (raced) => {
  const { client } = await start();
  const own = await client();
  const other = await client();
  const theirs = "ip:127.0.0.1:cdrwa";
  let writes = 0;
  const setAcl: Client["setAcl"] = async (...args) => {
    if (++writes === raced) await other.setAcl("/", parseAcl(theirs));
    return own.setAcl(...args);
  };
  const calls = { addAuth: own.addAuth.bind(own), getAcl: own.getAcl.bind(own), setAcl };
  await expect(initAdmin(calls, "root", new Secret("s3cr3t"))).rejects.toMatchObject({ code: "BADVERSION" });
  expect(formatAcl((await other.getAcl("/")).acl)).toBe(theirs);
});

test("a repeated attempt replaces the user's old hash, keeps other entries, and adds no other identity", async () => {
  const { client } = await start();
  const own = await client({ auth: [{ scheme: "digest", auth: "bob:s3cr3t" }] });
  const similar = digestAcl("root2", "s3cr3t");
  await own.setAcl("/", [...digestAcl("root", "old"), ...similar, ...parseAcl("world:anyone:ra")]);
  await initAdmin(own, "root", new Secret("s3cr3t"));
  expect((await own.getAcl("/")).acl).toEqual([
    ...digestAcl("root", "s3cr3t"),
    ...similar,
    ...parseAcl("world:anyone:r"),
  ]);
});

test("nobody loses a permission if the server has not added the user", async () => {
  const { client } = await start();
  const own = await client({ auth: [{ scheme: "digest", auth: "bob:s3cr3t" }] });
  const calls = { addAuth: async () => {}, getAcl: own.getAcl.bind(own), setAcl: own.setAcl.bind(own) };
  await expect(initAdmin(calls, "root", new Secret("s3cr3t"))).rejects.toThrow("still open");
  expect(formatAcl((await own.getAcl("/")).acl)).toContain("world:anyone:cdrwa");
});
