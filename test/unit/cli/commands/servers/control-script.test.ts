// The subcommands of zkServer.sh, on simulated processes.

import fs from "node:fs";
import { join } from "node:path";
import timers from "node:timers/promises";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { locateClientPort } from "../../../../../src/cli/commands/servers/client-port.ts";
import { SERVER_MAIN } from "../../../../../src/cli/commands/servers/server-command.ts";
import { callZkServer } from "../../../../../src/cli/commands/servers/zk-server-call.ts";
import { isZooKeeper } from "../../../../../src/cli/installation/pid-file.ts";
import { runningServerOf } from "../../../../../src/cli/installation/running-server.ts";
import { createNodeDisk } from "../../../../../src/storage/node-disk.ts";
import { createNodeLockSystem } from "../../../../../src/storage/node-lock-system.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";
import {
  FIRST_PID,
  fakeChildren,
  fakeProcesses,
  fakeTimers,
  fakeWords,
  recordedOutput,
  systemError,
} from "../../../../support/cli/fake-system.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";
import { hasSettled } from "../../../../support/held-calls.ts";
import { replace } from "../../../../support/replace.ts";

const OLD_PID = FIRST_PID + 100;

function installation(files: Record<string, string | null> = {}, more: Record<string, string> = {}) {
  const root = directoryWith({ data: null, txns: null, ...files });
  const config = `${root}/zoo.cfg`;
  fs.writeFileSync(
    config,
    `dataDir=${root}/data\ndataLogDir=${root}/txns\nclientPort=7\nclientPortAddress=zk.invalid\n`,
  );
  const variables = { ZOOCFGDIR: root, ZOO_LOG_DIR: `${root}/logs`, USER: "ann", HOSTNAME: "zk", ...more };
  const pidFile = `${root}/data/zookeeper_server.pid`;
  return {
    ...fakeChildren(),
    root,
    config,
    variables,
    pidFile,
    outFile: `${root}/logs/zookeeper-ann-server-zk.out`,
    pid: () => (fs.existsSync(pidFile) ? fs.readFileSync(pidFile, "utf8") : undefined),
    async run(...args: string[]) {
      const { printed, output } = recordedOutput();
      return { code: await callZkServer(args, variables, output), ...printed };
    },
    async lock(folder: string) {
      const lock = await createNodeDisk().lock(join(root, folder));
      onTestFinished(() => lock.release());
    },
  };
}

function withPidOf(commandLine: string) {
  return {
    ...installation({ "data/zookeeper_server.pid": `${OLD_PID}` }),
    signals: fakeProcesses({ [OLD_PID]: commandLine }),
  };
}

function failWrites(file: string, ...codes: string[]): void {
  const { writeFileSync } = fs;
  replace(fs, "writeFileSync", (path: string, data: string, options: never) => {
    if (path === file && codes.length > 0) throw systemError(codes.shift()!);
    writeFileSync(path, data, options);
  });
}

