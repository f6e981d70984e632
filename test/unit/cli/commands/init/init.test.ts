import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../../../../../src/config/load.ts";
import { HOST_SCRIPT } from "../../../../../src/tools/apply/directory/ensemble-plan.ts";
import { updateHostFolders } from "../../../../../src/tools/apply/directory/host-folders.ts";
import { fakeHosts } from "../../../../support/cli/fake-hosts.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";
import { freePort } from "../../../../support/free-port.ts";
import { temporaryDirectory } from "../../../../support/servers/test-server.ts";

const SHARE = ["--backup-to", "/mnt/shared"];

function workspace(name = "ensemble") {
  const root = temporaryDirectory("init");
  onTestFinished(() => rmSync(root, { recursive: true }));
  const directory = join(root, name);
  const paths = () => readdirSync(directory, { recursive: true, encoding: "utf8" }).sort();
  const read = (path: string) => readFileSync(join(directory, path), "utf8");
  return {
    directory,
    paths,
    read,
    init: (...args: string[]) => runMenagerie(["init", "--dir", directory, ...args]),
    contents: () =>
      Object.fromEntries(
        paths().flatMap((path) => (statSync(join(directory, path)).isFile() ? [[path, read(path)]] : [])),
      ),
  };
}

function variablesIn(adminEnv: string): Record<string, string> {
  return Object.fromEntries([...adminEnv.matchAll(/^export (\w+)=(.*)$/gm)].map((match) => match.slice(1)));
}

const freePorts = () => Promise.all(Array.from({ length: 5 }, () => freePort()));

test("each host gets its own keys and no CA's, and nobody else may read anything", async () => {
  const { directory, init, paths, read } = workspace();
  expect((await init("zk1.example", "ZK2.example", "2001:db8::3", ...SHARE)).code).toBe(0);
  expect([".", ...paths()].filter((path) => statSync(join(directory, path)).mode & 0o077)).toEqual([]);
  expect(read("zk2.example/README.txt")).toContain("menagerie apply");
  expect(read("zk2.example/myid")).toBe("2\n");
  expect(read("2001-db8--3/zoo.cfg")).toContain("server.3=[2001:db8::3]:2888:3888\n");
  const own = paths().filter((path) => /^zk1.example.*pem$/.test(path));
  for (const ca of ["certs", "quorum-certs"])
    expect(own.filter((path) => read(path).includes(read(`${ca}/authority/key.pem`)))).toEqual([]);
  const trusts = (store: string, holder: string) =>
    new X509Certificate(read(holder)).verify(new X509Certificate(read(store)).publicKey);
  expect(trusts("zk1.example/quorum-tls/truststore.pem", "zk2.example/quorum-tls/keystore.pem")).toBe(true);
  expect(trusts("zk1.example/quorum-tls/truststore.pem", "certs/admin/keystore.pem")).toBe(false);
  execFileSync("sh", ["-n", join(directory, "zk1.example/install.sh")]);
});

test.each(["zk1.example", "127.0.0.1"])("the first folder of %s has every shared setting", async (host) => {
  const { init, read } = workspace();
  await init(host, ...SHARE);
  const shared = read("zoo.cfg").match(/^\w.*/gm)!;
  expect(shared).toContain("request_throttler.shutdownTimeout=30000");
  expect(shared).toContain("enforceQuota=true");
  expect(read(`${host}/zoo.cfg`).split("\n")).toEqual(expect.arrayContaining(shared));
});

test.each([
  "apply --dry-run",
  "apply --yes",
  "init --add 127.0.0.2",
  "certs client app",
  "certs renew admin",
  "certs revoke admin",
])("%s changes nothing while the shell has the admin.env of another ensemble", async (line) => {
  const [production, staging] = [workspace(), workspace("staging")];
  await production.init("127.0.0.1", "--ports", String(await freePorts()));
  await staging.init("staging.example", ...SHARE);
  const before = production.contents();
  const { code, err } = await runMenagerie([...line.split(" "), "--dir", production.directory], {
    variables: variablesIn(staging.read("admin.env")),
  });
  expect([code, err]).toEqual([1, expect.stringContaining(`loaded ${join(staging.directory, "admin.env")}`)]);
  expect(production.contents()).toEqual(before);
});

