import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { Secret } from "../../../../src/base/secret.ts";
import { HostShell } from "../../../../src/tools/apply/host-shell.ts";
import { ShellSession } from "../../../../src/tools/apply/shell-session.ts";
import { directories } from "../../../support/doctor/helpers.ts";

const newDirectory = directories();

/** A shell whose ssh only waits, and whose commands are answered in memory. */
function shellWith(...typed: string[]) {
  const directory = newDirectory();
  writeFileSync(join(directory, "ssh"), "#!/bin/sh\nwhile read -r line; do :; done\n", { mode: 0o700 });
  const asked: string[] = [];
  const shell = new HostShell({ PATH: directory }, 1000, async (host) => {
    asked.push(host);
    return typed.length > 0 ? new Secret(typed.shift()!) : undefined;
  });
  const spy = vi.spyOn(ShellSession.prototype, "run");
  onTestFinished(async () => {
    spy.mockRestore();
    await shell.close();
  });
  /** Resolves with the command that runs the script. `probeCode` is the exit code of sudo without a password. */
  const run = async (host: string, password: string, probeCode = 1) => {
    spy.mockImplementation(async (command) =>
      command.includes("id -u")
        ? { code: probeCode, out: "1000\n", err: "no sudo" }
        : {
            code: command.includes(`'${password}\n`) ? 0 : 1,
            out: `${command}\nend: show`,
            err: "Sorry\nwrong password",
          },
    );
    return (await shell.run(host, {}, ["show"])).join("\n");
  };
  return { run, asked };
}

test("the last password is tried on a new host, and each host keeps its own", async () => {
  const { run, asked } = shellWith("one", "two");
  for (const [host, password] of [
    ["a", "one"],
    ["b", "one"],
    ["c", "two"],
    ["a", "one"],
    ["d", "two"],
  ] as const)
    expect(await run(`${host}.invalid`, password)).toContain("| sudo -S -k");
  expect(asked).toEqual(["a.invalid", "c.invalid"]);
});

test("a wrong password is not remembered", async () => {
  const { run } = shellWith("one", "typo", "two");
  await run("a.invalid", "one");
  await expect(run("b.invalid", "two")).rejects.toThrow("sudo has failed on b.invalid: wrong password");
  await run("c.invalid", "one");
  await run("b.invalid", "two");
});

test("no password is requested if sudo needs none, or is missing", async () => {
  const { run, asked } = shellWith();
  expect(await run("a.invalid", "", 0)).toContain("| sudo -n sh");
  await expect(run("b.invalid", "", 127)).rejects.toThrow("no sudo");
  expect(asked).toEqual([]);
});

test("a lost connection is opened again for the next step", async () => {
  const shell = new HostShell({ PATH: process.env.PATH }, 300_000, async () => undefined);
  const run = vi
    .spyOn(ShellSession.prototype, "run")
    .mockResolvedValue({ code: 0, out: "end: show", err: "" });
  onTestFinished(() => {
    run.mockRestore();
    return shell.close();
  });
  const sessionOfStep = async () => {
    await shell.run("localhost", {}, ["show"]);
    return run.mock.contexts.at(-1) as ShellSession;
  };
  const first = await sessionOfStep();
  expect(await sessionOfStep()).toBe(first);
  await first.close();
  expect((await sessionOfStep()).isOpen).toBe(true);
});