describe("start", () => {
  beforeEach(fakeTimers);

  test("launches a detached server, records it at once, and returns when it is ready", async () => {
    const host = installation({}, { ZK_SERVER_HEAP: "64", JVMFLAGS: "-Da=b" });
    const started = host.run("start");
    const server = await host.child();
    expect(server.command).toEqual([
      process.execPath,
      "--max-old-space-size=64",
      expect.stringMatching(/bin\/zk-server\.js$/),
      `-Dzookeeper.log.dir=${host.root}/logs`,
      "-Dzookeeper.log.file=zookeeper-ann-server-zk.log",
      "-Da=b",
      SERVER_MAIN,
      host.config,
    ]);
    expect(server.options).toMatchObject({
      detached: true,
      stdio: ["ignore", expect.any(Number), expect.any(Number), "pipe"],
      env: { MENAGERIE_OUT_FILE: host.outFile, MENAGERIE_SIGHUP: "ignore", MENAGERIE_READY_FD: "3" },
    });
    expect([host.pid(), await hasSettled(started)]).toEqual([`${server.pid}`, false]);
    server.stdio[3].write("ready\n");
    expect(await started).toMatchObject({ code: 0, out: "Starting zookeeper ... STARTED\n" });
    vi.advanceTimersByTime(10_000);
    expect([server.stdio[3].destroyed, server.unref.mock.calls.length]).toEqual([true, 1]);
  });

  test("leaves a server running that still reads its data after ten seconds", async () => {
    const host = installation();
    const started = host.run("start");
    const server = await host.child();
    vi.advanceTimersByTime(9999);
    expect(await hasSettled(started)).toBe(false);
    vi.advanceTimersByTime(1);
    expect([(await started).code, server.stdio[3].destroyed, server.unref.mock.calls.length]).toEqual([
      0,
      true,
      1,
    ]);
  });

  test.each([
    [0, ""],
    [2, ""],
    ["SIGKILL", "  the server was ended by SIGKILL\n"],
  ])("shows the last lines of a server that ends with %s", async (how, cause) => {
    const host = installation();
    const started = host.run("start");
    const server = await host.child();
    fs.appendFileSync(host.outFile, "123456789".replace(/./g, "$&\n"));
    server.exit(how);
    const { code, out, err } = await started;
    expect([code, out, host.pid()]).toEqual([1, "Starting zookeeper ... FAILED TO START\n", undefined]);
    expect(err).toContain(`zoo.cfg\n${"23456789".replace(/./g, "  $&\n")}${cause}see ${host.outFile}\n`);
  });

  test.each([
    ["wins", FIRST_PID],
    ["loses", OLD_PID],
  ])("that %s against a simultaneous start leaves the pid of the winner", async (outcome, winner) => {
    const host = installation();
    const started = host.run("start");
    const server = await host.child();
    fs.writeFileSync(host.pidFile, `${OLD_PID}`);
    if (outcome === "wins") server.stdio[3].write("ready\n");
    else server.exit(1);
    await started;
    expect(host.pid()).toBe(`${winner}`);
  });

  test("refuses while the recorded server runs", async () => {
    const host = withPidOf(`node zk-server.js ${SERVER_MAIN} zoo.cfg`);
    expect(await host.run("start")).toMatchObject({
      code: 1,
      out: expect.stringContaining(`already running as process ${OLD_PID}.`),
    });
    expect([host.children, host.pid()]).toEqual([[], `${OLD_PID}`]);
  });

  test.each([
    ["start", "vim", []],
    ["restart", "vim", []],
    ["restart", "menagerie server", [`SIGTERM ${OLD_PID}`]],
  ])("%s replaces the pid of %s", async (verb, program, signals) => {
    const host = withPidOf(program);
    void host.child().then((server) => server.stdio[3].write("ready\n"));
    expect([(await host.run(verb)).code, host.pid(), host.signals]).toEqual([0, `${FIRST_PID}`, signals]);
  });

  test.each([true, false])(
    "on a full disk, records the pid only if the server comes up: %s",
    async (isUp) => {
      const host = installation();
      failWrites(host.pidFile, "ENOSPC");
      const started = host.run("start");
      const server = await host.child();
      if (isUp) server.stdio[3].write("ready\n");
      else server.exit(1);
      expect([(await started).code, host.pid()]).toEqual(isUp ? [0, `${server.pid}`] : [1, undefined]);
    },
  );

  test.each([["EACCES"], ["ENOSPC", "ENOSPC"]])(
    "waits for the end of a server that it cannot record: %s",
    async (...codes) => {
      const host = installation();
      failWrites(host.pidFile, ...codes);
      const started = host.run("start");
      const server = await host.child();
      server.stdio[3].emit("data", "ready\n");
      expect([
        await hasSettled(started),
        server.kill.mock.calls.length,
        server.ref.mock.calls.length,
      ]).toEqual([false, 1, 1]);
      server.exit("SIGTERM");
      expect(await started).toMatchObject({ code: 1, out: expect.stringContaining("FAILED TO WRITE PID") });
    },
  );

  test("needs a log directory", async () => {
    expect(await installation({ logs: "a file" }).run("start")).toMatchObject({
      code: 1,
      err: expect.stringContaining("Set ZOO_LOG_DIR"),
    });
  });
});

