import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { REPOSITORY } from "../support/repository/root.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";

/** Writes Vitest's report of two passed tests to the file that the step names, and exits with its first argument. */
const SUITE = `const [code, ...args] = process.argv.slice(2);
const file = args.find((arg) => arg.startsWith("--outputFile.json=")).split("=")[1];
const assertionResults = [{ status: "passed" }, { status: "passed" }];
require("fs").writeFileSync(file, JSON.stringify({ testResults: [{ assertionResults }] }));
console.log("tier", process.env.TEST_TIER, args.at(-1));
process.exit(Number(code));`;

/** Returns a copy of .ci/run with other steps, in a repository that ignores `.cache`. */
function runnerWith(...steps: string[]): string {
  const root = temporaryDirectory("ci");
  onTestFinished(() => rmSync(root, { recursive: true }));
  cpSync(join(REPOSITORY, ".ci"), join(root, ".ci"), { recursive: true });
  writeFileSync(join(root, "suite.cjs"), SUITE);
  const file = join(root, ".ci/run");
  const replaced = () => `steps() {\n${steps.join("\n")}\n}`;
  writeFileSync(file, readFileSync(file, "utf8").replace(/^steps\(\) \{.*?^\}/ms, replaced));
  writeFileSync(join(root, ".gitignore"), ".cache\n");
  const author = "-c user.name=test -c user.email=test@localhost";
  execFileSync("sh", ["-c", `git init -q && git ${author} commit -q --allow-empty -m start`], { cwd: root });
  return file;
}

const beside = (runner: string, path: string): string => join(runner, "../..", path);

function run(runner: string, ...args: string[]) {
  const { status, stdout, stderr } = spawnSync("bash", [runner, ...args], { encoding: "utf8" });
  const started = [...stdout.matchAll(/^== (\S+) starts/gm)].map(([, name]) => name);
  return { status, started, last: stdout.trimEnd().split("\n").at(-1), stdout, stderr };
}

test.each([
  [[], ["a", "b"], "3 passed, 0 failed"],
  [["--full"], ["a", "b", "c"], "4 passed, 0 failed"],
  [["c"], ["a", "c"], "2 passed, 0 failed"],
  [["c", "b"], ["a", "b", "c"], "4 passed, 0 failed"],
])("%j runs the steps %j", (args, started, last) => {
  const runner = runnerWith("prepare a true", "suite b node suite.cjs 0", "full privileged check c true");
  expect(run(runner, ...args)).toMatchObject({ status: 0, started, last });
});

test("runs a suite whole, and keeps its log", () => {
  const runner = runnerWith("parts 2 suite a node suite.cjs 0");
  expect(run(runner).started).toEqual(["a"]);
  expect(readFileSync(beside(runner, ".cache/ci/a.log"), "utf8")).toMatch(/^tier ci --outputFile/);
});

test("runs a suite in parts in the full tier, where its name selects all of them", () => {
  const runner = runnerWith("parts 2 suite a node suite.cjs 0", "suite ab node suite.cjs 0");
  expect(run(runner, "--full", "a-2").started).toEqual(["a-2"]);
  expect(run(runner, "--full", "a").stdout.match(/^tier .*/gm)).toEqual([
    "tier full --shard=1/2",
    "tier full --shard=2/2",
  ]);
});

test("runs a named step of the full tier in that tier, which has its files", () => {
  const runner = runnerWith("full privileged suite a node suite.cjs 0", "suite b node suite.cjs 0");
  expect(run(runner, "a", "b").stdout.match(/^tier \w+/gm)).toEqual(["tier full", "tier ci"]);
});

test.each([
  ["check a false", "1 passed, 1 failed"],
  ["check a no-such-program", "1 passed, 1 failed"],
  ["suite a true", "1 passed, 1 failed"],
  ["suite a node suite.cjs 1", "3 passed, 1 failed"],
])("counts `%s` as a failure, and continues", (step, last) => {
  expect(run(runnerWith(step, "check b true"))).toMatchObject({ status: 1, started: ["a", "b"], last });
});

test("lists a failed test with the first line of its message", () => {
  const runner = runnerWith(`suite a sh -c 'cp report.json .cache/ci/a.json' sh`);
  const failure = { status: "failed", fullName: "adds", failureMessages: ["expected 3 to be 2\n    at sum"] };
  const report = { testResults: [{ name: "sum.test.ts", assertionResults: [failure] }] };
  writeFileSync(beside(runner, "report.json"), JSON.stringify(report));
  expect(run(runner).stdout).toMatch(
    /\nfailed: sum.test.ts: adds: expected 3 to be 2\n0 passed, 1 failed\n$/,
  );
});

