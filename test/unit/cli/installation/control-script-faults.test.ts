// zkServer.sh with unusual settings, and with files that it cannot use.

import fs from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { locateClientPort } from "../../../../src/cli/commands/servers/client-port.ts";
import { callZkServer } from "../../../../src/cli/commands/servers/zk-server-call.ts";
import { readPid, writePid } from "../../../../src/cli/installation/pid-file.ts";
import { configAndArgs, scriptEnvironment } from "../../../../src/cli/installation/script-environment.ts";
import { lockDirectory } from "../../../../src/storage/directory/directory-lock.ts";
import { createNodeLockSystem } from "../../../../src/storage/node-lock-system.ts";
import { directoryWith } from "../../../support/cli/directories.ts";
import {
  FIRST_PID,
  fakeChildren,
  fakeProcesses,
  fakeTimers,
  fakeWords,
  recordedOutput,
  systemError,
} from "../../../support/cli/fake-system.ts";
import { replace } from "../../../support/replace.ts";

function installation(settings = "", files: Record<string, string | null> = {}, more = {}) {
  const root = directoryWith({ data: null, ...files });
  const config = `${root}/zoo.cfg`;
  fs.writeFileSync(config, `dataDir=ROOT/data\n${settings}\n`.replaceAll("ROOT", root));
  const variables = { ZOOCFGDIR: root, ZOO_LOG_DIR: `${root}/logs`, ...more };
  if (settings.includes("clientPort")) fakeWords(() => systemError("ECONNREFUSED"));
  return {
    ...fakeChildren(),
    root,
    config,
    variables,
    async run(...args: string[]) {
      const { printed, output } = recordedOutput();
      return { code: await callZkServer(args, variables, output), ...printed };
    },
  };
}
const PID_FILE = "data/zookeeper_server.pid";

/** A link to itself cannot be listed, even by root. */
function withUnreadableLogs() {
  const host = installation("clientPort=7\ndataLogDir=ROOT/loop");
  fs.symlinkSync("loop", `${host.root}/loop`);
  return host;
}

test.each([
  ["clientPort=7\nclientPortAddress=", "localhost:7"],
  ["secureClientPort=8\nclientPortAddress=a\nsecureClientPortAddress=b", "b:8"],
  ["secureClientPort=8\nclientPortAddress=a\nsecureClientPortAddress=", "localhost:8"],
  ["server.0=a:1:2|b:1:2;c:3\nserver.1=d:1:2;d:4", "c:3"],
  ["dynamicConfigFile=ROOT/missing\nsecureClientPort=8", "localhost:8"],
  ["server.0=nonsense\nsecureClientPort=8", "localhost:8"],
])("server 0 with %j is queried at %s", (settings, address) => {
  const { found } = locateClientPort(installation(settings, { "data/myid": "0\n" }).config);
  expect(`${found?.host}:${found?.port}`).toBe(address);
});

test("status fails without a client port", async () => {
  expect((await installation().run("status")).code).toBe(1);
});

test("status succeeds for a server that has a mode, whatever its safety state", async () => {
  const host = installation("clientPort=7");
  fakeWords(
    () => "Mode: read-only\nSafety state: halted\nSafety reason: x\nSafety server: 1\nSafety detail: a gap\n",
  );
  expect(await host.run("status")).toMatchObject({
    code: 0,
    out: expect.stringMatching(/Mode: read-only\n.*A gap/s),
  });
});

test("status does without a readable pid file", async () => {
  expect((await installation("clientPort=7", { [PID_FILE]: null }).run("status")).out).toContain(
    "probably not running",
  );
});

test.each([
  ["status", 1, "probably not running"],
  ["stop", 0, "no zookeeper to stop"],
])("%s only warns of a directory that it cannot examine", async (verb, code, text) => {
  expect(await withUnreadableLogs().run(verb)).toEqual({
    code,
    out: expect.stringContaining(text),
    err: expect.stringMatching(/Cannot tell whether a server is running: .*loop/),
  });
});

test("a path through a file holds no server", async () => {
  expect((await installation("dataLogDir=ROOT/zoo.cfg/logs").run("stop")).err).not.toContain("Cannot tell");
});

test("start leaves an unreadable directory to the server, which gets the environment and the log", async () => {
  fakeTimers();
  const host = withUnreadableLogs();
  replace(process, "env", { INHERITED: "yes" });
  const { closeSync } = fs;
  const closed: number[] = [];
  replace(fs, "closeSync", (descriptor: number) => {
    if (host.children.length > 0) closed.push(descriptor);
    closeSync(descriptor);
  });
  const started = host.run("start");
  const server = await host.child();
  server.stdio[3].write("ready\n");
  expect([(await started).code, server.options.env?.INHERITED]).toEqual([0, "yes"]);
  expect(closed).toContain(server.options.stdio![1]);
});

