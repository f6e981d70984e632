import { spawn, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { freePort } from "../../support/free-port.ts";
import { until } from "../../support/until.ts";
import { Image, REPOSITORY, stopProcess, type Variables, validate } from "./deployment.ts";

const TIMEOUT_MS = 60_000;
const read = (name: string): string => readFileSync(join(REPOSITORY, name), "utf8");
const MANIFEST = read("deploy/kubernetes.yaml");

let image: Image;
beforeAll(() => {
  image = new Image();
});
afterAll(() => image.remove());

const FILES = 'cat "$ZOO_DATA_DIR/myid" "$ZOO_CONF_DIR/zoo.cfg"';

function settingsOf(name: string, variables: Variables): string {
  const { stdout } = image.run(name, variables, "sh", "-c", FILES);
  return stdout.replaceAll(join(image.root, name), "").trim().replaceAll("\n", " | ");
}

test("the defaults are those of the official image, and files that exist are kept", () => {
  const defaults =
    "1 | dataDir=/data | dataLogDir=/datalog | tickTime=2000 | initLimit=5 | syncLimit=2 | " +
    "autopurge.snapRetainCount=3 | autopurge.purgeInterval=0 | maxClientCnxns=60 | standaloneEnabled=true | " +
    "admin.enableServer=true | admin.snapshot.enabled=false | admin.restore.enabled=false | " +
    "enforceQuota=true | server.1=localhost:2888:3888;2181";
  expect(settingsOf("plain", {})).toBe(defaults);
  expect(settingsOf("plain", { ZOO_MY_ID: "2", ZOO_TICK_TIME: "1" })).toBe(defaults);
  expect(image.run("plain", { ZOO_MY_ID: "2" }, "menagerie", "check")).toMatchObject({
    status: 0,
    stdout: expect.stringContaining("one server, clients on port 2181"),
    stderr: expect.stringContaining("ZOO_MY_ID=2 is ignored"),
  });
});

test.each<[Variables, string]>([
  [{ ZOO_CFG_EXTRA: "admin.snapshot.enabled=true" }, "restore=false snapshot=true"],
  [{ JVMFLAGS: "-Dzookeeper.admin.restore.enabled=true" }, "snapshot=false"],
  [{ SERVER_JVMFLAGS: "-Dzookeeper.DigestAuthenticationProvider.superDigest=super:hash" }, ""],
  [{ ZOO_CFG_EXTRA: "X509AuthenticationProvider.superUser=CN=admin" }, ""],
  [{ ZOO_CFG_EXTRA: "superUser.1=admin" }, ""],
  [{ ZOO_CFG_EXTRA: "superUser= a=b" }, "snapshot=false restore=false"],
])("with %j, the settings for backups over HTTP are %j", (variables, expected) => {
  const found = settingsOf(randomUUID(), variables).matchAll(/admin\.(snapshot|restore)\.enabled=(\w+)/g);
  expect([...found].map(([, command, value]) => `${command}=${value}`).join(" ")).toBe(expected);
});

test.each<[Variables, string[]]>([
  [{ ZOO_CFG_EXTRA: "enforceQuota=false" }, ["enforceQuota=false"]],
  [{ JVMFLAGS: "-Dzookeeper.enforceQuota=false" }, []],
])("with %j, zoo.cfg does not turn quotas on", (variables, expected) => {
  expect(settingsOf(randomUUID(), variables).match(/enforceQuota=\w+/g) ?? []).toEqual(expected);
});

test("every variable reaches its setting", () => {
  const variables = {
    ZOO_MY_ID: "7",
    ZOO_TICK_TIME: "11",
    ZOO_INIT_LIMIT: "12",
    ZOO_SYNC_LIMIT: "13",
    ZOO_AUTOPURGE_SNAPRETAINCOUNT: "14",
    ZOO_AUTOPURGE_PURGEINTERVAL: "15",
    ZOO_MAX_CLIENT_CNXNS: "16",
    ZOO_STANDALONE_ENABLED: "false",
    ZOO_ADMINSERVER_ENABLED: "False",
    ZOO_SERVERS: "server.7=[::1]:1:2;3\n server.8=b:1:2;3",
    ZOO_4LW_COMMANDS_WHITELIST: "srvr, *",
    ZOO_CFG_EXTRA: "a=* b=$HOME",
  };
  expect(settingsOf("all", variables)).toBe(
    "7 | dataDir=/data | dataLogDir=/datalog | tickTime=11 | initLimit=12 | syncLimit=13 | " +
      "autopurge.snapRetainCount=14 | autopurge.purgeInterval=15 | maxClientCnxns=16 | standaloneEnabled=false | " +
      "admin.enableServer=False | admin.snapshot.enabled=false | admin.restore.enabled=false | " +
      "enforceQuota=true | server.7=[::1]:1:2;3 | server.8=b:1:2;3 | 4lw.commands.whitelist=srvr, * | " +
      "a=* | b=$HOME",
  );
});

test.each([
  ["ZOO_MY_ID", "zoo1"],
  ["ZOO_TICK_TIME", "2s"],
  ["ZOO_STANDALONE_ENABLED", "no"],
  ["ZOO_SERVERS", "zoo1:2888:3888"],
  ["ZOO_CFG_EXTRA", '"a=1 b=2"'],
])("%s=%s is written as by the official image, with a warning", (name, value) => {
  const { status, stdout, stderr } = image.run(name, { [name]: value }, "sh", "-c", FILES);
  expect({ status, stderr }).toEqual({ status: 0, stderr: expect.stringMatching(`^Warning: .*${name}`) });
  expect(stdout).toContain(value.replaceAll(" ", "\n"));
});

test("values that Apache's server accepts give a usable configuration", () => {
  const variables = {
    ZOO_MY_ID: " 1",
    ZOO_TICK_TIME: "+2000 ",
    ZOO_AUTOPURGE_PURGEINTERVAL: "12h",
    ZOO_ADMINSERVER_ENABLED: "0",
    ZOO_CFG_EXTRA: "snapCount:5000 #note ssl.clientAuth=",
    ZOO_LOG_DIR: "/dev/null/logs",
  };
  expect(image.run("lenient", variables, "menagerie", "check")).toMatchObject({ status: 0 });
});

test("the manifest fits the Kubernetes schemas, and one with a misspelled field does not", () => {
  expect(validate(MANIFEST, "1.28", "1.37")).toMatchObject({ status: 0 });
  expect(validate(MANIFEST.replace("readinessProbe", "readynessProbe"), "1.37").stderr).toContain(
    "'readynessProbe' was unexpected",
  );
});

/** Returns the pods of the StatefulSet, with free loopback ports instead of their host names. */
async function pods() {
  const { spec } = JSON.parse(validate(MANIFEST).stdout).at(-1);
  const [container] = spec.template.spec.containers;
  const variables = Object.fromEntries(container.env.map(({ name, value }: Variables) => [name, value]));
  const all = [];
  for (let id: number = spec.ordinals.start; all.length < spec.replicas; id++) {
    const port = String(await freePort());
    const line = `server.${id}=zookeeper-${id}.${spec.serviceName}:2888:3888;2181`;
    expect(variables.ZOO_SERVERS).toContain(line);
    variables.ZOO_SERVERS = variables.ZOO_SERVERS.replace(
      line,
      `server.${id}=127.0.0.1:${await freePort()}:${await freePort()};${port}`,
    );
    const own = { ZOO_MY_ID: String(id), JVMFLAGS: "-Dzookeeper.admin.serverPort=0" };
    const run = (...command: string[]) => image.run(`pod-${id}`, { ...variables, ...own }, ...command);
    all.push({
      start: () => image.start(`pod-${id}`, { ...variables, ...own }),
      run,
      shell: (...args: string[]) => run("zkCli.sh", "-server", `127.0.0.1:${port}`, ...args),
      passes(probe: string): boolean {
        const [program, ...args] = container[probe].exec.command.map((word: string) =>
          word.replace("2181", port),
        );
        return spawnSync(program, args).status === 0;
      },
    });
  }
  return all;
}

test("the pods of the StatefulSet form an ensemble, and their probes distinguish liveness from readiness", async () => {
  const all = await pods();
  const first = all[0]!;
  const server = first.start();
  await until("the first pod is alive", () => first.passes("livenessProbe"), TIMEOUT_MS);
  expect(first.passes("readinessProbe")).toBe(false);
  for (const pod of all.slice(1)) pod.start();
  await until("all pods are ready", () => all.every((pod) => pod.passes("readinessProbe")), TIMEOUT_MS);
  expect(all[2]!.shell("create", "/greeting", "hello")).toMatchObject({ status: 0 });
  expect(first.shell("get", "/greeting").stdout).toContain("hello\n");
  expect(first.run("zkServer.sh", "status").stdout).toMatch(/Mode: (follower|leader)/);
  const logs = join(image.root, "pod-1/datalog/version-2");
  expect(statSync(logs).uid).toBe(process.getuid!() || 1000);
  await stopProcess(server);
  expect(first.passes("livenessProbe")).toBe(false);
  expect(first.run("menagerie", "log", logs, "--path", "/greeting").stdout).toContain("/greeting data=hello");
});

/** Binds a notify socket, which Node.js cannot do, and prints its messages. */
const NOTIFY_LISTENER = `
import socket, sys
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind("\\0" + sys.argv[1])
print("bound", flush=True)
while True: print(listener.recv(4096).decode(), flush=True)`;

test("a member without a quorum reports readiness to systemd, and its status follows the quorum", async () => {
  const name = `menagerie-test-${randomUUID()}`;
  const listener = spawn("python3", ["-c", NOTIFY_LISTENER, name], { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => stopProcess(listener));
  let messages = "";
  listener.stdout.on("data", (text) => {
    messages += text;
  });
  const hasStatus = (status: string) => () =>
    messages
      .match(/^STATUS=.*/gm)
      ?.at(-1)
      ?.startsWith(`STATUS=${status}`);
  await until("the socket is bound", () => messages.includes("bound"), TIMEOUT_MS);
  const line = async (id: number) =>
    `server.${id}=127.0.0.1:${await freePort()}:${await freePort()};127.0.0.1:${await freePort()}`;
  const shared = { ZOO_SERVERS: `${await line(1)} ${await line(2)}`, ZOO_ADMINSERVER_ENABLED: "false" };

  image.start("notify-1", { ...shared, ZOO_MY_ID: "1", NOTIFY_SOCKET: `@${name}` });
  await until("it reports that it has no quorum", hasStatus("Not serving"), TIMEOUT_MS);
  expect(messages).toContain("READY=1\n");
  const second = image.start("notify-2", { ...shared, ZOO_MY_ID: "2" });
  await until("it reports that it serves", hasStatus("Serving"), TIMEOUT_MS);
  await stopProcess(second);
  await until("it reports the loss of the quorum", hasStatus("Not serving"), TIMEOUT_MS);
});

test("the proxy's sidecar in the guide fits the Kubernetes schemas", () => {
  const [, pod] = /^```yaml\n(.*?)^```$/ms.exec(read("docs/guides/proxy.md"))!;
  expect(validate(pod!, "1.37")).toMatchObject({ status: 0 });
});

function expectValidUnit(unit: string): void {
  const verify = (text: string) => {
    const file = join(image.root, "menagerie-test.service");
    writeFileSync(file, text.replaceAll("/opt/menagerie", image.home));
    return spawnSync("systemd-analyze", ["verify", "--recursive-errors=no", file], { encoding: "utf8" });
  };
  expect(verify(unit)).toMatchObject({ status: 0, stderr: expect.not.stringContaining("menagerie-test") });
  expect(verify(unit.replace("RestartSec", "RestartSecs")).stderr).toContain("RestartSecs");
}

test.each(["zookeeper", "menagerie-proxy"])(
  "%s.service passes systemd-analyze, unless it is misspelled",
  (name) => expectValidUnit(read(`deploy/${name}.service`)),
);

test("the unit that init writes passes systemd-analyze", async () => {
  const directory = join(image.root, "ensemble");
  await runMenagerie([
    "init",
    "zk1.example",
    "--backup-to",
    "/var/backups/zookeeper",
    "--dir",
    directory,
    "--data-dir",
    "/srv/zk",
  ]);
  expectValidUnit(readFileSync(join(directory, "zk1.example/zookeeper.service"), "utf8"));
});
