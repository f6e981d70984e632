import childProcess from "node:child_process";
import { EventEmitter } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import { expect, onTestFinished, test, vi } from "vitest";
import { type HoldFlags, runHolding } from "../../../../../src/cli/commands/coordination/run-holding.ts";
import {
  forwardedSignals,
  SupervisedCommand,
} from "../../../../../src/cli/commands/coordination/supervised-command.ts";
import { HANGUP_VARIABLE } from "../../../../../src/cli/process/end-on-signal.ts";
import { LostError } from "../../../../../src/recipes/holds/lost-error.ts";
import { heldLock, holdingInvocation, idleChild } from "../../../../support/cli/command-contexts.ts";
import { idleClient } from "../../../../support/clients/idle-client.ts";
import { hasSettled, nextTurn } from "../../../../support/held-calls.ts";

/** Holds a lock for a command that is never really started. The session leaves one second to stop it. */
async function start(flags: Partial<HoldFlags>, trailing = ["job"], loss = new AbortController()) {
  const stdin = Object.assign(new EventEmitter(), { end() {} });
  const spawn = vi.spyOn(childProcess, "spawn").mockReturnValue(Object.assign(idleChild(), { stdin }));
  syncBuiltinESMExports();
  const stop = vi.spyOn(SupervisedCommand.prototype, "stop").mockResolvedValue();
  const on = vi.spyOn(process, "on");
  const hold = heldLock(loss.signal, { fencingToken: 7 });
  const output = { out: vi.fn(), err: vi.fn() };
  const invocation = {
    ...holdingInvocation(trailing, flags),
    output,
    variables: { A: "a", MENAGERIE_FENCING_TOKEN: "outer" },
  };
  const result = runHolding(
    invocation,
    idleClient({ shortestTimeoutMs: 6000 }),
    "it",
    async () => hold,
  ).catch(({ exitCode, message }) => `${exitCode} ${message}`);
  const lose = () => {
    loss.abort({ reason: "expired" });
    return result;
  };
  onTestFinished(async () => {
    // The real `stop` would outlast the test, so the mocks stay until the hold has ended.
    await lose();
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  await nextTurn();
  const terminate = () => on.mock.calls.find(([name]) => name === "SIGTERM")![1]("SIGTERM");
  return { result, lose, terminate, output, spawn, stop };
}

test.each<[Partial<HoldFlags>, number, number]>([
  [{}, 1000, 0],
  [{ killAfter: 0 }, 0, 0],
  [{ killAfter: 1 }, 1000, 0],
  [{ killAfter: 2 }, 2000, 1],
])("with %j, a loss leaves the command %i ms", async (flags, stopMs, warnings) => {
  const { lose, output, stop } = await start(flags);
  expect(await lose()).toBe("76 Lost it (expired). The command was stopped.");
  expect([stop.mock.calls, output.err.mock.calls.length]).toEqual([[[stopMs]], warnings]);
});

test("a suspension is reported with its cause", async () => {
  const loss = new AbortController();
  const { result } = await start({}, ["job"], loss);
  loss.abort(new LostError("/lock", "suspended", "no write was confirmed"));
  expect(await result).toBe("76 Lost it (suspended: no write was confirmed). The command was stopped.");
});

test("the command of a nested lock gets the inner fencing token", async () => {
  const { spawn } = await start({});
  expect(spawn.mock.lastCall![2].env).toEqual({ A: "a", MENAGERIE_FENCING_TOKEN: "7" });
});

test("a leader without a command announces itself, and leads until a signal", async () => {
  const { result, output, terminate } = await start({ id: "a", json: true }, []);
  expect(output.out.mock.calls).toEqual([['{"leader":"a","fencingToken":"7"}\n']]);
  expect(await hasSettled(result)).toBe(false);
  terminate();
  expect(await result).toBe(0);
});

test("SIGUSR1 does not end a leader without a command", async () => {
  const { result } = await start({}, []);
  expect(process.emit("SIGUSR1", "SIGUSR1")).toBe(true);
  expect(await hasSettled(result)).toBe(false);
});

test.each([true, false])("a leader without a command reports its loss (at once: %s)", async (isEarly) => {
  const loss = new AbortController();
  if (isEarly) loss.abort({ reason: "expired" });
  const result = (await start({}, [], loss)).lose();
  expect(await hasSettled(result)).toBe(true);
  expect(await result).toBe("76 Lost it (expired).");
});

test("a systemd service forwards SIGHUP unless it is told to ignore it", () => {
  const service = { SYSTEMD_EXEC_PID: String(process.pid) };
  expect(forwardedSignals(service).sort()).toEqual(["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM", "SIGUSR2"]);
  expect(forwardedSignals({ ...service, [HANGUP_VARIABLE]: "ignore" })).not.toContain("SIGHUP");
});
