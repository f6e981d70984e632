// Runs the commands of "Share an ensemble" on three TLS members from `init`, and checks after each block of them that the
// teams are kept apart.
import { get } from "node:https";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { limitsPath } from "../../src/actions/quota.ts";
import { type Client, connect, OPEN_ACL } from "../../src/client/index.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { until } from "../support/until.ts";
import { PageRunner } from "./commands/page-runner.ts";
import { stepsOf } from "./commands/page-steps.ts";
import { readPage } from "./commands/pages.ts";
import { PREREQUISITES } from "./commands/prerequisites.ts";

const PAGE = "docs/guides/teams.md";
const TEAMS = ["billing", "search"] as const;
/** Two of these fit into the guide's quota of bytes, and a third does not. */
const LARGE = new Uint8Array(900_000);

/** A program of a team, which has connected with the certificate of this name. */
interface Tenant {
  readonly name: string;
  readonly root: string;
  readonly zk: Client;
}

const outcomeOf = (request: Promise<unknown>): Promise<string> =>
  request.then(
    () => "OK",
    ({ code }) => code,
  );

/** Follows the page, one block of commands at a time. */
class Reader {
  readonly tenants = new Set<Tenant>();
  readonly blocks = readPage(PAGE).match(/^.*\n\n```sh\n[^`]*```$/gm)!;
  readonly #runner: PageRunner;
  /** The zxid before the first write of any team. */
  #since: number | undefined;

  constructor(runner: PageRunner) {
    this.#runner = runner;
  }

  /** What `admin.env` sets, but with another certificate. */
  variablesOf(name: string): Record<string, string> {
    const lines = this.#runner.read("ensemble/admin.env").replaceAll("/certs/admin/", `/certs/${name}/`);
    return Object.fromEntries([...lines.matchAll(/^export (\w+)=(.*)$/gm)].map((match) => match.slice(1)));
  }

  async connect(name: string): Promise<Client> {
    const {
      MENAGERIE_SERVER: servers,
      MENAGERIE_CA: caFile,
      MENAGERIE_CERT: certFile,
    } = this.variablesOf(name);
    const zk = await connect(servers!, { tls: { caFile, certFile, keyFile: certFile } });
    onTestFinished(() => zk.close({ session: "keep" }));
    return zk;
  }

  /** Starts a program, which leaves a present, an overwritten and a deleted value, a lock and a watch. */
  async admit(name: string, team: string = name): Promise<Tenant> {
    const tenant = { name, root: `/teams/${team}`, zk: await this.connect(name) };
    const { root, zk } = tenant;
    this.#since ??= (await zk.exists(root))!.czxid;
    for (const age of ["overwritten", "present"])
      await zk.put(`${root}/private-db`, `private-${team}-${age}`);
    await zk.create(`${root}/private-gone`, { data: `private-${team}-deleted` });
    await zk.delete(`${root}/private-gone`);
    await zk.create(`${root}/private-lock-${name}`, { mode: "ephemeral" });
    await zk.get(`${root}/private-db`, { watch() {} });
    this.tenants.add(tenant);
    return tenant;
  }

  /** Runs the next block, which must be the one with this text, and checks every running program. */
  async follow(expected: string): Promise<void> {
    const block = this.blocks.shift();
    expect(block).toContain(expected);
    await this.#runner.runSteps(stepsOf(block!));
    await this.check();
  }

  async succeed(name: string, line: string): Promise<void> {
    expect(await runMenagerie(line.split(" "), { variables: this.variablesOf(name) })).toMatchObject({
      code: 0,
    });
  }

  async undoOwnDeletion({ name, root, zk }: Tenant): Promise<void> {
    const path = `${root}/mistake-of-${name}`;
    await zk.create(`${path}/config`, { data: "needed", parents: true });
    await zk.deleteAll(path);
    await this.succeed(name, `undo ${path} --yes`);
    await zk.sync(path);
    expect(Buffer.from((await zk.get(`${path}/config`)).data!).toString()).toBe("needed");
  }

  /** All that history and the feed show a team of a subtree, since before the first write of any team. */
  async pastOf(tenant: Tenant, path: string): Promise<string> {
    const variables = this.variablesOf(tenant.name);
    const lines = [`history ${path} -R`, `diff ${path} --from ${this.#since}`, `undo ${path} --dry-run`];
    const results = await Promise.all(lines.map((line) => runMenagerie(line.split(" "), { variables })));
    return JSON.stringify([results, await feedOf(tenant, this.#since!)]);
  }

  async check(): Promise<void> {
    for (const tenant of this.tenants) {
      const { zk, root } = tenant;
      const other = TEAMS.map((team) => `/teams/${team}`).find((path) => path !== root)!;
      const neighbours = [...this.tenants].filter((each) => each.root !== root);
      await zk.sync("/");
      await cannotAccess(tenant, other);
      await this.#cannotList(tenant, other, neighbours);
      await cannotExhaust(tenant, other, neighbours);
    }
  }

  async #cannotList(tenant: Tenant, other: string, neighbours: readonly Tenant[]): Promise<void> {
    const { name, root, zk } = tenant;
    const variables = this.variablesOf(name);
    const run = (line: string) => runMenagerie(line.split(" "), { variables });
    const sessions = await run("sessions");
    const feed = await feedOf(tenant, this.#since!);
    expect(sessions.out).toContain(String(zk.session!.id));
    expect(feed).toContain(`${root}/`);
    const history = await run(`history ${other} -R`);
    expect(history.code).toBe(1);
    const listings = await Promise.all(
      ["dump", "watches_by_path"].map((each) => this.#adminCommand(name, each)),
    );
    expect(listings[0]).toContain(`${root}/private-lock`);
    const seen = JSON.stringify([
      sessions,
      history,
      feed,
      listings,
      await run("export /teams"),
      await run(`history ${root} -R`),
    ]);
    const secrets = [
      `${other}/`,
      `private-${other.split("/").at(-1)}`,
      ...neighbours.map((each) => String(each.zk.session!.id)),
    ];
    expect(secrets.filter((secret) => seen.includes(secret))).toEqual([]);
  }

  #adminCommand(name: string, command: string): Promise<string> {
    const [ca, cert] = ["truststore", "keystore"].map((store) =>
      this.#runner.read(`ensemble/certs/${name}/${store}.pem`),
    );
    const url = `https://${this.#runner.address("127.0.0.1:8443")}/commands/${command}`;
    return new Promise((resolve, reject) => {
      get(url, { ca, cert, key: cert, agent: false }, (response) => resolve(text(response))).on(
        "error",
        reject,
      );
    });
  }
}

/** The paths and values that a team gets if it asks the change feed for everything since a zxid. */
async function feedOf({ zk, root }: Tenant, from: number): Promise<string> {
  const { path: last } = await zk.create(`${root}/last-`, { mode: "ephemeral-sequential" });
  const seen: string[] = [];
  for await (const event of zk.changes("/", { from, recursive: true })) {
    if (!("path" in event)) continue;
    seen.push(`${event.path} ${Buffer.from(event.data?.subarray(0, 100) ?? [])}`);
    if (event.path === last) break;
  }
  await zk.delete(last);
  return seen.join("\n");
}

async function cannotAccess({ zk }: Tenant, other: string): Promise<void> {
  const outcomes = await Promise.all(
    [
      zk.children(other),
      zk.get(`${other}/private-db`),
      zk.set(`${other}/private-db`, "changed"),
      zk.create(`${other}/planted`),
      zk.delete(`${other}/private-db`),
      zk.setAcl(other, OPEN_ACL),
      zk.setAcl("/teams", OPEN_ACL),
    ].map(outcomeOf),
  );
  expect(outcomes).toEqual(outcomes.map(() => "NOAUTH"));
}

/** The team can store nothing outside its quota, cannot change a quota, and a full one does not stop the others. */
async function cannotExhaust(
  { zk, root }: Tenant,
  other: string,
  neighbours: readonly Tenant[],
): Promise<void> {
  const outcomes = await Promise.all(
    [
      ...["/more", "/teams/more", "/zookeeper/more", `/zookeeper/quota${root}/nested`].map((path) =>
        zk.create(path),
      ),
      ...[root, other].map((path) => zk.set(limitsPath(path), "count=-1,bytes=-1")),
      zk.delete(limitsPath(root)),
    ].map(outcomeOf),
  );
  expect(outcomes).toEqual(outcomes.map(() => "NOAUTH"));
  for (const name of ["a", "b"]) await zk.create(`${root}/${name}`, { data: LARGE });
  expect(await outcomeOf(zk.create(`${root}/c`, { data: LARGE }))).toBe("QUOTAEXCEEDED");
  for (const neighbour of neighbours) await neighbour.zk.put(`${neighbour.root}/alive`, "yes");
  for (const name of ["a", "b"]) await zk.delete(`${root}/${name}`);
}

test("no team can read, write or exhaust another's data after any step of the guide", async () => {
  const { hosts = {}, text: setUp } = PREREQUISITES[PAGE]!;
  await using runner = await PageRunner.create(hosts, process.execPath);
  await runner.runSteps(stepsOf(setUp));
  const reader = new Reader(runner);
  const secretOf = async ({ zk, root }: Tenant): Promise<string> => {
    await zk.sync(root);
    return Buffer.from((await zk.get(`${root}/private-db`)).data!).toString();
  };

  // Until the teams get their certificates, no port admits them.
  for (const command of [
    "setAcl /",
    "read=x509:billing",
    "history=x509:billing",
    "setquota",
    "certs client search",
  ])
    await reader.follow(command);
  const [old, search] = [await reader.admit("billing"), await reader.admit("search")];
  await reader.check();
  const refusal = await runMenagerie(["sessions", "end", String(old.zk.session!.id)], {
    variables: reader.variablesOf("billing"),
  });
  expect([refusal.code, refusal.err.match(/init-admin|stop its process/g)]).toEqual([
    1,
    ["stop its process"],
  ]);

  await reader.undoOwnDeletion(old);

  await whileWriting(old, () => reader.follow("rule replace 2"));
  const billing = await reader.admit("billing-2", "billing");
  await reader.check();
  reader.tenants.delete(old);
  await whileWriting(billing, () => reader.follow("certs revoke billing"));
  await until("the old certificate is rejected", () => old.zk.server === undefined, 60_000);
  await old.zk.close({ session: "keep" });

  await reader.undoOwnDeletion(billing);
  // The administrator moves a znode from one team to the other.
  await search.zk.create(`${search.root}/moved`, { data: "private-search-before-the-move" });
  await search.zk.set(`${search.root}/moved`, "handed over");
  await reader.succeed("admin", `move ${search.root}/moved ${billing.root}/moved --widen-acls`);
  await reader.check();

  await reader.follow("menagerie backup");
  await billing.zk.delete(`${billing.root}/private-db`);
  await search.zk.set(`${search.root}/private-db`, "private-search-newer");
  await reader.follow("menagerie import");
  expect([await secretOf(billing), await secretOf(search)]).toEqual([
    "private-billing-present",
    "private-search-newer",
  ]);

  reader.tenants.delete(search);
  await reader.follow("delete -R /teams/search");
  await until("the team's certificate is rejected", () => search.zk.server === undefined, 60_000);
  await search.zk.close({ session: "keep" });
  expect((await billing.zk.children("/teams")).children).toEqual(["billing"]);
  expect(reader.blocks).toEqual([]);

  // The path of the team that has left goes to the other one.
  await reader.succeed("admin", "rule add subtree /teams/search history=x509:billing-2");
  await reader.succeed("admin", "rule replace 9 subtree /teams/search read=x509:billing-2");
  await reader.succeed("admin", "create /teams/search new-owner");
  const seen = await reader.pastOf(billing, "/teams/search");
  expect(seen).toContain("new-owner");
  expect(seen).not.toContain("private-search");
});

/** Fails if one of the team's writes fails during a step. */
async function whileWriting({ zk, root }: Tenant, step: () => Promise<void>): Promise<void> {
  let isDone = false;
  const write = async (): Promise<void> => {
    while (!isDone) await zk.put(`${root}/alive`, "yes");
  };
  await Promise.all([write(), step().finally(() => (isDone = true))]);
}
