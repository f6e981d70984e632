import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { SERVER_MAIN } from "../../../src/cli/commands/servers/server-command.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { until } from "../../support/until.ts";

let server: TestServer;
beforeAll(async () => {
  server = await startTestServer();
});
afterAll(() => server[Symbol.asyncDispose]());

/** SIGWINCH arrives after SIGUSR1. It makes the program say whether anything keeps Node.js from opening its debugger. */
const REPORTER = `process.on("SIGWINCH", () => {
  console.log("listeners", process.listenerCount("SIGUSR1") > 0, "debugger", require("node:inspector").url());
});`;

function start(program: string, ...args: string[]) {
  const reporter = join(directoryWith({ "reporter.cjs": REPORTER }), "reporter.cjs");
  const child = spawn(
    process.execPath,
    ["--inspect-port=0", "-r", reporter, `dist/bin/${program}`, ...args],
    {
      env: { MENAGERIE_SERVER: `127.0.0.1:${server.port}`, PATH: process.env.PATH },
    },
  );
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await closed;
  });
  let text = "";
  child.stdout.on("data", (chunk) => (text += chunk));
  const printed = async (pattern: RegExp): Promise<string> => {
    await until(`the program has printed ${pattern}`, () => pattern.test(text), 30_000);
    return pattern.exec(text)![0];
  };
  return { child, printed };
}

describe.skipIf(process.platform === "win32")("SIGUSR1", () => {
  test.each<[string, () => string[], RegExp]>([
    ["zk-server.js", () => [SERVER_MAIN, "0", directoryWith()], /INFO/i],
    ["zk-cli.cjs", () => ["-server", `127.0.0.1:${server.port}`], /SyncConnected/],
    ["menagerie.js", () => ["elect", "/alone", "--id", "leader"], /leader/],
  ])("neither opens the debugger of %s nor ends it", async (program, args, ready) => {
    const { child, printed } = start(program, ...args());
    await printed(ready);
    child.kill("SIGUSR1");
    child.kill("SIGWINCH");
    expect(await printed(/listeners.*\n/)).toBe("listeners true debugger undefined\n");
  });

  test.each([["lock"], ["elect"], ["once"]])("reaches the command of %s", async (name) => {
    const script = "trap 'echo forwarded' USR1; echo ready; while :; do sleep 0.05; done";
    const { child, printed } = start("menagerie.js", name, `/${name}`, "--", "sh", "-c", script);
    await printed(/ready/);
    child.kill("SIGUSR1");
    expect(await printed(/forwarded/)).toBe("forwarded");
  });
});
