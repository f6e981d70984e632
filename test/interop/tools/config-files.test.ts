import { execFile } from "node:child_process";
import { chmodSync } from "node:fs";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { stepsOf } from "../../docs/commands/page-steps.ts";
import { readPage } from "../../docs/commands/pages.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { exportUnderFaults } from "../../support/cli/export-faults.ts";
import { testImportGuarantees } from "../../support/cli/import-guarantees.ts";
import { freePort } from "../../support/free-port.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { type ServerProcess, startServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";

const NGINX_CONF = `daemon off; pid nginx.pid; error_log stderr notice; events {}
http {
  access_log off;
  ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path temp;`).join(" ")}
  include conf.d/*.conf;
}`;

/** Runs the guide's example as it is written, with a port and a prefix of its own for nginx. */
async function runGuide(address: string): Promise<void> {
  const example = readPage("docs/guides/config-files.md").split("\n## ")[1]!;
  const steps = stepsOf(example.replaceAll("8000", `${await freePort()}`).replaceAll("/etc/nginx/", ""));
  const cwd = directoryWith({
    "nginx.conf": NGINX_CONF,
    ".gitconfig": "[user]\nname = Test\nemail = test@example.com\n",
    "bin/nginx": '#!/bin/sh\nexec /usr/sbin/nginx -e stderr -p "$HOME/" -c nginx.conf "$@"\n',
    "bin/menagerie": `#!/bin/sh\nexec "${process.execPath}" "${resolve("dist/bin/menagerie.js")}" "$@"\n`,
    ...Object.fromEntries(steps.flatMap((step) => (step.kind === "file" ? [[step.path, step.text]] : []))),
  });
  for (const name of ["nginx", "menagerie"]) chmodSync(join(cwd, "bin", name), 0o755);
  const options = {
    cwd,
    env: { HOME: cwd, PATH: `${cwd}/bin:${process.env.PATH}`, MENAGERIE_SERVER: address },
  };
  const run = async (command: string) =>
    (await promisify(execFile)("sh", ["-c", command], options)).stdout.trim();
  await new RunningProgram(["nginx"], { ...options, detached: true }).prints(/start worker process/);
  const commands = steps.filter((step) => step.kind === "command");
  expect(new Set(commands.flatMap(({ shown }) => shown)).size).toBe(2);
  for (const { command, shown } of commands) {
    if (command.includes("--watch"))
      await new RunningProgram(["sh", "-c", `exec ${command}`], options).prints(/Exported/);
    else if (shown.length === 0) await run(command);
    else await expect.poll(() => run(command), { timeout: 60_000 }).toBe(shown.join("\n"));
  }
  const deploy = commands.find(({ command }) => command.includes("menagerie import"))!.command;
  await expect(run(`echo "nonsense;" > site/bad.conf; ${deploy}`)).rejects.toMatchObject({
    stdout: "",
    stderr: expect.stringContaining("unknown directive"),
  });
}

test("the guide leads from a Git repository to a reloaded nginx", async () => {
  await using server = await startTestServer();
  await runGuide(server.connectString);
});

describe.each([...inFullTier("apache-3.8"), "apache-3.9"] as const)("on %s", (kind) => {
  let server: ServerProcess;
  let zk: Client;
  beforeAll(async () => {
    server = await startServerProcess(kind);
    zk = await connect(server.address);
  });
  afterAll(async () => {
    await zk?.close();
    await server.dispose();
  });

  testImportGuarantees(() => ({ address: server.address, zk }));
  test("the guide's example works", () => runGuide(server.address));
  test.each(inFullTier(1, 2))("faults end with equal directories (seed %i)", (seed) =>
    exportUnderFaults(server.address, seed),
  );
});
