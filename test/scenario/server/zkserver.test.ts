import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, watch, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { isAlive } from "../../../src/cli/installation/pid-file.ts";
import { sendFourLetterWord } from "../../../src/transport/dialling/four-letter-client.ts";
import { ChangeNotifier } from "../../support/data/changes.ts";
import { GrowingText } from "../../support/growing-text.ts";
import { Checkout, type CommandResult, freePort } from "../../support/repository/checkout.ts";

let checkout: Checkout;
let port: number;
const processes: ChildProcess[] = [];

beforeAll(async () => {
  checkout = await Checkout.create();
});
afterAll(() => checkout.remove());

beforeEach(async () => {
  port = await freePort();
  configure();
});

/** Every server that a test starts has its pid in one of these files. */
afterEach(() => {
  for (const child of processes.splice(0)) child.kill("SIGKILL");
  for (const file of ["data/zookeeper_server.pid", "run/server.pid"]) {
    if (existsSync(checkout.path(file))) kill(Number(checkout.read(file)));
  }
  for (const name of ["data", "run", "logs", "conf/java.env", "conf/zookeeper-env.sh", "log2"])
    checkout.remove(name);
});

function kill(pid: number): void {
  if (isAlive(pid)) process.kill(pid, "SIGKILL");
}

/** As in a tutorial: copy the sample and change dataDir (and here the port too). */
function configure(more = ""): void {
  const sample = checkout.read("conf/zoo_sample.cfg");
  const text = sample
    .replace(/^dataDir=.*$/m, `dataDir=${checkout.path("data")}`)
    .replace(/^clientPort=.*$/m, `clientPort=${port}`);
  checkout.write("conf/zoo.cfg", text + more);
}

const zkServer = (...args: string[]): Promise<CommandResult> => checkout.run("bin/zkServer.sh", args);
const zkServerWith = (variables: Record<string, string>, ...args: string[]): Promise<CommandResult> =>
  checkout.run("bin/zkServer.sh", args, variables);
const pid = (): number => Number(checkout.read("data/zookeeper_server.pid"));
const header = (configFile = "conf/zoo.cfg"): string =>
  `ZooKeeper JMX enabled by default\nUsing config: ${checkout.root}/bin/../${configFile}\n`;

describe("the tutorial", () => {
  test("start, status, stop", async () => {
    expect(await zkServer("start")).toEqual({
      code: 0,
      stdout: "Starting zookeeper ... STARTED\n",
      stderr: header(),
    });
    expect(checkout.read("data/zookeeper_server.pid")).toMatch(/^\d+$/);
    expect(await zkServer("status")).toEqual({
      code: 0,
      stdout: `Client port found: ${port}. Client address: localhost. Client SSL: false.\nMode: standalone\n`,
      stderr: header(),
    });
    const server = pid();
    expect(await zkServer("stop")).toEqual({
      code: 0,
      stdout: "Stopping zookeeper ... STOPPED\n",
      stderr: header(),
    });
    expect(isAlive(server)).toBe(false);
    expect(existsSync(checkout.path("data/zookeeper_server.pid"))).toBe(false);
    expect(readdirSync(checkout.path("data"))).toContain("version-2");
    expect(readdirSync(checkout.path("logs"))).toEqual(["zookeeper-zk-server-host.out"]);
  });

  test("from another directory and through a symbolic link", async () => {
    symlinkSync(checkout.path("bin/zkServer.sh"), checkout.path("zk"));
    const started = await checkout.run(checkout.path("zk"), ["start"], {}, "/");
    expect(started).toEqual({ code: 0, stdout: "Starting zookeeper ... STARTED\n", stderr: header() });
    expect((await checkout.run(checkout.path("zk"), ["stop"], {}, "/tmp")).code).toBe(0);
    checkout.remove("zk");
  });

  test("restart starts a new process on the same data", async () => {
    await zkServer("start");
    const first = pid();
    const restarted = await zkServer("restart");
    expect(restarted.stdout).toBe("Stopping zookeeper ... STOPPED\nStarting zookeeper ... STARTED\n");
    expect(restarted.code).toBe(0);
    expect(pid()).not.toBe(first);
    expect(isAlive(first)).toBe(false);
    // The previous run's output is kept next to the new one.
    expect(readdirSync(checkout.path("logs")).sort()).toEqual([
      "zookeeper-zk-server-host.out",
      "zookeeper-zk-server-host.out.1",
    ]);
  });
});