test("a directory can be changed with its own admin.env, a copy's, or a client's certificate", async () => {
  const { directory, init, read } = workspace();
  await init("zk1.example", ...SHARE);
  const own = variablesIn(read("admin.env"));
  const shells = {
    proxied: { ...own, MENAGERIE_SERVER: "proxy.example:2281" },
    copy: { ...own, MENAGERIE_CERT: "/copy/certs/admin/keystore.pem" },
    client: { MENAGERIE_SERVER: "other.example:2281", MENAGERIE_CERT: "/other/certs/app/keystore.pem" },
  };
  for (const [name, variables] of Object.entries(shells))
    expect((await runMenagerie(["certs", "client", name, "--dir", directory], { variables })).code).toBe(0);
});

test("the unit waits for a long shutdown", async () => {
  const { directory, init, read } = workspace();
  await init("zk1.example", ...SHARE);
  writeFileSync(join(directory, "files/zoo.cfg"), "request_throttler.shutdownTimeout=100000\n");
  await init("--add", "zk2.example");
  expect(read("zk1.example/zookeeper.service")).not.toContain("TimeoutStopSec");
  expect(read("zk2.example/zookeeper.service")).toContain("\nTimeoutStopSec=115\n");
});

test("the unit hides no directory of the server, and does not require that of the backups", async () => {
  const { init, read } = workspace();
  await init("zk1.example", "--data-dir", "/home/zk", "--backup-to", "/var/tmp/zk");
  expect(read("zk1.example/zookeeper.service").split("\n")).toEqual(
    expect.arrayContaining([
      "ProtectHome=read-only",
      "PrivateTmp=false",
      "ReadWritePaths=/etc/zookeeper /home/zk",
    ]),
  );
});

test("nothing is overwritten, and an added host gets the next id and the saved settings", async () => {
  const { directory, init, contents, read } = workspace();
  await init("a.example", "b.example", "c.example", "--data-dir", "/srv/zk", "--backup-to", "s3://bucket/zk");
  const before = contents();
  expect(await init("d.example", ...SHARE)).toMatchObject({ code: 1, err: expect.stringContaining("--add") });
  expect((await init("--add", "d.example", "b.example")).err).toContain(
    "b.example is in the ensemble already",
  );
  expect((await init("--add", "d.example", "--ports", "2001,2002,2003,2004,2005")).code).toBe(1);
  expect(contents()).toEqual(before);
  writeFileSync(join(directory, "zoo.cfg"), "maxClientCnxns=200\n", { flag: "a" });
  expect((await init("--add", "d.example")).out).toContain("menagerie apply");
  expect(contents()).toMatchObject(
    Object.fromEntries(Object.entries(before).filter(([path]) => /\.pem$|\/zoo.cfg$/.test(path))),
  );
  expect(read("d.example/zoo.cfg")).toMatch(
    /^dataDir=\/srv\/zk\n.*s3:.*maxClientCnxns=200\n.*server.4=d.example:2888:3888:observer;;2281\n/ms,
  );
  // The folders with keys may be deleted once they have been copied.
  rmSync(join(directory, "d.example"), { recursive: true });
  await init("--add", "e.example");
  expect(read("e.example/myid")).toBe("5\n");
  writeFileSync(join(directory, "settings.json"), "{");
  expect(await init("--add", "f.example")).toMatchObject({
    code: 2,
    err: expect.stringContaining("settings.json"),
  });
});

test("flags override a checkout's settings, and are rejected if the private ones contradict them", async () => {
  const { directory, init, read } = workspace();
  const shared = "tickTime=2000\nbackup.to=/production\ndataDir=/production\nadmin.serverPort=9000\n";
  const args = "stg1 --backup-to /backups --data-dir /data --ports 2001,2002,2003,2004,2005".split(" ");
  mkdirSync(join(directory, "files"), { recursive: true });
  for (const name of ["zoo.cfg", "files/zoo.cfg"]) writeFileSync(join(directory, name), shared);
  expect((await init(...args)).err).toMatch(/--data-dir contradicts dataDir in .*files.zoo.cfg line 3/);
  rmSync(join(directory, "files/zoo.cfg"));
  expect((await init(...args)).out).toContain("backup.to=/backups, which overrides");
  expect(read("files/zoo.cfg")).toBe("dataDir=/data\nbackup.to=/backups\nadmin.serverPort=2004\n");
  expect(read("zoo.cfg")).toEqual(shared);
  expect(/production|9000/.test(read("stg1/zoo.cfg"))).toBe(false);
});

