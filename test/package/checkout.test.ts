import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, inject, test } from "vitest";
import { sendFourLetterWord } from "../../src/transport/four-letter-client.ts";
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
  const server = spawn("npm", args, { cwd: clone, env: environment(place), detached: true });
  let output = "";
  for (const stream of [server.stdout, server.stderr]) stream.on("data", (text) => (output += text));
  try {
    await expect.poll(() => output, { timeout: 60_000 }).toMatch(/Ready: .*\n/);
    const port = Number(/127\.0\.0\.1:(\d+)/.exec(output)?.[1]);
    expect(await sendFourLetterWord("127.0.0.1", port, "srvr", 10_000)).toContain("Mode: standalone");
  } finally {
    // npm and the server that it started.
    process.kill(-server.pid!, "SIGINT");
    await once(server, "exit");
  }
  expect(await status()).toBe("");
});