describe("start", () => {
  test("fails if a server is already running", async () => {
    await zkServer("start");
    const again = await zkServer("start");
    expect([again.code, again.stdout]).toEqual([
      1,
      `Starting zookeeper ... already running as process ${pid()}.\n`,
    ]);
    expect(await sendFourLetterWord("127.0.0.1", port, "srvr", 5000)).toContain("Mode: standalone");
  });

  test("ignores a pid file whose process has exited", async () => {
    checkout.write("data/zookeeper_server.pid", "4194303");
    expect((await zkServer("start")).stdout).toBe("Starting zookeeper ... STARTED\n");
    expect(pid()).not.toBe(4_194_303);
  });

  test("ignores a pid that another program has reused, and stop does not kill it", async () => {
    const bystander = spawn("sleep", ["60"]);
    processes.push(bystander);
    checkout.write("data/zookeeper_server.pid", String(bystander.pid));
    const stopped = await zkServer("stop");
    expect([stopped.code, stopped.stdout]).toEqual([0, "Stopping zookeeper ... STOPPED\n"]);
    expect(stopped.stderr).toContain(`process ${bystander.pid} is not a server`);
    expect(isAlive(bystander.pid ?? 0)).toBe(true);
    checkout.write("data/zookeeper_server.pid", String(bystander.pid));
    expect((await zkServer("start")).code).toBe(0);
    expect(isAlive(bystander.pid ?? 0)).toBe(true);
  });

  test("reports why the server did not start", async () => {
    configure("tickTime=2s\n");
    const { code, stdout, stderr } = await zkServer("start");
    expect([code, stdout]).toEqual([1, "Starting zookeeper ... FAILED TO START\n"]);
    expect(stderr).toContain("Invalid config, exiting abnormally");
    expect(stderr).toMatch(
      /zoo\.cfg line \d+: tickTime=2s: For input string: "2s" \(allowed: 1 or more ms\)/,
    );
    expect(existsSync(checkout.path("data/zookeeper_server.pid"))).toBe(false);
  });

  test("names the signal that has ended a starting server", async () => {
    const kill = checkout.write(
      "kill.cjs",
      'if (process.argv.join().includes("QuorumPeerMain")) process.kill(process.pid, "SIGKILL");',
    );
    const { code, stderr } = await zkServerWith({ NODE_OPTIONS: `--require ${kill}` }, "start");
    expect([code, stderr]).toEqual([1, expect.stringContaining("the server was ended by SIGKILL")]);
  });

  test("reports a port in use", async () => {
    const portHolder = createServer();
    await new Promise<void>((resolve) => portHolder.listen(port, resolve));
    const { code, stdout, stderr } = await zkServer("start");
    await new Promise((resolve) => portHolder.close(resolve));
    expect([code, stdout]).toEqual([1, "Starting zookeeper ... FAILED TO START\n"]);
    expect(stderr).toContain(`cannot listen on *:${port}: the port is in use`);
  });

  test("needs a directory for its output", async () => {
    checkout.write("log2", "a file");
    const { code, stdout, stderr } = await zkServerWith({ ZOO_LOG_DIR: checkout.path("log2") }, "start");
    expect([code, stdout]).toEqual([1, "Starting zookeeper ... FAILED TO START\n"]);
    expect(stderr).toContain("Set ZOO_LOG_DIR to a directory that can be written.");
  });

  test("leaves no server behind when the pid cannot be written", async () => {
    checkout.write("run", "a file");
    const { code, stdout } = await zkServerWith({ ZOOPIDFILE: checkout.path("run/server.pid") }, "start");
    expect([code, stdout]).toEqual([1, "Starting zookeeper ... FAILED TO WRITE PID\n"]);
    await expect(sendFourLetterWord("127.0.0.1", port, "srvr", 5000)).rejects.toThrow("ECONNREFUSED");
  });

  test.each(["start", "start-foreground"])(
    "%s names the line of a dataDir that cannot be created",
    async (verb) => {
      checkout.write("blocked", "a file");
      const lines = checkout.read("conf/zoo.cfg").split("\n");
      const at = lines.findIndex((line) => line.startsWith("dataDir="));
      lines[at] = `dataDir=${checkout.path("blocked/data")}`;
      checkout.write("conf/zoo.cfg", lines.join("\n"));
      const { code, stdout, stderr } = await zkServer(verb);
      expect(code).not.toBe(0);
      expect(stdout + stderr).toContain(
        `zoo.cfg line ${at + 1}: ${lines[at]}: the directory cannot be created. Create it`,
      );
    },
  );

  test("needs a configuration, and writes nothing without one", async () => {
    checkout.remove("conf/zoo.cfg");
    const { code, stdout, stderr } = await zkServer("start");
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toContain("zoo.cfg: no such file. Copy conf/zoo_sample.cfg there and set dataDir.");
    expect(existsSync("/zookeeper_server.pid")).toBe(false);
  });

  test("needs a data directory in the configuration", async () => {
    checkout.write("conf/zoo.cfg", "clientPort=2181\n");
    const { code, stderr } = await zkServer("start");
    expect(code).toBe(1);
    expect(stderr).toContain("dataDir is not set");
  });

  test("fails without data if creating it is forbidden", async () => {
    const { code, stdout } = await zkServerWith({ ZOO_DATADIR_AUTOCREATE_DISABLE: "1" }, "start");
    const reported = `ZooKeeper data directory is missing at ${checkout.path("data")} fix the path or run initialize\n`;
    expect([code, stdout]).toEqual([1, reported]);
    mkdirSync(checkout.path("data/version-2"), { recursive: true });
    expect((await zkServerWith({ ZOO_DATADIR_AUTOCREATE_DISABLE: "1" }, "start")).code).toBe(0);
  });

  test("rejects a second server on the same data with exit code 3", async () => {
    await zkServer("start");
    const other = checkout.read("conf/zoo.cfg").replace(/^clientPort=.*$/m, `clientPort=${await freePort()}`);
    checkout.write("conf/other.cfg", other);
    const { code, stderr } = await zkServer("start-foreground", "other.cfg");
    expect(code).toBe(3);
    expect(stderr).toContain("Unable to access datadir, exiting abnormally");
  });
});

