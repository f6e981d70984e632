// How a process reports its state and ends. No test sends a real signal.

import childProcess from "node:child_process";
import { EventEmitter } from "node:events";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import tty from "node:tty";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { pauseTimer, performance } from "../../../../src/base/real-time.ts";
import { EXIT_MAX_MS, prepareExit, prepareImmediateExit } from "../../../../src/cli/process/bounded-exit.ts";
import { diagnosticReport } from "../../../../src/cli/process/diagnostic-report.ts";
import { serverStopSignals, stopSignals } from "../../../../src/cli/process/end-on-signal.ts";
import { OperatorCommands } from "../../../../src/cli/process/operator-commands.ts";
import { PARENT_VARIABLE, watchParent } from "../../../../src/cli/process/parent-watch.ts";
import { announceReady } from "../../../../src/cli/process/readiness.ts";
import { withSession } from "../../../../src/cli/session/with-session.ts";
import { Client } from "../../../../src/client/client.ts";
import { Host } from "../../../../src/client/host.ts";
import { FakeAdminView } from "../../../support/admin/fake-admin-view.ts";
import { idleChild } from "../../../support/cli/command-contexts.ts";
import { invocationOf } from "../../../support/cli/run-menagerie.ts";
import { override } from "../../../support/override.ts";
import { replace } from "../../../support/replace.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

const output = { out() {}, err() {} };

/** Diverts the events of the process, and records how it would have ended. */
function fakeProcess() {
  const events = new EventEmitter();
  const ends: string[] = [];
  for (const name of ["on", "once", "off", "removeListener", "removeAllListeners"] as const)
    replace(process, name, events[name].bind(events));
  replace(
    process,
    "exit",
    vi.fn(() => events.emit("exit", 0)),
  );
  vi.spyOn(process, "kill").mockImplementation((_pid, signal) => {
    if (events.listenerCount(`${signal}`) === 0) ends.push(`${signal}`);
    return true;
  });
  return { events, ends };
}

describe("an exit while a call hangs in the pool", () => {
  function hanging(resource: string, execve?: () => void) {
    const original = Object.getOwnPropertyDescriptor(process, "execve");
    Reflect.set(process, "execve", execve);
    onTestFinished(
      () =>
        void (original
          ? Object.defineProperty(process, "execve", original)
          : Reflect.deleteProperty(process, "execve")),
    );
    vi.spyOn(process, "getActiveResourcesInfo").mockReturnValue(["Timeout", resource]);
    return fakeProcess();
  }

  test.each([
    ["FSReqPromise", EXIT_MAX_MS, 0, "SIGTERM"],
    ["FileHandleCloseReq", EXIT_MAX_MS, 3, "SIGKILL"],
    ["GetAddrInfoReqWrap", EXIT_MAX_MS + 500, 1, "SIGKILL"],
  ])("waits for %s for %d ms, and turns the code %d into %s", async (resource, waitMs, code, signal) => {
    const { events, ends } = hanging(resource);
    let nowMs = 0;
    vi.spyOn(performance, "now").mockImplementation(() => nowMs);
    vi.spyOn(pauseTimer, "start").mockImplementation((callback, ms) => {
      nowMs += ms;
      callback();
    });
    events.on("SIGTERM", () => {});
    await prepareExit({ isBusy: false }, 500);
    events.emit("exit", code);
    expect([nowMs, ends]).toEqual([waitMs, [signal]]);
  });

  test.runIf(fs.existsSync("/bin/sh"))("keeps its code if the program can be replaced", () => {
    const execve = vi.fn();
    const { events } = hanging("FSReqCallback", execve);
    prepareImmediateExit();
    events.emit("exit", 3);
    expect(execve).toHaveBeenCalledWith("/bin/sh", ["/bin/sh", "-c", "exit 3"], {});
  });
});

test.each([true, false])(
  "a rollout ends at once between commands, and otherwise at the second signal (running: %s)",
  async (isRunning) => {
    const { events, ends } = fakeProcess();
    const child = idleChild();
    onTestFinished(() => void child.emit("close"));
    vi.spyOn(childProcess, "spawn").mockReturnValue(child);
    syncBuiltinESMExports();
    const report = vi.fn();
    const running = new OperatorCommands(
      { flags: { json: true }, variables: {}, output },
      600_000,
      report,
    ).run("true");
    expect(vi.mocked(childProcess.spawn).mock.calls[0]![2]).toMatchObject({
      stdio: ["inherit", 2, "inherit"],
    });
    if (isRunning) events.emit("SIGTERM", "SIGTERM");
    else {
      child.emit("exit", 2);
      expect(await running).toBe("ended with exit code 2");
    }
    events.emit("SIGINT", "SIGINT");
    expect(ends).toEqual(["SIGINT"]);
    expect(report).toHaveBeenCalledOnce();
  },
);