describe("stop", () => {
  test("removes a pid file that names another program, and spares that", async () => {
    const host = withPidOf("vim");
    expect(await host.run("stop")).toMatchObject({
      code: 0,
      err: expect.stringContaining("is not a server"),
    });
    expect([host.signals, host.pid()]).toEqual([[], undefined]);
  });

  test.each([
    ["stop", "data"],
    ["restart", "txns"],
  ])("%s fails if an unrecorded server uses %s", async (verb, folder) => {
    const host = withPidOf("vim");
    await host.lock(folder);
    expect(await host.run(verb)).toEqual({
      code: 1,
      out: "Stopping zookeeper ... FAILED TO STOP\n",
      err: expect.stringContaining(`or with: kill ${process.pid}\n`),
    });
    expect([host.signals, host.children]).toEqual([[], []]);
  });

  test.each([
    "bash /opt/bin/zkServer.sh start-foreground",
    "bash /opt/bin/zkServer start-foreground",
    "/bin/sh -c java QuorumPeerMain zoo.cfg; echo ended",
  ])("fails for the wrapper %s, and keeps the pid file", async (line) => {
    const host = withPidOf(line);
    expect(await host.run("stop")).toMatchObject({ code: 1, err: expect.stringContaining("is a shell") });
    expect([host.signals, host.pid()]).toEqual([[], `${OLD_PID}`]);
  });

  test("stops a program of any name that holds the data directory", async () => {
    const host = installation({ "data/zookeeper_server.pid": `${process.pid}` });
    await host.lock("data");
    fakeProcesses({ [process.pid]: "node app.js" });
    const signals: unknown[] = [];
    replace(process, "kill", (_: number, signal: string | 0) => {
      if (signals.length > 0) throw systemError("ESRCH");
      if (signal !== 0) signals.push(signal);
    });
    expect([(await host.run("stop")).code, signals]).toEqual([0, ["SIGTERM"]]);
  });

  test("gives up after a minute, and keeps the pid file", async () => {
    const host = withPidOf("menagerie server");
    let waitedMs = 0;
    replace(process, "kill", () => true);
    replace(timers, "setTimeout", async (ms: number) => (waitedMs += ms));
    expect([(await host.run("stop")).code, waitedMs, host.pid()]).toEqual([1, 60_000, `${OLD_PID}`]);
  });
});

const UNAVAILABLE = "This ZooKeeper instance is not currently serving requests\n";
test.each<[string | Error, string, number, RegExp]>([
  ["Zxid: 0x1\nMode: leader\n", "vim", 0, /SSL: false\.\nMode: leader\n$/],
  ["Mode: follower\nSet aside doubtful: 1\n", "vim", 0, /Mode: follower\nIt has set aside txns/],
  [UNAVAILABLE, "vim", 1, /it waits for a quorum/],
  [
    `${UNAVAILABLE}Safety state: halted\nSafety reason: x\nSafety server: 1\nSafety detail: a gap\n`,
    "vim",
    1,
    /^(?!.*waits for a quorum).*A gap/s,
  ],
  ["HTTP/1.1 400", "vim", 1, /zk\.invalid:7 is in use, but not by a ZooKeeper server/],
  ["", "vim", 1, /probably not running/],
  [
    systemError("ECONNREFUSED"),
    "menagerie server",
    1,
    /false\.\nProcess \d+ is running, but zk\.invalid:7 is not open/,
  ],
])("status explains the reply %j with the pid of %s", async (reply, program, code, text) => {
  fakeWords(() => reply);
  expect(await withPidOf(program).run("status")).toMatchObject({ code, out: expect.stringMatching(text) });
});

test.each([
  ["server.1=a:1:2;0.0.0.0:3", "localhost", "3", false],
  ["server.1=a:1:2;b:3;c:4", "b", "3", false],
  ["server.1=a:1:2;;c:4", "c", "4", true],
  ["member.address=a:1:2;d:5\nsecureClientPort=6", "d", "5", false],
])("status finds its port in %j", (text, host, port, isSecure) => {
  const root = directoryWith({ myid: "1\n" });
  fs.writeFileSync(`${root}/zoo.cfg`, `dataDir=${root}\n${text}\n`);
  expect(locateClientPort(`${root}/zoo.cfg`).found).toEqual({ host, port, isSecure });
});