describe("stop and status without a server", () => {
  test("stop", async () => {
    const file = checkout.path("data/zookeeper_server.pid");
    const { code, stdout } = await zkServer("stop");
    expect([code, stdout]).toEqual([
      0,
      `Stopping zookeeper ... no zookeeper to stop (could not find file ${file})\n`,
    ]);
  });

  test("status", async () => {
    const { code, stdout } = await zkServer("status");
    expect(code).toBe(1);
    expect(stdout).toBe(
      `Client port found: ${port}. Client address: localhost. Client SSL: false.\nError contacting service. It is probably not running.\n`,
    );
  });

  test("status while another program has the port", async () => {
    const other = createServer((socket) => socket.end("220 mail.example.org\r\n"));
    await new Promise<void>((resolve) => other.listen(port, "localhost", resolve));
    const { code, stdout } = await zkServer("status");
    other.close();
    expect(code).toBe(1);
    expect(stdout).toContain(
      `\nlocalhost:${port} is in use, but not by a ZooKeeper server: stop it, or choose another clientPort.\n`,
    );
  });

  test("status of a server that has not opened its port yet", async () => {
    const child = spawn("sleep", ["60"], { argv0: "zk-server.js start-foreground" });
    processes.push(child);
    checkout.write("data/zookeeper_server.pid", String(child.pid));
    const { code, stdout } = await zkServer("status");
    expect(code).toBe(1);
    expect(stdout).toContain(`\nProcess ${child.pid} is running, but localhost:${port} is not open. `);
  });

  test("status without any port", async () => {
    checkout.write("conf/zoo.cfg", `dataDir=${checkout.path("data")}\n`);
    const { code, stdout } = await zkServer("status");
    expect([code, stdout.split("\n")]).toEqual([
      1,
      [
        "myid could not be determined, will not able to locate clientPort in the server configs.",
        "Client port not found. Looking for secureClientPort in the static config.",
        "Unable to find either secure or unsecure client port in any configs. Terminating.",
        "",
      ],
    ]);
  });
});

