import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";

test("migrate plan learns as much from the reported AdminServer as from a named one", async () => {
  const { server } = await startWithAdmin({ "4lw.commands.whitelist": "srvr" });
  const plan = async (...flags: string[]) =>
    (
      await runMenagerie([
        "migrate",
        "plan",
        "--json",
        "--server",
        `127.0.0.1:${server.clientPort}`,
        ...flags,
      ])
    ).out;
  const [found, named, none] = await Promise.all([
    plan(),
    plan("--admin", `${server.adminPort}`),
    plan("--admin", "none"),
  ]);
  expect(found).toBe(named);
  expect(found).not.toBe(none);
});

test("migrate run --json reports a stop as JSON", async () => {
  const { server } = await startWithAdmin();
  const directory = mkdtempSync(join(tmpdir(), "plan-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const commands = {
    stopApache: "exit 1",
    startMenagerie: "exit 1",
    stopMenagerie: "exit 1",
    startApache: "exit 1",
    check: "",
  };
  const servers = [{ id: 1, address: `127.0.0.1:${server.clientPort}`, commands }];
  writeFileSync(join(directory, "plan.json"), JSON.stringify({ format: 1, membership: "other", servers }));
  const { code, out, err } = await runMenagerie(["migrate", "run", directory, "--json", "--timeout", "1"]);
  expect([code, JSON.parse(err).error.code]).toEqual([1, "STOPPED"]);
  for (const line of out.split("\n").filter(Boolean)) expect(JSON.parse(line).type).toBe("progress");
});
