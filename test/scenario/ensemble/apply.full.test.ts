// The decisions of `apply`, with servers in this process. test/interop/apply has real hosts and restarts.
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { initLocalHosts } from "../../support/ensemble/local-hosts.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
const LONG = { timeout: 240_000 };

async function running(hosts: readonly string[]) {
  const root = temporaryDirectory("apply");
  const { directory, PATH } = await initLocalHosts(root, hosts);
  const path = (name: string): string => join(directory, name);
  const read = (name: string): string => readFileSync(path(name), "utf8");
  const servers = await Promise.all(
    hosts.map((host) => startServer(loadConfig(path(`${host}/zoo.cfg`)), { log: SILENT_LOG })),
  );
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.close()));
    rmSync(root, { recursive: true });
  });
  await until("all serve", () => servers.every(({ view }) => view.isServing()), 60_000);
  // A new member rewrites its zoo.cfg once as it begins to serve, which would undo an edit at that moment.
  const hasStoredMembers = (host: string): boolean => read(`${host}/zoo.cfg`).includes("dynamicConfigFile");
  await until("all have stored the members", () => hosts.every(hasStoredMembers), 60_000);
  const variables = {
    PATH,
    ...Object.fromEntries(
      [...read("admin.env").matchAll(/^export (\w+)=(.*)$/gm)].map((match) => match.slice(1)),
    ),
  };
  const run = async (line: string, expected = 0): Promise<string> => {
    const { code, out, err } = await runMenagerie(line.split(" "), { variables });
    expect(code, out + err).toBe(expected);
    return out + err;
  };
  return {
    servers,
    path,
    read,
    run,
    append: (name: string, line: string) => appendFileSync(path(name), `${line}\n`),
    apply: (flags = "", code = 0) => run(`apply --dir ${directory} --yes --settle 0 ${flags}`.trim(), code),
  };
}

test("the first run adopts the hosts' edits, and later ones need a decision", LONG, async () => {
  const { append, apply, read, path } = await running(HOSTS);
  append(
    "127.0.0.1/zoo.cfg",
    "maxClientCnxns=200\nsnapCount=5000\nSASLAuthenticationProvider.superPassword=s3cr3t",
  );
  append("127.0.0.2/zoo.cfg", "snapCount=6000");
  expect(await apply()).not.toContain("s3cr3t");
  expect(read("zoo.cfg")).not.toMatch(/snapCount|s3cr3t/);
  expect(read("127.0.0.3/zoo.cfg")).toMatch(/maxClientCnxns=200.*superPassword/s);
  expect(HOSTS.map((host) => /snapCount=(.*)/.exec(read(`${host}/zoo.cfg`))?.[1])).toEqual([
    "5000",
    "6000",
    undefined,
  ]);

  append("127.0.0.2/java.env", "A=1");
  expect(await apply("", 1)).toContain("Edited on 127.0.0.2: the file java.env");
  await apply("--edits discard");
  expect(existsSync(path("127.0.0.2/java.env"))).toBe(false);
  append("127.0.0.2/zoo.cfg", "maxClientCnxns=300");
  expect(await apply("--edits keep --dry-run")).toMatch(
    /server 2\): update and restart.*\+ maxClientCnxns=300/s,
  );
  expect(read("zoo.cfg")).toContain("maxClientCnxns=200");
});

test("a drop-in is an edit, and no file of a new host is replaced silently", LONG, async () => {
  const { append, apply, path, read, run } = await running(HOSTS.slice(0, 1));
  const dropIns = "127.0.0.1/zookeeper.service.d";
  mkdirSync(path(dropIns));
  append(`${dropIns}/override.conf`, "[Service]\nEnvironment=KEY=s3cr3t");
  expect(await apply()).not.toContain("s3cr3t");
  expect(read("files/zookeeper.service.override.conf")).toContain("s3cr3t");
  append(`${dropIns}/later.conf`, "[Service]\nNice=5");
  expect(await apply("", 1)).toContain("the file zookeeper.service.later.conf");
  rmSync(path(`${dropIns}/override.conf`));
  await apply("--edits discard");
  expect(existsSync(path(`${dropIns}/later.conf`))).toBe(false);
  expect(read(`${dropIns}/override.conf`)).toContain("s3cr3t");

  append("files/java.env", "A=1");
  await run(`init --add 127.0.0.2 --dir ${path("")}`);
  rmSync(path("127.0.0.2/zoo.cfg"));
  append("127.0.0.2/java.env", "A=2");
  expect(await apply("--dry-run")).toMatch(/add to the voters\n {2}java.env: replaced/);
});