test.each(["zoo.cfg", "files/zoo.cfg"])("a location in %s takes the place of --backup-to", async (name) => {
  const { directory, init, read } = workspace();
  mkdirSync(join(directory, "files"), { recursive: true });
  writeFileSync(join(directory, name), "backup.to=/share\n");
  await init("zk1.example");
  expect(read("zk1.example/zoo.cfg")).toContain("\nbackup.to=/share\n");
});

test("the last id is 254", async () => {
  const { directory, init, read } = workspace();
  await init("a.example", ...SHARE);
  writeFileSync(join(directory, "quorum-certs/server-ids/253"), "b.example\n");
  await init("--add", "c.example");
  expect(read("c.example/myid")).toBe("254\n");
  expect((await init("--add", "d.example")).err).toContain("ids end at 254");
});

test("a used data directory is rejected for a first and for an added host, and nothing is written", async () => {
  const { directory, init, contents } = workspace();
  const data = join(directory, "../data");
  await init("127.0.0.1", "--data-dir", data);
  mkdirSync(join(data, "127.0.0.2/version-2"), { recursive: true });
  const before = contents();
  const rejected = { code: 1, err: expect.stringContaining("is not empty") };
  expect(await init("--add", "127.0.0.2")).toMatchObject(rejected);
  expect(await workspace().init("127.0.0.2", "--data-dir", data)).toMatchObject(rejected);
  expect(contents()).toEqual(before);
  expect(readdirSync(join(data, "127.0.0.2"))).toEqual(["version-2"]);
});

test("a directory name stays text in zoo.cfg and in the shell", async () => {
  const { directory, init } = workspace("it's $HOME ü 5%");
  await init("localhost");
  expect(loadConfig(join(directory, "localhost/zoo.cfg")).files.dataDir).toBe(join(directory, "localhost"));
  const script = '. "$1" && printf %s "$MENAGERIE_CA"';
  const printed = execFileSync("sh", ["-c", script, "sh", join(directory, "admin.env")], {
    encoding: "utf8",
  });
  expect(printed).toBe(join(directory, "certs/admin/truststore.pem"));
});

test.each([
  [["zk1:2181"], "--ports"],
  [["../zk1"], "not the name"],
  [["zk1\nskipACL=yes"], "not the name"],
  [["0.0.0.0"], "not the name"],
  [["1.2.3"], "not the name"],
  [["admin"], "another file"],
  [["zk1", "ZK1"], "already"],
  [["localhost", "127.0.0.1"], "already"],
  [["localhost", "zk2"], "could not reach"],
  [["zk1", "--ports", "2281,2281,3888,8443,7443"], "five different"],
  [["zk1", "--data-dir", "data"], "absolute"],
  [["zk1", "--data-dir", "/"], "absolute"],
  [["zk1", "--backup-to", "/a; rm b"], "absolute"],
  [["zk1", "zk2", "zk3"], "Add --backup-to"],
  [["zk1"], "Add --backup-to"],
  [["zk1", "--add"], "no ensemble"],
])("%j is rejected before anything is written", async (args, problem) => {
  const { directory, init } = workspace();
  expect(await init(...args)).toMatchObject({ code: 1, err: expect.stringContaining(problem) });
  expect(existsSync(directory)).toBe(false);
});

test("new certificates come with the current scripts that install them, and with a .gitignore", async () => {
  const { plan, read, write } = await fakeHosts();
  const scripts = [".gitignore", "update-certs.sh", `zk1.invalid/${HOST_SCRIPT}`];
  const current = scripts.map(read);
  for (const name of scripts) write(name, "# An earlier release wrote this.\n");
  rmSync(`${plan().directory}/.gitignore`);
  updateHostFolders(plan(), Date.now());
  expect(scripts.map(read)).toEqual(current);
});
