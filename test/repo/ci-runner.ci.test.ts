import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { REPOSITORY } from "../support/repository/root.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";

/** Writes Vitest's report of two passed tests to the file that the step names, and exits with its first argument. */
const SUITE = `const [code, ...args] = process.argv.slice(2);
const file = args.find((arg) => arg.startsWith("--outputFile.json=")).split("=")[1];
const assertionResults = [{ status: "passed" }, { status: "passed" }];
require("fs").writeFileSync(file, JSON.stringify({ testResults: [{ assertionResults }] }));
console.log("tier", process.env.TEST_TIER, args.at(-1));
process.exit(Number(code));`;

/** Returns a copy of .ci/run with other steps. */
function runnerWith(...steps: string[]): string {
  const root = temporaryDirectory("ci");
  onTestFinished(() => rmSync(root, { recursive: true }));
  cpSync(join(REPOSITORY, ".ci"), join(root, ".ci"), { recursive: true });
  writeFileSync(join(root, "suite.cjs"), SUITE);
  const file = join(root, ".ci/run");
  const replaced = () => `steps() {\n${steps.join("\n")}\n}`;
  writeFileSync(file, readFileSync(file, "utf8").replace(/^steps\(\) \{.*?^\}/ms, replaced));
  return file;
}

function run(runner: string, ...args: string[]) {
  const { status, stdout, stderr } = spawnSync("bash", [runner, ...args], { encoding: "utf8" });
  const started = [...stdout.matchAll(/^== (\S+) starts/gm)].map(([, name]) => name);
  return { status, started, last: stdout.trimEnd().split("\n").at(-1), stdout, stderr };
}

test.each([
  [[], ["a", "b"], "3 passed, 0 failed"],
  [["--full"], ["a", "b", "c"], "4 passed, 0 failed"],
  [["c", "a"], ["a", "c"], "2 passed, 0 failed"],
])("%j runs the steps %j", (args, started, last) => {
  const runner = runnerWith("prepare a true", "suite b node suite.cjs 0", "full privileged check c true");
  expect(run(runner, ...args)).toMatchObject({ status: 0, started, last });
});

test("passes the tier and the shard to a suite, and keeps its log", () => {
  const runner = runnerWith("suite a node suite.cjs 0");
  expect(run(runner, "--full", "--shard=1/2").stdout).toContain("tier full --shard=1/2");
  expect(readFileSync(join(runner, "../../.cache/ci/a.log"), "utf8")).toBe("tier full --shard=1/2\n");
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
  writeFileSync(join(runner, "../../report.json"), JSON.stringify(report));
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
  [["skipped", "skipped"], ["--full", "--shard=1/2"], 0],
])("with a test that two steps report as %j, %j exits with %i", (statuses, args, status) => {
  const skips = /^.* check skips .*$/m.exec(readFileSync(join(REPOSITORY, ".ci/run"), "utf8"))![0];
  const names = ["a", "b"];
  const suites = names.map((name) => `suite ${name} sh -c 'cp ${name}.json .cache/ci' sh`);
  const runner = runnerWith(...suites, skips);
  for (const [index, name] of names.entries()) {
    const file = (base: string, status?: string) => ({
      name: `/copy ${name}/test/${base}.test.ts`,
      assertionResults: [{ status, fullName: "works" }],
    });
    const testResults = [file("sum", statuses[index]), file("product", "passed")];
    writeFileSync(join(runner, `../../${name}.json`), JSON.stringify({ testResults }));
  }
  const result = run(runner, ...args);
  expect(result.status).toBe(status);
  expect(result.stdout.includes("no step has run test/sum.test.ts: works")).toBe(status === 1);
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