describe("environment", () => {
  test("the configuration can be written in any way that Java reads", async () => {
    checkout.write("conf/zoo.cfg", `dataDir : ${checkout.path("data")}\n  clientPort   ${port}\n`);
    expect((await zkServer("start")).code).toBe(0);
    expect((await zkServer("status")).stdout).toContain("Mode: standalone");
    expect((await zkServer("stop")).code).toBe(0);
  });

  test("--config, ZOOCFGDIR, ZOOCFG and a second argument select the configuration", async () => {
    const used = async (variables: Record<string, string>, ...args: string[]): Promise<string | undefined> =>
      (await zkServerWith(variables, ...args)).stderr.split("\n")[1];
    expect(await used({}, "--config", "/etc/zk", "version")).toBe("Using config: /etc/zk/zoo.cfg");
    expect(await used({ ZOOCFGDIR: "/etc/zk" }, "version")).toBe("Using config: /etc/zk/zoo.cfg");
    expect(await used({ ZOOCFG: "x.cfg", ZOOCFGDIR: "/etc/zk" }, "version")).toBe(
      "Using config: /etc/zk/x.cfg",
    );
    expect(await used({ ZOOCFG: "/a/x.cfg" }, "version")).toBe("Using config: /a/x.cfg");
    expect(await used({ ZOOCFGDIR: "/etc/zk" }, "version", "y.cfg")).toBe("Using config: /etc/zk/y.cfg");
    expect(await used({ ZOOCFGDIR: "/etc/zk" }, "version", "./y.cfg")).toBe("Using config: ./y.cfg");
    expect(await used({ ZOOCFGDIR: "/etc/zk" }, "--config", "/etc/b c", "version")).toBe(
      "Using config: /etc/b c/zoo.cfg",
    );
  });

  test("variables in the configuration directory's shell files apply, exported or not", async () => {
    checkout.write("conf/zookeeper-env.sh", `ZOO_LOG_DIR=${checkout.path("log2")}\n`);
    checkout.write("conf/java.env", 'SERVER_JVMFLAGS="-Dzookeeper.4lw.commands.whitelist=ruok -Xmx512m"\n');
    expect((await zkServer("start")).code).toBe(0);
    expect(await sendFourLetterWord("127.0.0.1", port, "ruok", 5000)).toBe("imok");
    const reported = "these JVM flags do not apply to this server and are ignored: -Xmx512m";
    await untilLogged("log2", reported);
  });

  test("the file wins over JVMFLAGS, JVMFLAGS win over SERVER_JVMFLAGS", async () => {
    configure("admin.enableServer=true\nadmin.serverAddress=127.0.0.1\nsnapCount=7777\n");
    const adminPort = await freePort();
    const flags = {
      SERVER_JVMFLAGS: `-Dzookeeper.snapCount=5 -Dzookeeper.preAllocSize=64 -Dzookeeper.admin.serverPort=${adminPort}`,
      JVMFLAGS: "-Dzookeeper.preAllocSize=128",
    };
    expect((await zkServerWith(flags, "start")).code).toBe(0);
    const answer = await fetch(`http://127.0.0.1:${adminPort}/commands/system_properties`);
    const properties = (await answer.json()) as Record<string, string>;
    expect(properties["zookeeper.snapCount"]).toBe("7777");
    expect(properties["zookeeper.preAllocSize"]).toBe("128");
    expect(properties["zookeeper.log.dir"]).toBe(`${checkout.root}/bin/../logs`);
  });

  test("ZOOPIDFILE sets the location of the pid file", async () => {
    const variables = { ZOOPIDFILE: checkout.path("run/server.pid") };
    expect((await zkServerWith(variables, "start")).code).toBe(0);
    expect(isAlive(Number(checkout.read("run/server.pid")))).toBe(true);
    expect((await zkServerWith(variables, "stop")).stdout).toBe("Stopping zookeeper ... STOPPED\n");
    expect(existsSync(checkout.path("run/server.pid"))).toBe(false);
  });

  test("prints the same JMX messages as Apache's script", async () => {
    const first = async (variables: Record<string, string>): Promise<string> =>
      (await zkServerWith(variables, "version")).stderr;
    expect(await first({ JMXDISABLE: "true" })).toMatch(/^JMX disabled by user request\nUsing config/);
    expect(await first({ JMXPORT: "9" })).toContain("ZooKeeper remote JMX Port set to 9\n");
  });
});