test.each([
  [["txns"], 1, /data directory is missing at .*data fix/],
  [["data"], 1, /txnlog directory is missing at .*txns fix/],
  [["data", "txns"], 0, /no zookeeper to stop/],
])("without autocreation, both directories must be initialized: %j", async (folders, code, text) => {
  const host = installation(Object.fromEntries(folders.map((name) => [`${name}/version-2`, null])), {
    ZOO_DATADIR_AUTOCREATE_DISABLE: "1",
  });
  expect(await host.run("stop")).toMatchObject({ code, out: expect.stringMatching(text) });
});

test.each(
  Object.entries({ start: 1, stop: 1, restart: 1, status: 1, version: 0, "print-cmd": 0, toString: 0 }),
)("without a configuration, %s exits with %i", async (verb, code) => {
  expect((await installation().run(verb, "missing.cfg")).code).toBe(code);
});

test("print-cmd quotes for a shell, and puts -D after the environment's flags", async () => {
  const { variables, outFile } = installation({}, { JVMFLAGS: "-Da=1" });
  const { out, err } = await runMenagerie(["server", "print-cmd", '/a b/$`"\\', "-Da=2", "-Db=3"], {
    variables,
  });
  expect(out).toContain(
    `"-Da=1" "-Da=2" "-Db=3" "${SERVER_MAIN}" "/a b/\\$\\\`\\"\\\\" > "${outFile}" 2>&1 < /dev/null\n`,
  );
  expect(err).not.toContain("JMX");
});

test.each([
  ["java\0ZooKeeperServerMain", "S", true],
  ["", "R", true],
  ["", "Z", false],
  ["node\0app.js", "S", false],
  ["java\0-cp\0/opt/kafka/libs/zookeeper-3.8.4.jar\0kafka.Kafka\0", "S", false],
  ["java\0-Dzookeeper.log.file=zookeeper-ann-cli-zk.log\0org.apache.zookeeper.ZooKeeperMain\0", "S", false],
  ["java\0-Dzookeeper.log.file=zookeeper-ann-server-zk.log\0com.example.Main\0", "S", true],
  ["java\0-Dzookeeper.log.file=zookeeper-ann-cli-app-server-1.log\0ZooKeeperMain\0", "S", false],
  ["java\0-jar\0zookeeper-3.4.14-fatjar.jar\0server\0zoo.cfg\0", "S", true],
  ["tail\0-f\0/var/log/zookeeper/zookeeper.log\0", "S", false],
  ["node\0/usr/bin/menagerie\0proxy\0--server\0zk1\0", "S", false],
  ["node\0/usr/bin/menagerie\0server\0status\0", "S", false],
  ["node\0/opt/dist/bin/zk-server.js\0stop\0", "S", false],
  ["node\0/opt/dist/bin/menagerie.js\0server\0conf/zoo.cfg\0", "S", true],
  ["node\0/usr/bin/zkServer\0--config\0/etc/zk\0start-foreground\0", "S", true],
  ["/bin/sh\0/usr/bin/java\0QuorumPeerMain\0zoo.cfg\0", "S", true],
  ["", "S 2 0 0 0 -1 2129984", false],
])("%j in state %s is a server: %s", (line, state, expected) => {
  fakeProcesses({ [OLD_PID]: line }, state);
  expect([isZooKeeper(OLD_PID), isZooKeeper(FIRST_PID)]).toEqual([expected, false]);
});

test.each([
  [{}, 17],
  [{ scope: "other" }, undefined],
  [{ host: "other" }, undefined],
  [{ pid: undefined }, undefined],
])("the lock's holder %j has the local pid %s", async (fields, pid) => {
  const { config, root } = installation();
  const { pid: holderPid, ...rest } = { ...createNodeLockSystem().self, pid: 17, ...fields };
  const holder = holderPid === undefined ? rest : { ...rest, pid: holderPid };
  expect(await runningServerOf(config, async () => holder)).toMatchObject({
    directory: `${root}/data`,
    pid,
  });
});
