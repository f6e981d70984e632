import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { isAlive } from "../../../src/cli/installation/pid-file.ts";
import type { Client } from "../../../src/client/index.ts";
import { LeaderLatch, Lock } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { lacks } from "../../support/machine.ts";
import { until } from "../../support/until.ts";

let server: TestServer;
let zk: Client;

beforeAll(async () => {
  server = await startTestServer();
  zk = await server.connect();
});
afterAll(() => server[Symbol.asyncDispose]());

function variables() {
  return { MENAGERIE_SERVER: `127.0.0.1:${server.port}`, PATH: process.env.PATH };
}

function run(...args: string[]) {
  return runMenagerie(args, { variables: variables() });
}

/** Starts the built program and waits for its first output. `closed` waits for every process that shares its output. */
async function start(...args: string[]) {
  return startWith({ MENAGERIE_SIGHUP: "stop" }, args);
}

async function startWith(env: NodeJS.ProcessEnv, args: string[]) {
  const child = spawn(process.execPath, ["dist/bin/menagerie.js", ...args], {
    env: { ...variables(), NODE_OPTIONS: process.env.NODE_OPTIONS, ...env },
    // Leaves the controlling terminal of the test run.
    detached: true,
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const closed = once(child, "close").then(([code]) => code);
  const exited = once(child, "exit").then(([code]) => code);
  const first = String(await once(child.stdout, "data"));
  return { child, closed, exited, first };
}

test("lock passes on the exit code and the fencing token, and releases the lock", async () => {
  expect(
    (await run("lock", "/exit", "--", "sh", "-c", 'test "$MENAGERIE_FENCING_TOKEN" -gt 0 && exit 7')).code,
  ).toBe(7);
  expect((await run("lock", "/exit", "--wait", "0", "--", "/no/such/program")).code).toBe(127);
  expect(await new Lock(zk, "/exit").contenders()).toEqual([]);
});

test.each(["0", "50ms"])(
  "lock --wait %s does not run the command while a program holds the lock",
  async (wait) => {
    await using _hold = await new Lock(zk, "/taken").acquire();
    expect((await run("lock", "/taken", "--wait", wait, "--", "true")).code).toBe(75);
  },
);

test("a lost lock stops the command and its children, even if they ignore SIGTERM", async () => {
  const { closed } = await start(
    "lock",
    "/lost",
    "--kill-after",
    "50ms",
    "--",
    "sh",
    "-c",
    "trap '' TERM; sleep 600 & echo held; wait",
  );
  await zk.delete(`/lost/${(await zk.children("/lost")).children[0]}`);
  expect(await closed).toBe(76);
});

const HANGUP_SETTINGS = [{ MENAGERIE_SIGHUP: "stop" }, ...(process.platform === "linux" ? [{}] : [])];

test.each(HANGUP_SETTINGS)("with %j, SIGHUP reaches a command that handles it", async (env) => {
  // The subshell prints, because until it has reset the inherited trap it would survive the signal.
  const { child, closed } = await startWith(env, [
    "lock",
    "/signal",
    "--",
    "sh",
    "-c",
    "trap 'exit 9' HUP; (echo held; exec sleep 600) & wait",
  ]);
  child.kill("SIGHUP");
  expect(await closed).toBe(9);
});

test.each(["lock", "elect"])("%s without a terminal, as under nohup, ignores SIGHUP", async (name) => {
  const { child, closed } = await startWith({}, [
    name,
    "/nohup",
    "--",
    "sh",
    "-c",
    "echo held; exec sleep 600",
  ]);
  child.kill("SIGHUP");
  child.kill("SIGTERM");
  expect(await closed).toBe(128 + 15);
});

test("the command does not outlive a killed menagerie", async () => {
  const script = "trap '' USR2; sleep 600 & trap 'echo forwarded' USR2; echo held; wait; wait";
  const { child, closed } = await start("lock", "/killed", "--", "sh", "-c", script);
  // A forwarded signal shows that menagerie has finished starting the command and its watchdog.
  child.kill("SIGUSR2");
  await once(child.stdout, "data");
  child.kill("SIGKILL");
  expect(await closed).toBeNull();
});

test("elect leads until a signal arrives, and --list names the leader", async () => {
  const { child, closed } = await start("elect", "/leader", "--id", "web1");
  expect(await run("elect", "/leader", "--list")).toMatchObject({ code: 0, out: "web1\n" });
  child.kill("SIGTERM");
  expect(await closed).toBe(0);
  expect(await run("elect", "/leader", "--list")).toMatchObject({ code: 1, out: "" });
});

test("elect lists a LeaderLatch, waits for it and reports the mixture", async () => {
  await using latch = new LeaderLatch(zk, "/latch", { id: "app", onError() {} }).start();
  await latch.lead();
  expect(await run("elect", "/latch", "--list")).toMatchObject({ code: 0, out: "app\n", err: "" });
  expect(await run("elect", "/latch", "--wait", "0", "--", "true")).toMatchObject({
    code: 75,
    err: expect.stringContaining("mixture"),
  });
});

/** Jobs that leave the command's process group. The `true` keeps the shell from replacing itself. */
const ESCAPING = ["timeout 600", "setsid -w"].map(
  (launcher) => `${launcher} sh -c "trap '' TERM; echo held; exec sleep 600"; true`,
);

describe.skipIf(lacks("/proc"))("the processes that a command has started", () => {
  const newPath = (): string => `/${crypto.randomUUID()}`;

  test.each(ESCAPING)("end when the lock is lost: %s", async (script) => {
    const path = newPath();
    const { closed } = await start("lock", path, "--kill-after", "50ms", "--", "sh", "-c", script);
    await zk.deleteAll(path);
    expect(await closed).toBe(76);
  });

  test.each(ESCAPING)("end when menagerie is killed: %s", async (script) => {
    const prefix = "trap 'signalled=1' USR2; echo ready; until [ $signalled ]; do sleep 0.01; done";
    const { child, closed } = await start("lock", newPath(), "--", "sh", "-c", `${prefix}; ${script}`);
    child.kill("SIGUSR2");
    await once(child.stdout, "data");
    child.kill("SIGKILL");
    expect(await closed).toBeNull();
  });

  test("end when watch is stopped", async () => {
    const { child, closed } = await start(
      "watch",
      "/",
      "--",
      "sh",
      "-c",
      "timeout 600 sh -c 'echo on; exec sleep 600'; true",
    );
    child.kill("SIGTERM");
    expect(await closed).toBe(0);
  });

  test.each([
    ["after SIGTERM", `sh -c "trap '' TERM; echo held; read line"; true`, 143],
    ["in the background", "exec 3<&0; (echo held; read line <&3) & exit 7", 7],
    ["with a log of their own", "exec 3<&0; (read line <&3) >/dev/null 2>&1 & echo held; exit 7", 7],
  ])("keep the lock while they work %s", async (when, script, code) => {
    const path = newPath();
    const { child, closed } = await start("lock", path, "--", "sh", "-c", script);
    if (when === "after SIGTERM") child.kill("SIGTERM");
    expect(String(await once(child.stderr, "data"))).toContain("Waiting for what it has started");
    expect((await run("lock", path, "--wait", "0", "--", "true")).code).toBe(75);
    child.stdin.end();
    expect(await closed).toBe(code);
  });

  test("may be, with --wait-for output, a service that discards its output, as menagerie does", async () => {
    const job = "sh -c 'sleep 600 >/dev/null 2>&1 & echo $! >&2'";
    const line = `"$NODE" dist/bin/menagerie.js lock ${newPath()} --wait-for output -- ${job} >/dev/null`;
    const env = { ...variables(), NODE: process.execPath };
    const { stderr } = await promisify(execFile)("sh", ["-c", line], { env });
    const pid = Number.parseInt(stderr, 10);
    onTestFinished(() => void process.kill(pid));
    expect(isAlive(pid)).toBe(true);
  });

  test("keep the lock even if they have detached themselves", async () => {
    const path = newPath();
    const script = `exec 3<&0; setsid sh -c 'echo held; exec >&- 2>&-; read line <&3' & exit 7`;
    const { child, closed } = await start("lock", path, "--", "sh", "-c", script);
    expect(String(await once(child.stderr, "data"))).toMatch(
      /Waiting for what it has started.* --wait-for command/,
    );
    expect((await run("lock", path, "--wait", "0", "--", "true")).code).toBe(75);
    child.stdin.end();
    expect(await closed).toBe(7);
  });

  test("do not keep the lock with --wait-for command, but end at an interruption", async () => {
    const args = ["lock", newPath(), "--wait-for", "command", "--", "sh", "-c"];
    const { exited, first } = await start(...args, "sleep 600 & echo $!");
    onTestFinished(() => void process.kill(Number(first)));
    expect([await exited, isAlive(Number(first))]).toEqual([0, true]);
    const { child, closed } = await start(...args, "(echo held; exec sleep 600) & wait");
    child.kill("SIGTERM");
    expect(await closed).toBe(143);
  });

  test.each(["nohup sleep 600", "setsid sleep 600", "sleep 600 >/dev/null 2>&1", "sleep 600 >/dev/zero"])(
    "may be a service with --wait-for output: %s",
    async (service) => {
      const { exited, first } = await start(
        "lock",
        newPath(),
        "--wait-for",
        "output",
        "--",
        "sh",
        "-c",
        `${service} & echo $!`,
      );
      onTestFinished(() => void process.kill(Number(first)));
      expect(await exited).toBe(0);
      expect(isAlive(Number(first))).toBe(true);
    },
  );
});

test.skipIf(lacks("/proc")).each([
  ["", "", "129"],
  ["nohup", "kill -TERM $PPID;", "143"],
])(
  "on a terminal with redirected output, SIGHUP ends lock unless it runs under nohup (%j)",
  async (launcher, ending, code) => {
    const job = `sh -c 'kill -HUP $PPID; ${ending} exec sleep 600'`;
    const line = `${launcher} "$NODE" dist/bin/menagerie.js lock /terminal -- ${job} >/dev/null 2>&1; echo $?`;
    const env = { ...variables(), NODE: process.execPath };
    const { stdout } = await promisify(execFile)("script", ["-qec", line, "/dev/null"], { env });
    expect(stdout.trim()).toBe(code);
  },
);

describe("a command that runs as another user", () => {
  const asUser = (uid: number): void => {
    const spy = vi.spyOn(process as Required<typeof process>, "getuid").mockReturnValue(uid);
    onTestFinished(() => spy.mockRestore());
  };

  test.each(["lock", "elect", "once"])("is refused by %s, except for root", async (command) => {
    const directory = directoryWith({ become: "#!/bin/sh\nexit 7\n" });
    chmodSync(join(directory, "become"), 0o4755);
    const args = [command, `/other-user/${command}`, "--", "become"];
    const options = { variables: { ...variables(), PATH: `/missing:${directory}` } };
    asUser(statSync(directory).uid + 1);
    expect(await runMenagerie(args, options)).toMatchObject({
      code: 1,
      err: expect.stringContaining("put sudo before menagerie"),
    });
    expect(await zk.exists(`/other-user/${command}`)).toBeNull();
    asUser(0);
    expect(await runMenagerie(args, options)).toMatchObject({ code: 7 });
  });

  test("is not reported as stopped if a script has started it", async () => {
    const kill = process.kill.bind(process);
    const spy = vi.spyOn(process, "kill").mockImplementation((pid, signal) => {
      if (signal === 0) throw Object.assign(new Error("kill EPERM"), { code: "EPERM" });
      return kill(pid, signal);
    });
    onTestFinished(() => spy.mockRestore());
    const started = join(directoryWith(), "started");
    const running = run("lock", "/nested", "--", "sh", "-c", 'touch "$0"; exec sleep 600', started);
    await until("the command's start", () => existsSync(started), 30_000);
    await zk.deleteAll("/nested");
    expect(await running).toMatchObject({
      code: 76,
      err: expect.stringMatching(/cannot kill another user's process.*may have run on without it/s),
    });
  });
});
