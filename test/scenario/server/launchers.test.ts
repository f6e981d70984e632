import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { freePort } from "../../support/free-port.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const ROOT = join(import.meta.dirname, "../../..");
const UNIT = /^ExecStart=\S+zkServer (.*)/m.exec(
  readFileSync(join(ROOT, "deploy/zookeeper.service"), "utf8"),
)![1]!;

/** Runs a copy of the built package. `stop` signals the whole process group, as systemd does. */
async function launch(line: string, javaEnv: string) {
  const root = temporaryDirectory("launchers");
  const port = await freePort();
  const adminPort = await freePort();
  for (const name of ["bin", "dist"]) cpSync(join(ROOT, name), join(root, name), { recursive: true });
  mkdirSync(join(root, "host"));
  writeFileSync(join(root, "host/java.env"), javaEnv);
  writeFileSync(
    join(root, "host/zoo.cfg"),
    `dataDir=${root}/data\nclientPort=${port}\nadmin.enableServer=true\nadmin.httpApi=readOnly\nadmin.serverPort=${adminPort}\npreAllocSize=64\n` +
      "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n",
  );
  const [program, ...args] = line.replace("/etc/zookeeper", "host").split(" ");
  // Cluster scripts use NODE for the number of a host.
  const server = spawn(join(root, program!), args, {
    cwd: root,
    detached: true,
    env: { PATH: process.env.PATH, NODE: "1" },
  });
  const exited = once(server, "exit");
  const stop = (): Promise<unknown[]> => {
    if (server.exitCode === null && server.signalCode === null) process.kill(-server.pid!, "SIGTERM");
    return exited;
  };
  onTestFinished(() => stop().then(() => rmSync(root, { recursive: true })));
  let log = "";
  for (const stream of [server.stdout, server.stderr]) stream.on("data", (text) => (log += text));
  const statusOf = async (path: string): Promise<number> =>
    (await fetch(`http://127.0.0.1:${adminPort}${path}`)).status;
  await until("the server is ready", async () => (await statusOf("/health/ready")) === 200, 50_000, 100);
  return { root, port, stop, statusOf, log: () => log };
}

test.each([
  `dist/bin/zk-server.js ${UNIT}`,
  "dist/bin/zk-server.js start-foreground host/zoo.cfg",
  "dist/bin/menagerie.js server host/zoo.cfg",
  "bin/zkServer.sh --config host start-foreground",
])("%s applies java.env once, and names what it ignores", { timeout: 60_000 }, async (line) => {
  const { root, port, stop, log } = await launch(
    line,
    `echo ran >>"$ZOOKEEPER_PREFIX/runs"
export JAVA_TOOL_OPTIONS=-Dzookeeper.sessionRequireClientSASLAuth=true
KAFKA_OPTS=-Dzookeeper.snapCount=7
ZK_SERVER_HEAP=321
echo 'console.log("started with", process.env.NODE_OPTIONS)' >show.cjs
export NODE_OPTIONS="--require ./show.cjs"`,
  );
  await using zk = await connect(`127.0.0.1:${port}`);
  await expect(zk.create("/anonymous")).rejects.toThrow(/SASL/i);
  expect(await stop()).toEqual([0, null]);
  expect(readFileSync(join(root, "runs"), "utf8")).toBe("ran\n");
  expect(log()).toMatch(/WARN .*KAFKA_OPTS .*-Dzookeeper\.snapCount/);
  expect(log()).toMatch(/started with .*--max-old-space-size=321/);
});

test("a server needs no file of its package once it has started", { timeout: 60_000 }, async () => {
  const { root, statusOf } = await launch("dist/bin/menagerie.js server host/zoo.cfg", "");
  rmSync(join(root, "dist"), { recursive: true });
  expect(await Promise.all(["/", "/v1/znodes/zookeeper", "/metrics"].map(statusOf))).toEqual([200, 200, 200]);
});

// The bundler may put shared code into a program's own file, and loading that code would run the program.
test("no module of the package requires a program", () => {
  const lib = join(ROOT, "dist/lib");
  const modules = readdirSync(lib).filter((name) => name.endsWith(".cjs"));
  expect(
    modules.filter((name) => readFileSync(join(lib, name), "utf8").includes('require("../bin/')),
  ).toEqual([]);
});