/** Resolves when a server has written `text` to a log file. The file's directory must exist. */
async function untilLogged(directory: string, text: string): Promise<void> {
  const file = `${directory}/zookeeper-zk-server-host.out`;
  const changes = new ChangeNotifier();
  const watcher = watch(checkout.path(directory), changes.note);
  try {
    await changes.until(
      () => existsSync(checkout.path(file)) && checkout.read(file).includes(text),
      25_000,
      () => `never logged ${JSON.stringify(text)}:\n${checkout.read(file)}`,
    );
  } finally {
    watcher.close();
  }
}

/** What a server in the foreground prints. */
function printed(server: ChildProcess): GrowingText {
  const text = new GrowingText();
  for (const stream of [server.stdout, server.stderr]) stream!.setEncoding("utf8").on("data", text.add);
  return text;
}

describe("other verbs", () => {
  test("version needs no configuration", async () => {
    checkout.remove("conf/zoo.cfg");
    const { code, stdout } = await zkServer("version");
    expect(code).toBe(0);
    expect(stdout).toMatch(
      /^Apache ZooKeeper, version \d+\.\d+\.\d+-menagerie-\S+ \d{4}-\d\d-\d\d \d\d:\d\d UTC\n$/,
    );
  });

  test("print-cmd prints a command that runs the server", async () => {
    const { code, stdout } = await zkServerWith({ SERVER_JVMFLAGS: "-Da=$x" }, "print-cmd");
    expect(code).toBe(0);
    expect(stdout).toContain('"-Da=\\$x" "org.apache.zookeeper.server.quorum.QuorumPeerMain"');
    mkdirSync(checkout.path("logs"));
    const server = spawn("bash", ["-c", `exec ${stdout}`], { env: { PATH: process.env.PATH } });
    processes.push(server);
    await untilLogged("logs", "serving clients");
    const answer = await sendFourLetterWord("127.0.0.1", port, "srvr", 5000);
    expect(answer).toContain("Mode: standalone");
  });

  test("any other command prints the usage, and exits with 0", async () => {
    for (const args of [[], ["upgrade"], ["constructor"]]) {
      const { code, stdout, stderr } = await zkServer(...args);
      expect([code, stdout]).toEqual([0, ""]);
      expect(stderr).toContain(
        "Usage: bin/zkServer.sh [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd}\n",
      );
    }
  });
});