test.each([
  [["skipped", "passed"], ["--full"], 0],
  [["skipped", "skipped"], ["--full"], 1],
  [["todo", "pending"], ["a", "b", "skips"], 1],
  [["skipped", "skipped"], [], 0],
  [["skipped", "skipped"], ["--full", "a"], 0],
])("with a test that two steps report as %j, %j exits with %i", (statuses, args, status) => {
  const runner = runnerWithSkips(statuses);
  const result = run(runner, ...args);
  expect(result.status).toBe(status);
  expect(result.stdout.includes("no step has run test/sum.test.ts: works")).toBe(status === 1);
});

/** Returns a runner with the step `skips` after the suites `a` and `b`, which report one test with these statuses. */
function runnerWithSkips(statuses: string[]): string {
  const skips = /^.* review skips .*$/m.exec(readFileSync(join(REPOSITORY, ".ci/run"), "utf8"))![0];
  const names = ["a", "b"];
  const suites = names.map((name) => `suite ${name} sh -c 'cp ${name}.json "$0"' "$OUTPUT"`);
  const runner = runnerWith(...suites, skips);
  for (const [index, name] of names.entries()) {
    const file = (base: string, status?: string) => ({
      name: `/copy ${name}/test/${base}.test.ts`,
      assertionResults: [{ status, fullName: "works" }],
    });
    const testResults = [file("sum", statuses[index]), file("product", "passed")];
    writeFileSync(beside(runner, `${name}.json`), JSON.stringify({ testResults }));
  }
  return runner;
}

describe("the record of the full tier", () => {
  /** The step `b` fails until the ignored file `.cache/ready` exists. */
  const STEPS = [
    "prepare p true",
    "suite a node suite.cjs 0",
    "check b test -e .cache/ready",
    "full check c true",
  ];
  const makeReady = (runner: string): void => {
    mkdirSync(beside(runner, ".cache"), { recursive: true });
    writeFileSync(beside(runner, ".cache/ready"), "");
  };

  test("lets a run continue with what has not passed, after its preparations, and keeps the failure's log", () => {
    const runner = runnerWith(...STEPS);
    expect(run(runner, "--full")).toMatchObject({
      started: ["p", "a", "b", "c"],
      last: "4 passed, 1 failed",
    });
    makeReady(runner);

    const second = run(runner, "--full");

    expect(second).toMatchObject({ status: 0, started: ["p", "b"], last: "5 passed, 0 failed" });
    const [tree] = readdirSync(beside(runner, ".cache/ci-record"));
    const [, log] = /^b .* ok, but failed before; explain (\S+)$/m.exec(second.stdout)!;
    expect(readdirSync(beside(runner, `.cache/ci-record/${tree}`))).toContain(log);
    expect(run(runner, "--full")).toMatchObject({ status: 0, started: [], last: "5 passed, 0 failed" });
  });

  test("is neither read nor written by the default run, and a named step always runs", () => {
    const runner = runnerWith(...STEPS);
    makeReady(runner);
    run(runner);
    expect(run(runner, "--full").started).toEqual(["p", "a", "b", "c"]);
    expect(run(runner).started).toEqual(["p", "a", "b"]);
    expect(run(runner, "--full", "c").started).toEqual(["p", "c"]);
  });

  test("holds only for one source tree, including its uncommitted files", () => {
    const runner = runnerWith("check a true");
    run(runner, "--full");
    writeFileSync(beside(runner, "new.ts"), "");
    expect(run(runner, "--status").status).toBe(1);
    rmSync(beside(runner, "new.ts"));
    expect(run(runner, "--status").status).toBe(0);
  });

  test("does not count a step during which the source tree changed", () => {
    const runner = runnerWith("check a touch new.ts", "check b true");
    expect(run(runner, "--full")).toMatchObject({ status: 1, started: ["a"] });
    rmSync(beside(runner, "new.ts"));
    expect(run(runner, "--status").stdout).toMatch(/^a .* FAILED$/m);
  });

  test("does not count a suite that exited with 0 and left no report", () => {
    const runner = runnerWith("suite a true");
    run(runner, "--full");
    expect(run(runner, "--full")).toMatchObject({ status: 1, started: ["a"] });
  });

  test("is joined with that of another clone by a copy, and --status runs nothing and names what is missing", () => {
    const [here, there] = [runnerWith(...STEPS), runnerWith(...STEPS)];
    makeReady(there);
    run(here, "--full", "a");
    run(there, "--full", "b");

    cpSync(beside(there, ".cache/ci-record"), beside(here, ".cache/ci-record"), { recursive: true });

    const status = run(here, "--status");
    expect(status).toMatchObject({ status: 1, started: [] });
    expect(status.stdout).toMatch(/^missing: c$/m);
    expect(run(here, "--full")).toMatchObject({ status: 0, started: ["p", "c"] });
    expect(run(here, "--status").status).toBe(0);
  });

  test("looks for skipped tests again after further suites have run", () => {
    const runner = runnerWithSkips(["passed", "passed"]);
    const report = JSON.parse(readFileSync(beside(runner, "b.json"), "utf8"));
    report.testResults[0].assertionResults.push({ status: "skipped", fullName: "never runs" });
    writeFileSync(beside(runner, "b.json"), JSON.stringify(report));
    expect(run(runner, "--full", "a", "skips").status).toBe(0);
    expect(run(runner, "--full", "b").status).toBe(0);

    expect(run(runner, "--status")).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("never runs"),
    });
  });

  test("points out a step that took over 20 minutes", () => {
    const runner = runnerWith("check a true", "check b true");
    run(runner, "--full");
    const [tree] = readdirSync(beside(runner, ".cache/ci-record"));
    writeFileSync(beside(runner, `.cache/ci-record/${tree}/a.result`), "0 1201 0 0 check\n");
    expect(run(runner, "--status").stdout.match(/^\w+(?= .*split it$)/gm)).toEqual(["a"]);
  });
});

