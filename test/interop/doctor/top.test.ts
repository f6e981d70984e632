import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { REPOSITORY } from "../support/peers.ts";

it("menagerie top monitors an Apache server in tmux, and restores the terminal", async () => {
  const server = await startServerProcess("apache-3.9");
  onTestFinished(() => server.dispose());
  const tmux = async (...args: string[]) =>
    (await promisify(execFile)("tmux", ["-S", join(server.dataDir, "tmux"), "-f", "/dev/null", ...args]))
      .stdout;
  const shows = (pattern: RegExp) =>
    until(
      `the screen shows ${pattern}`,
      async () => {
        const screen = await tmux("capture-pane", "-p");
        expect(screen).toMatch(pattern);
        return screen;
      },
      30_000,
    );
  const program = `'${process.execPath}' '${join(REPOSITORY, "dist/bin/menagerie.js")}' top ${server.address} --interval 1`;
  await tmux(
    "new-session",
    "-d",
    "-x",
    "120",
    "-y",
    "24",
    `echo before; ${program}; echo ended $?; read line`,
  );
  onTestFinished(async () => void (await tmux("kill-session")));

  await shows(/sessions: 0 .*standalone.*Apache 3\.9.*q quit/s);
  const client = await connect(server.address);
  onTestFinished(() => client.close());
  await shows(/sessions: 1 .*CLIENT.*\n127\.0\.0\.1:\d+ +0 +\d+ .* 30000\n/s);
  await tmux("send-keys", "s", "p");
  await shows(/sort \(queued\).*PAUSED/);
  await tmux("resize-window", "-x", "50", "-y", "12");
  await shows(/^(.{0,50}\n){11}q quit/);
  await tmux("send-keys", "p");
  await client.close();
  await server.kill();
  await shows(/The server is unreachable.*unreachable/s);
  await tmux("send-keys", "q");
  expect(await shows(/ended 0/)).not.toContain("SERVER");
  expect(await tmux("display-message", "-p", "#{alternate_on} #{cursor_flag} #{wrap_flag}")).toBe("0 1 1\n");
});