describe("start-foreground", () => {
  function launch(...command: string[]) {
    const env = { PATH: process.env.PATH ?? "", JVMFLAGS: "-Dzookeeper.ssl.keyStore.password=s3cr3t" };
    const server = spawn("env", [...command, checkout.path("bin/zkServer.sh"), "start-foreground"], { env });
    processes.push(server);
    return {
      server,
      output: printed(server),
      exited: new Promise((resolve) => server.once("exit", resolve)),
    };
  }

  test("looks like Apache to watchdogs, and survives SIGQUIT and, under nohup, SIGHUP", async () => {
    const { server, output } = launch("nohup");
    await output.sees(`binding to port 0.0.0.0/0.0.0.0:${port}`);
    expect(readFileSync(`/proc/${server.pid}/cmdline`, "utf8")).toMatch(/QuorumPeerMain.*conf\/zoo\.cfg/);
    await output.sees("open ports");
    server.kill("SIGHUP");
    await output.sees("the signal is ignored");
    server.kill("SIGQUIT");
    await output.sees("diagnostic report state=standalone");
    expect(await sendFourLetterWord("127.0.0.1", port, "srvr", 20_000)).toContain("Mode: standalone");
  });

  test("stops at SIGHUP without nohup", async () => {
    const { server, output, exited } = launch();
    await output.sees("open ports");
    server.kill("SIGHUP");
    expect(await exited).toBe(0);
  });

  test("serves and logs if standard output has no status, as under Wine", async () => {
    checkout.write(
      "run/no-status.cjs",
      `const fs = require("node:fs");
      const { fstatSync } = fs;
      fs.fstatSync = (descriptor, options) => fstatSync(descriptor === 1 ? 2 ** 30 : descriptor, options);`,
    );
    const { output } = launch(`NODE_OPTIONS=--require=${checkout.path("run/no-status.cjs")}`);
    await output.sees("serving clients");
    expect(await sendFourLetterWord("127.0.0.1", port, "srvr", 20_000)).toContain("Mode: standalone");
  });

  test.each(["", "1"])("serves until it is stopped (ZOO_NOEXEC=%j)", async (noExec) => {
    const env = { PATH: process.env.PATH ?? "", ZOO_NOEXEC: noExec };
    const server = spawn(checkout.path("bin/zkServer.sh"), ["start-foreground"], { env });
    processes.push(server);
    const output = printed(server);
    const exited = new Promise<number | null>((resolve) => server.once("exit", resolve));
    await output.sees("serving clients");
    expect(existsSync(checkout.path("data/zookeeper_server.pid"))).toBe(false);
    if (noExec === "") {
      server.kill("SIGTERM");
    } else {
      const children = readFileSync(`/proc/${server.pid}/task/${server.pid}/children`, "utf8");
      process.kill(Number(children), "SIGTERM");
    }
    expect(await exited).toBe(0);
  });

  test.each([
    ["missing", undefined, "file is missing"],
    ["wrong", "clientPort=1\n", "dataDir is not set"],
    ["of an ensemble with TLS and no key", "ENSEMBLE", "TLS between servers needs a key"],
    [
      "with a TLS port and no key",
      "TLS",
      "secureClientPort=2281: a TLS port needs a key. Add a line ssl.keyStore.location",
    ],
  ])("a configuration that is %s exits with code 2", async (_what, text, reported) => {
    const base = `dataDir=${checkout.path("data")}\nclientPort=${port}\n`;
    const members = [1, 2, 3].map((id) => `server.${id}=h${id}:2888:3888\n`).join("");
    checkout.write("data/myid", "1\n");
    if (text === undefined) checkout.remove("conf/zoo.cfg");
    else if (text === "ENSEMBLE")
      checkout.write("conf/zoo.cfg", `${base}initLimit=5\nsyncLimit=2\nsslQuorum=true\n${members}`);
    else if (text === "TLS") checkout.write("conf/zoo.cfg", `${base}secureClientPort=2281\n`);
    else checkout.write("conf/zoo.cfg", text);
    const { code, stderr } = await zkServer("start-foreground");
    expect(code).toBe(2);
    expect(stderr).toContain("\nInvalid config, exiting abnormally\n");
    expect(stderr).toContain(reported);
    expect(existsSync(checkout.path("data/version-2"))).toBe(false);
  });

  test("a missing data directory that must not be created exits with code 3", async () => {
    configure("datadir.autocreate=false\n");
    const { code, stderr } = await zkServer("start-foreground");
    expect(code).toBe(3);
    expect(stderr).toContain("Unable to access datadir, exiting abnormally");
  });
});

describe("an incomplete installation", () => {
  test("without a build", async () => {
    checkout.rename("dist", "elsewhere");
    const { code, stderr } = await zkServer("start");
    checkout.rename("elsewhere", "dist");
    expect(code).toBe(1);
    expect(stderr).toBe(
      `Error: there is no build in ${checkout.root}/dist. Run 'npm install' and 'npm run build' there first.\n`,
    );
  });

  test("without Node", async () => {
    const { code, stderr } = await zkServerWith({ NODE: "/no/such/node" }, "start");
    expect(code).toBe(1);
    expect(stderr).toMatch(/^Error: node could not be found in PATH\..*\n.*NODE=\S+ in \S+java\.env/);
  });
});

test("a pid file that contains garbage names no process", async () => {
  mkdirSync(checkout.path("data"));
  writeFileSync(checkout.path("data/zookeeper_server.pid"), "rubbish\n");
  expect((await zkServer("start")).code).toBe(0);
});