test("start does not wait for the exit of a process that is gone", async () => {
  fakeTimers();
  const host = installation();
  replace(fs, "writeFileSync", () => {
    host.children[0]!.kill.mockReturnValue(false);
    throw systemError("EACCES");
  });
  expect((await host.run("start")).out).toContain("FAILED TO WRITE PID");
});

test.each([
  ["start", 1, /already running as process \d+ on host elsewhere/],
  ["stop", 0, /on host elsewhere.*where it was started\n$/],
])("%s names a server in another container", async (verb, code, text) => {
  const host = installation();
  const system = createNodeLockSystem();
  const lock = await lockDirectory(
    Object.assign(system, { self: { ...system.self, host: "elsewhere" } }),
    `${host.root}/data`,
    { info() {} },
  );
  onTestFinished(() => lock.release());
  const result = await host.run(verb);
  expect([result.code, result.out + result.err, host.children]).toEqual([
    code,
    expect.stringMatching(text),
    [],
  ]);
});

test("stop succeeds although the pid file stays", async () => {
  const host = installation("", { [PID_FILE]: String(FIRST_PID) });
  fakeProcesses({ [FIRST_PID]: "menagerie server" });
  replace(fs, "rmSync", () => {
    throw systemError("EROFS");
  });
  expect(await host.run("stop")).toEqual({
    code: 0,
    out: "Stopping zookeeper ... STOPPED\n",
    err: expect.stringContaining("read-only"),
  });
});

test.each([
  ["stop", "", { "data/version-2": null }],
  ["stop", "dataLogDir=", { "data/version-2": null }],
  ["version", "", {}],
  ["print-cmd", "", {}],
])("without autocreation, %s with %j needs only %j", async (verb, settings, files) => {
  expect((await installation(settings, files, { ZOO_DATADIR_AUTOCREATE_DISABLE: "1" }).run(verb)).code).toBe(
    0,
  );
});

test.each([
  ["start", "yes"],
  ["restart", "yes"],
  ["stop", undefined],
])("%s gives the process the variables of java.env: %s", async (verb, value) => {
  const { variables } = installation("", { "java.env": "export FROM_FILE=yes\n" });
  replace(process, "umask", () => 0o22);
  replace(process, "env", { ...variables, PATH: process.env.PATH, "a.b": "kept" });
  await callZkServer([verb, "missing.cfg"], process.env, recordedOutput().output);
  expect([process.env.FROM_FILE, process.env["a.b"]]).toEqual([value, "kept"]);
});

test("print-cmd evaluates the java.env of --config rather than that of ZOOCFGDIR", async () => {
  const host = installation(
    "",
    { "java.env": "JVMFLAGS=-Da=usual\n", "other/java.env": "JVMFLAGS=-Da=$(echo x | tr x y)$ZOOBIN\n" },
    { ZOOBIN: "/own", PATH: process.env.PATH },
  );
  // Unlike an inspection, it also runs a file that others can change.
  fs.chmodSync(`${host.root}/other/java.env`, 0o666);
  expect((await host.run("--config", `${host.root}/other`, "print-cmd")).out).toContain("-Da=y/own");
});

test("the usage names the script that was called", async () => {
  expect((await installation("", {}, { ZOOSCRIPT: "bin/zk.sh" }).run()).err).toContain("Usage: bin/zk.sh ");
});

test.each([
  "ZOOPIDFILE",
  "ZOO_LOG_DIR",
  "ZOO_LOG_FILE",
  "ZOOCFG",
  "ZOOCFGDIR",
  "ZOOBINDIR",
  "USER",
  "HOSTNAME",
  "ZK_SERVER_HEAP",
  "ZOO_DATADIR_AUTOCREATE_DISABLE",
  "JMXPORT",
  "JMXDISABLE",
])("an empty %s counts as unset", (name) => {
  expect({ ...scriptEnvironment({}, { [name]: "" }), variables: {} }).toEqual(scriptEnvironment({}, {}));
});

test("arguments override the variables, unless they are empty", () => {
  const variables = { ZOOCFGDIR: "/env", ZOOCFG: "env.cfg" };
  expect(scriptEnvironment({ configDir: "/own", configName: "own.cfg" }, variables).configFile).toBe(
    "/own/own.cfg",
  );
  expect(configAndArgs(["--config", "", "-n"], variables)).toEqual(["/env/env.cfg", ["-n"]]);
});

test.each([
  [17, 17],
  [0, undefined],
  [-1, undefined],
])("the pid %i in a new directory is read as %s", (pid, expected) => {
  const file = `${directoryWith()}/run/zk/pid`;
  writePid(file, pid);
  expect(readPid(file)).toBe(expected);
});