test("an ignored hangup is reported once", () => {
  const { events } = fakeProcess();
  const ignored = vi.fn();
  for (const _ of [1, 2]) stopSignals({ MENAGERIE_SIGHUP: "ignore" }, ignored);
  events.emit("SIGHUP");
  expect(ignored).toHaveBeenCalledOnce();
});

test("a deferred SIGTERM aborts the command, disconnects after 1 s and ends the process after 5 s", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const { events, ends } = fakeProcess();
  // The client never dials.
  vi.spyOn(Host.prototype, "step").mockReturnValue();
  const close = vi.spyOn(Client.prototype, "close").mockResolvedValue();
  const invocation = { ...invocationOf([], {}, output), variables: { MENAGERIE_SERVER: "unused.invalid" } };
  await withSession(invocation, async ({ deferTermination, signal }) => {
    deferTermination();
    for (const _ of [1, 2]) events.emit("SIGTERM");
    vi.advanceTimersByTime(999);
    expect([signal.aborted, close.mock.calls]).toEqual([true, []]);
    vi.advanceTimersByTime(1);
    expect([close.mock.calls, ends]).toEqual([[[{ session: "keep" }]], []]);
    vi.advanceTimersByTime(4000);
    expect(ends).toEqual(["SIGTERM"]);
  });
  // The end of the command does not wait for the server either.
  expect(close).toHaveBeenNthCalledWith(2, { session: "keep" });
});

test.each([
  ["is not named", "", 0],
  ["lives", `${process.ppid}`, 0],
  ["has been replaced", `${process.ppid + 1}`, 1],
])("a server whose parent %s", (_, parent, stops) => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const orphaned = vi.fn();
  watchParent({ [PARENT_VARIABLE]: parent }, orphaned);
  vi.advanceTimersByTime(5000);
  expect(orphaned).toHaveBeenCalledTimes(stops);
});

test.each([
  [false, { state: "not serving" }],
  [true, { state: "leader", zxid: "0x1a", connections: 1, outstandingRequests: 2, maxLatencyMs: 3 }],
])("the diagnostic report of a member (serving: %s)", (isServing, fields) => {
  const view = {
    quorum: () => ({ zabState: "broadcast" }),
    isServing: () => isServing,
    serverState: () => "leader",
    statistics: () => ({
      lastProcessedZxid: 26,
      aliveConnections: 1,
      outstandingRequests: 2,
      maxLatencyMs: 3,
    }),
  };
  vi.spyOn(process, "getActiveResourcesInfo").mockReturnValue(["A", "B", "A"]);
  expect(diagnosticReport(override(new FakeAdminView(), view))).toMatchObject({
    ...fields,
    zabState: "broadcast",
    activeResources: "A:2,B:1",
  });
});

test.each([0, 1, 2])(
  "a hangup stops a server only if it writes to the terminal (descriptor %d)",
  (terminal) => {
    fakeProcess();
    vi.spyOn(tty, "isatty").mockImplementation((descriptor) => descriptor === terminal);
    syncBuiltinESMExports();
    expect(serverStopSignals({}).includes("SIGHUP")).toBe(terminal > 0);
    expect(stopSignals({}).includes("SIGHUP")).toBe(terminal > 0 || process.platform === "linux");
  },
);

test("readiness is announced only on request, and a reader that has gone is no error", () => {
  const write = vi.spyOn(fs, "writeSync").mockReturnValue(6);
  const close = vi.spyOn(fs, "closeSync").mockReturnValue();
  syncBuiltinESMExports();
  for (const MENAGERIE_READY_FD of [undefined, "4", "3"]) announceReady({ MENAGERIE_READY_FD });
  expect([write.mock.calls, close.mock.calls]).toEqual([[[3, "ready\n"]], [[3]]]);
  write.mockImplementation(() => {
    throw new Error("EPIPE");
  });
  expect(() => announceReady({ MENAGERIE_READY_FD: "3" })).not.toThrow();
});
