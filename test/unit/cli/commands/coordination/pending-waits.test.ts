import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import type { Log } from "../../../../../src/base/ports.ts";
import { HoldExit, runHolding } from "../../../../../src/cli/commands/coordination/run-holding.ts";
import { FileLogOutput } from "../../../../../src/cli/process/file-log-output.ts";
import { OutFileRotation } from "../../../../../src/cli/process/out-file.ts";
import { CommandConnection } from "../../../../../src/cli/session/connection.ts";
import { heldLock, holdingInvocation } from "../../../../support/cli/command-contexts.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";
import { stubClient } from "../../../../support/cli/shell-session.ts";
import { idleClient } from "../../../../support/clients/idle-client.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../../support/held-calls.ts";
import { override } from "../../../../support/override.ts";

afterEach(() => void vi.restoreAllMocks());

describe("a command that waits for its connection", () => {
  const HOUR_MS = 3_600_000;

  function start() {
    let log!: Log;
    const connection = new CommandConnection("unused", (_servers, given) => {
      log = given;
      return idleClient({ async close() {} });
    });
    onTestFinished(() => connection.close());
    return { connection, fail: () => log.info({}, "refused") };
  }

  test("does not count the attempts that failed before it began", async () => {
    const { connection, fail } = start();
    fail();
    const ready = connection.ready(HOUR_MS);
    expect(await hasSettled(ready)).toBe(false);
    fail();
    await expect(ready).rejects.toMatchObject({ code: "CONNECTIONLOSS" });
  });

  test.each(["interrupt", "close"])("stops waiting at the %s", async (event) => {
    const { connection } = start();
    const interrupt = new AbortController();
    const ready = connection.ready(HOUR_MS, "/", interrupt.signal);
    if (event === "close") await connection.close();
    else interrupt.abort();
    expect(await hasSettled(ready)).toBe(true);
  });
});

describe("the command of a lock is not started", () => {
  function start() {
    const on = vi.spyOn(process, "on");
    const [acquired, onStarted] = [new HeldCalls(), vi.fn()];
    const hold = heldLock(new AbortController().signal);
    const invocation = holdingInvocation([process.execPath, "-e", ""], { waitFor: "command" });
    const acquire = () => acquired.call().then(() => hold);
    const exitCode = runHolding(
      invocation,
      idleClient({ shortestTimeoutMs: 6000 }),
      "the lock",
      acquire,
      onStarted,
    ).catch((error) => error.exitCode);
    const terminate = () => on.mock.calls.find(([name]) => name === "SIGTERM")![1]("SIGTERM");
    return { acquired, onStarted, hold, exitCode, terminate };
  }

  test("if a signal arrives just before the lock", async () => {
    const { acquired, onStarted, exitCode, terminate } = start();
    terminate();
    await acquired.resolve(0);
    expect([await exitCode, onStarted.mock.calls]).toEqual([143, []]);
  });

  test("if the lock is already lost when it arrives", async () => {
    const { acquired, onStarted, exitCode, hold } = start();
    override(hold, { isHeld: false, signal: AbortSignal.abort() });
    await acquired.resolve(0);
    expect([await exitCode, onStarted.mock.calls]).toEqual([HoldExit.lost, []]);
  });
});

test("a log file stays busy until its rotation has ended", async () => {
  const descriptor = openSync(join(directoryWith(), "log"), "a");
  onTestFinished(() => closeSync(descriptor));
  const rotations = new HeldCalls();
  const output = new FileLogOutput(
    descriptor,
    override(new OutFileRotation("unused", () => {}), { written: rotations.call }),
  );
  output.write("line\n");
  while (rotations.count === 0) await nextTurn();
  const wasBusy = output.isBusy;
  await rotations.resolve(0);
  expect([wasBusy, output.isBusy]).toEqual([true, false]);
});

test("in each outage a command tries every server, and reports only the failures of that outage", async () => {
  const client = stubClient({ serverCount: 2 }, "connecting");
  let log!: Log;
  const connection = new CommandConnection("unused", (_servers, given) => {
    log = given;
    return client;
  });
  for (const message of ["refused", "timed out"]) {
    override(client, { state: "connecting" });
    const ready = connection.ready(3_600_000);
    log.info({}, message);
    expect(await hasSettled(ready)).toBe(false);
    log.info({}, message);
    await expect(ready).rejects.toMatchObject({ reasons: [{ message }, { message }] });
    client.enter("connected");
    log.info({}, "connected");
  }
});
