import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, inject, test } from "vitest";
import { sendFourLetterWord } from "../../src/transport/dialling/four-letter-client.ts";
import { RunningProgram } from "../support/processes/running-program.ts";
import { environment, run } from "./support/run.ts";

const { clone, nodes } = inject("place");

const status = () => run("git", ["status", "--porcelain"], { cwd: clone });

/** The npm messages that need attention. */
const warnings = (output: string): string[] =>
  output.split("\n").filter((line) => /^npm (warn|error)/i.test(line));

test("npm install on the oldest Node prints no warning, and a clean clone stays clean", async () => {
  const messages = inject("installation");
  expect(messages).toContain("added ");
  expect(warnings(messages)).toEqual([]);
  expect(await status()).toBe("");
});

test("npm ci without development tools, on the newest Node: npm start serves, and nothing else is installed", async () => {
  for (const name of ["node_modules", "dist"]) await rm(join(clone, name), { recursive: true });
  const place = { cwd: clone, node: nodes.newest };
  expect(warnings(await run("npm", ["ci", "--omit=dev"], place))).toEqual([]);
  expect((await readdir(join(clone, "node_modules"))).filter((name) => !name.startsWith("."))).toEqual([]);
  expect(await status()).toBe("");

  const args = ["start", "--", "--port", "0", "--admin-port", "0"];
  const server = new RunningProgram(["npm", ...args], {
    cwd: clone,
    env: environment(place),
    detached: true,
  });
  const [, port] = await server.prints(/Ready: .*?127\.0\.0\.1:(\d+).*\n/);
  expect(await sendFourLetterWord("127.0.0.1", Number(port), "srvr", 10_000)).toContain("Mode: standalone");
  await server.end("SIGINT");
  expect(await status()).toBe("");
});
