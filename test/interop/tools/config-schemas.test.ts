import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";

test.each(["apache-3.9", "menagerie"] as const)(
  "the commands obey a schema on a server of %s, and close their sessions",
  { timeout: 120_000 },
  async (kind) => {
    await using server = await startServerProcess(kind, { config: { "4lw.commands.whitelist": "*" } });
    await using zk = await connect(server.address);
    const run = (...args: string[]) =>
      spawnSync(process.execPath, ["dist/bin/menagerie.js", ...args, "--server", server.address], {
        encoding: "utf8",
      });
    const refusal = { status: 1, stderr: expect.stringContaining("/fee must be a number, not a string") };
    expect(
      run("create", "-p", "/shop/config.schema.json", '{"properties":{"fee":{"type":"number"}}}').status,
    ).toBe(0);
    expect(run("set", "--create", "/shop/config", '{"fee":"3"}')).toMatchObject(refusal);
    expect(run("import", directoryWith({ a: "", b: "", config: '{"fee":"3"}' }), "/shop")).toMatchObject(
      refusal,
    );
    expect((await zk.children("/shop")).children).toEqual(["config.schema.json"]);
    expect(run("set", "--create", "/shop/config", '{"fee":3}').status).toBe(0);
    // The commands have exited without the reply to their close. An expiry would take longer than this deadline.
    const hasOneSession = async () => (await server.monitored("zk_global_sessions")) === "1";
    await until("only the test's session is left", hasOneSession, 20_000);
  },
);