test("unsafe settings and a second creation are rejected", LONG, async () => {
  const { append, apply, path, servers } = await running(HOSTS.slice(0, 1));
  await apply();
  for (const [line, code, message] of [
    [`dataLogDir=${path("logs")}`, 1, "dataLogDir cannot change"],
    ["client.certReload=false", 1, "must stay true"],
    ["server.2=127.0.0.2:1:2", 2, "cannot have server.2"],
  ] as const) {
    append("files/zoo.cfg", line);
    expect(await apply("", code)).toContain(message);
    rmSync(path("files/zoo.cfg"));
  }
  expect(await apply("--recreate empty", 1)).toContain("There is data on");
  await servers[0]!.close();
  rmSync(path("127.0.0.1"), { recursive: true });
  expect(await apply("", 1)).toContain("only the first installation creates");
  append("zoo.cfg", "ssl.keyStore.password=s3cr3t");
  expect(await apply("", 2)).toContain("must hold no secret");
});

test("a new directory creates no ensemble beside a data disk that has outlived its host", LONG, async () => {
  const { apply, path, read, run, servers } = await running(HOSTS);
  await run(`create /kept --server ${/127\.0\.0\.3:\d+/.exec(read("admin.env"))}`);
  await Promise.all(servers.splice(0).map((server) => server.close()));
  for (const host of HOSTS) rmSync(path(`${host}/zoo.cfg`));
  for (const host of HOSTS.slice(0, 2)) rmSync(path(`${host}/version-2`), { recursive: true });
  expect(JSON.parse(read("state.json")).origin).toBe("empty");
  const plan = await apply("--dry-run");
  expect(plan).not.toContain("create the ensemble");
  expect(plan).toContain("menagerie recover");
  expect(await apply("--recreate empty", 1)).toContain("There is data on 127.0.0.3");

  // This is all that an interrupted first installation leaves.
  for (const name of readdirSync(path("127.0.0.3/version-2")))
    if (name !== "snapshot.0") rmSync(path(`127.0.0.3/version-2/${name}`), { recursive: true });
  expect((await apply("--dry-run")).match(/create the ensemble/g)).toHaveLength(3);
});

test("--recreate backup stops before any change if the hosts have different backups", LONG, async () => {
  const root = temporaryDirectory("apply");
  onTestFinished(() => rmSync(root, { recursive: true }));
  const { directory, PATH } = await initLocalHosts(root, HOSTS);
  writeFileSync(join(root, "bin/menagerie"), '#!/bin/sh\necho "The backup holds $$ znodes."\n');
  const args = ["apply", "--dir", directory, "--recreate", "backup", "--yes"];
  const { out, err } = await runMenagerie(args, { variables: { PATH } });
  expect(out.match(/The backup holds/g)).toHaveLength(3);
  expect(err).toMatch(/different backups.*No host was changed/s);
});

test("the members elect a leader after their lost CAs were replaced", LONG, async () => {
  const { apply, path, read, run, servers } = await running(HOSTS);
  const old = ["certs", "quorum-certs"].map((ca) => read(`${ca}/authority/certificate.pem`));
  for (const ca of ["certs", "quorum-certs"]) rmSync(path(`${ca}/authority/key.pem`));
  const output = await apply("--replace-cas");
  const stages = [...output.matchAll(/installing .*quorum-tls\/(key|trust)store/g)].map(([, store]) => store);
  expect(stages).toEqual(["trust", "key", "trust"].flatMap((store) => HOSTS.map(() => store)));
  expect(
    ["tls", "quorum-tls"].map((folder, at) => read(`127.0.0.1/${folder}/truststore.pem`).includes(old[at]!)),
  ).toEqual([true, false]);
  await servers
    .splice(
      servers.findIndex(({ view }) => view.serverState() === "leader"),
      1,
    )[0]!
    .close();
  await until("both serve", () => servers.every(({ view }) => view.isServing()), 60_000);
  await run("create /after");
});

test(
  "status forgets a removed member, and is brief and without znode counts when the quorum is lost",
  LONG,
  async () => {
    const { path, read, run, servers } = await running(HOSTS);
    await run("member remove 1 --force");
    await servers[0]!.close();
    const status = await until("both serve", () => run("status --cluster"), 60_000);
    expect(status + read("admin.env") + (await run(`certs client app --dir ${path("")}`))).not.toContain(
      "127.0.0.1",
    );
    const [, port] = /127\.0\.0\.2:(\d+)/.exec(read("admin.env"))!;
    const named = `127.0.0.1:${port},127.0.0.2:${port}`;
    expect(await run(`status --server ${named}`)).toMatch(
      /^Warning: ignoring 127.0.0.1:\d+, .* not a member/m,
    );
    await servers[1]!.close();
    await until("the quorum is lost", () => !servers[2]!.view.isServing(), 60_000);
    const lines = (await run("status --cluster", 1)).split("\n");
    expect(lines.find((line) => line.startsWith("127.0.0.3"))).toMatch(/looking +- +- /);
    expect(lines).toContainEqual(expect.stringMatching(/quorum|leader/));
    expect(lines.filter((line) => line.length > 160 && !line.startsWith("Not examined"))).toEqual([]);
  },
);