/** The variables that describe the machine, that the runner sets, or that a test sets for a program that it starts. */
const NOT_TEST_OPTIONS = [
  ...[
    "CI",
    "HOME",
    "MAVEN_OPTS",
    "NODE_OPTIONS",
    "PATH",
    "TEST_CPU_LOG",
    "TEST_TIER",
    "TZ",
    "UV_THREADPOOL_SIZE",
  ],
  ...["FROM_FILE", "HELM", "INSTANCE", "MUTATION_SOCKET", "NODE_STATE", "NPM_PEERS", "RCLONE", "SOAK_PROBES"],
  ...["SCREENSHOTS_INVERTED", "SERVER_JVMFLAGS", "ZOOBINDIR", "ZOOSCRIPT"],
];

test("passes on no variable that changes what the tests run", () => {
  const search = ["grep", "-hoE", "process\\.env\\.[A-Z_]+", "--", "test", "reliability", "sim"];
  const reads = execFileSync("git", search, { cwd: REPOSITORY, encoding: "utf8" });
  const options = [...new Set(reads.match(/[A-Z_]+$/gm))].filter((name) => !NOT_TEST_OPTIONS.includes(name));
  const env = {
    ...process.env,
    ...Object.fromEntries([...options, "OTHER"].map((name) => [name, "inherited"])),
  };

  const output = execFileSync("bash", [runnerWith("check a env")], { env, encoding: "utf8" });

  expect(options).toContain("INTEROP_SERVER");
  expect(output.match(/^\w+(?==inherited$)/gm)).toEqual(["OTHER"]);
});

test("stops after a failed preparation", () => {
  const runner = runnerWith("prepare a false", "check b true");
  expect(run(runner)).toMatchObject({ status: 1, started: ["a"], last: "0 passed, 1 failed" });
});

test("reports the CPU time of a step's processes", () => {
  const runner = runnerWith("check a node -e 'while (process.cpuUsage().user < 1_100_000);'");
  expect(run(runner).stdout).toMatch(/^a +\d+ s +[1-9] CPU s {2}ok$/m);
});

test("rejects an unknown step before it runs any", () => {
  const result = run(runnerWith("check a true"), "a", "tset");
  expect(result).toMatchObject({ status: 2, started: [], stderr: expect.stringContaining("tset") });
});

test.each(["a", "--list"])(
  "rejects --status with %s, which would exit with 0 although a step is missing",
  (word) => {
    const runner = runnerWith("check a true", "check b true");
    run(runner, "--full", "a");
    expect(run(runner, "--status", word)).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("usage"),
    });
  },
);

test("ends the running step's processes when it is terminated, and fails", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as { port: number };
  const waiting = `node -e 'net.connect(${port}, \\"127.0.0.1\\").resume()'`;
  const runner = spawn("bash", [runnerWith(`check a sh -c "${waiting}; true"`, "check b true")]);
  const [connection] = await once(server, "connection");

  const ends = Promise.all([
    once(runner, "exit"),
    runner.stdout.toArray(),
    once(connection.resume(), "close"),
  ]);
  runner.kill("SIGTERM");

  const [[code], output] = await ends;
  expect(code).toBe(1);
  expect(output.join("")).toMatch(/\n0 passed, 1 failed\n$/);
});
