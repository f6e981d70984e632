import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, inject, onTestFinished, test } from "vitest";
import { sendFourLetterWord } from "../../src/transport/dialling/four-letter-client.ts";
import { RunningProgram } from "../support/processes/running-program.ts";
import { Project } from "./support/project.ts";
import { environment, run } from "./support/run.ts";

const { clone, nodes } = inject("place");

const status = (cwd: string) => run("git", ["status", "--porcelain"], { cwd });

/** The npm messages that need attention. */
const warnings = (output: string): string[] =>
  output.split("\n").filter((line) => /^npm (warn|error)/i.test(line));

test("npm install on the oldest Node prints no warning, and a clean clone stays clean", async () => {
  const messages = inject("installation");
  expect(messages).toContain("added ");
  expect(warnings(messages)).toEqual([]);
  expect(await status(clone)).toBe("");
});

test("npm start says what to run if the installation has built nothing", async () => {
  const project = await Project.create();
  onTestFinished(() => project.remove());
  const cwd = join(project.directory, "clone");
  await run("git", ["clone", "--quiet", clone, cwd], { cwd: project.directory });
  await expect(run("npm", ["start", "--ignore-scripts"], { cwd })).rejects.toThrow("run `npm run build`");
});

test("npm ci without development tools, on the newest Node: npm start serves, and nothing else is installed", async () => {
  const project = await Project.create();
  onTestFinished(() => project.remove());
  const cwd = join(project.directory, "clone");
  await run("git", ["clone", "--quiet", clone, cwd], { cwd: project.directory });
  const place = { cwd, node: nodes.newest };
  expect(warnings(await run("npm", ["ci", "--omit=dev"], place))).toEqual([]);
  expect((await readdir(join(cwd, "node_modules"))).filter((name) => !name.startsWith("."))).toEqual([]);
  expect(await status(cwd)).toBe("");

  const args = ["start", "--", "--port", "0", "--admin-port", "0"];
  const server = new RunningProgram(["npm", ...args], {
    cwd,
    env: environment(place),
    detached: true,
  });
  const [, port] = await server.prints(/Ready: .*?127\.0\.0\.1:(\d+).*\n/);
  expect(await sendFourLetterWord("127.0.0.1", Number(port), "srvr", 10_000)).toContain("Mode: standalone");
  await server.end("SIGINT");
  expect(await status(cwd)).toBe("");
});
