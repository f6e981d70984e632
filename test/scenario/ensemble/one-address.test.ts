import { rmSync } from "node:fs";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type ConnectOptions, CREATOR_ACL, connect } from "../../../src/client/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { freePort } from "../../support/free-port.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { OF_THE_MACHINE } from "../../support/servers/machine-checks.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const SUPER = "super:super-s3cr3t";
const ANN = "ann:ann-s3cr3t";
const cache = temporaryDirectory("cache");
let ensemble: InProcessEnsemble;
let adminPorts: number[];

beforeAll(async () => {
  adminPorts = [await freePort(), await freePort(), await freePort()];
  ensemble = await InProcessEnsemble.create(3, {
    "admin.enableServer": "true",
    "admin.httpApi": "readOnly",
    "admin.serverAddress": "127.0.0.1",
    "admin.memberUrls": adminPorts.map((port, at) => `${at + 1}=http://127.0.0.1:${port}`).join(","),
    "4lw.commands.whitelist": "srvr",
    "DigestAuthenticationProvider.superDigest": "super:Ps11f8d5LQmpkXdHJn/KkZ+qgqY=",
  });
  await Promise.all(
    ensemble.ids.map((id) => ensemble.startWith(id, {}, { "admin.serverPort": String(adminPorts[id - 1]) })),
  );
  await ensemble.untilServing();
}, 60_000);

afterAll(async () => {
  await ensemble.end();
  rmSync(cache, { recursive: true });
});

const address = (id: number) => `127.0.0.1:${ensemble.member(id).clientPort}`;
const at = (id: number, ...args: string[]) =>
  runMenagerie([...args, "--server", address(id)], { variables: { XDG_CACHE_HOME: cache } });
/** A busy machine can make a member miss a deadline, so each reading is repeated until it holds. */
const eventually = (check: () => Promise<void>) =>
  until("the readings agree", () => check().then(() => true), 25_000, 200);

async function clientOf(id: number, options?: ConnectOptions) {
  const client = await connect(address(id), options);
  onTestFinished(() => client.close());
  return client;
}

test("sessions lists, shows and ends a session of another member, the last only for an administrator", async () => {
  const zk = await clientOf(3, { auth: [{ scheme: "digest", auth: ANN }] });
  await zk.create("/vault", { acl: CREATOR_ACL });
  await zk.create("/vault/held", { mode: "ephemeral" });
  const id = String(zk.session!.id);
  await eventually(async () => {
    expect((await at(1, "sessions", "--auth", ANN)).out).toMatch(
      new RegExp(`${id} +\\S+ .* ${address(3)} +\\d+ +1 `),
    );
    expect((await at(1, "sessions")).out).toMatch(new RegExp(`${id} +- .* ${address(3)} +\\d+ +0 `));
    const shown = await at(1, "sessions", "show", id);
    expect(shown.out).not.toContain("/vault");
    expect(shown.err).toContain("hide some ephemerals");
    expect((await at(1, "sessions", "show", id, "--auth", ANN)).out).toContain("/vault/held");
  });
  expect((await at(1, "sessions", "--admin", `127.0.0.1:${adminPorts[0]}`)).code).toBe(0);
  expect((await at(1, "sessions", "list", "no such text", "--json")).out).toBe("");
  for (const login of [[], ["--auth", ANN]])
    expect(await at(1, "sessions", "end", id, ...login)).toMatchObject({
      code: 1,
      err: expect.stringContaining("init-admin"),
    });
  expect(await zk.exists("/vault/held")).not.toBeNull();
  expect((await at(1, "sessions", "end", id, "--auth", SUPER)).code).toBe(0);
  const other = await clientOf(3, { auth: [{ scheme: "digest", auth: ANN }] });
  await other.sync("/");
  expect(await other.exists("/vault/held")).toBeNull();
  expect((await at(1, "sessions", "end", id, "--auth", SUPER, "--json")).err).toContain("NOSESSION");
  expect((await at(1, "sessions", "end", "1; 2")).err).toContain("not a session id");
});

test("top and the dashboard show another member's failures, and its private names only to those who may see them", async () => {
  const zk = await clientOf(2, { auth: [{ scheme: "digest", auth: ANN }] });
  await zk.create("/secret", { acl: CREATOR_ACL });
  await zk.create("/secret/customer-4711");
  await expect(zk.get("/secret/customer-0815")).rejects.toThrow();
  await expect((await clientOf(3)).get("/shop/config")).rejects.toThrow();
  const anonymous = new DashboardCaller(adminPorts[0]!);
  const ann = new DashboardCaller(adminPorts[0]!);
  await ann.signIn({ user: "ann", password: "ann-s3cr3t", path: "/secret" });
  const views = async (dashboard: DashboardCaller, ...login: string[]) => [
    (await at(1, "top", "--once", ...login)).out,
    (await at(1, "top", "--json", ...login)).out,
    JSON.stringify(await dashboard.call("traffic")),
  ];
  await eventually(async () => {
    for (const text of await views(ann, "--auth", ANN))
      expect(text).toMatch(/^(?=.*customer-0815)(?=.*digest:ann)/s);
    expect((await views(anonymous))[0]).toMatch(/\/shop\/config +NONODE/);
  });
  const forged = { Authorization: `member 1:${crypto.randomUUID()}` };
  const direct = await fetch(`http://127.0.0.1:${adminPorts[1]}/commands/top_traffic`, { headers: forged });
  for (const text of [...(await views(anonymous)), await direct.text()])
    expect(text).not.toMatch(/customer-|digest:ann/);
  expect(
    (await fetch(`http://127.0.0.1:${adminPorts[1]}/commands/authors`, { headers: forged })).status,
  ).toBe(403);
});

test("a dead member is reported from any address, also from its own, and probes keep their result", {
  timeout: 90_000,
}, async () => {
  const leader = await ensemble.untilServing();
  const [dead, follower] = ensemble.ids.filter((id) => id !== leader) as [number, number];
  await eventually(async () => {
    expect(await at(dead, "status", "--cluster")).toMatchObject({
      code: 0,
      out: expect.stringContaining(address(leader)),
    });
    expect(JSON.parse((await at(follower, "status", "--json")).out)).toMatchObject({
      healthy: true,
      degraded: false,
    });
  });
  await ensemble.stop(dead);
  await eventually(async () => {
    const probe = await at(follower, "status");
    expect(probe).toMatchObject({ code: 0, out: expect.stringContaining("degraded: 2 of 3") });
    expect(probe.out).not.toContain("leader");
    expect(JSON.parse((await at(follower, "status", "--json")).out)).toMatchObject({
      healthy: true,
      degraded: true,
      members: [{ role: "follower" }],
    });
    const cluster = await at(follower, "status", "--cluster", "--json");
    expect([cluster.code, JSON.parse(cluster.out).healthy]).toEqual([1, false]);
    expect(await at(dead, "status")).toMatchObject({
      code: 1,
      out: expect.stringContaining("degraded: 2 of 3"),
    });
    expect((await at(dead, "top", "--once")).out).toContain("serving: 2 of 3");
  });
  const doctor = (...flags: string[]) =>
    at(follower, "doctor", "--seconds", "1", "--ignore", OF_THE_MACHINE, ...flags);
  await eventually(async () => {
    const [probe, cluster] = await Promise.all([doctor(), doctor("--cluster")]);
    expect(probe).toMatchObject({
      code: 0,
      out: expect.stringContaining(`server-unreachable\n  ${address(dead)}`),
    });
    expect(cluster.code).toBe(2);
  });
});
