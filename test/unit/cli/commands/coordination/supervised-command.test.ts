import childProcess from "node:child_process";
import { EventEmitter } from "node:events";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { afterEach, describe, expect, test, vi } from "vitest";
import { hasOurOutput } from "../../../../../src/cli/commands/coordination/process-traits.ts";
import { HoldExit, runHolding } from "../../../../../src/cli/commands/coordination/run-holding.ts";
import { SupervisedCommand } from "../../../../../src/cli/commands/coordination/supervised-command.ts";
import { hasProcFiles, type RunningProcess } from "../../../../../src/tools/process-tree.ts";
import { heldLock, holdingInvocation, idleChild } from "../../../../support/cli/command-contexts.ts";
import { replacePauses } from "../../../../support/cli/directories.ts";
import { idleClient } from "../../../../support/clients/idle-client.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../../support/held-calls.ts";
import { override } from "../../../../support/override.ts";
import { replace } from "../../../../support/replace.ts";

const host = { list: vi.fn<() => RunningProcess[]>(), signal: vi.fn(), endWatchdog: vi.fn() };

/** These are above the largest pid of Linux. */
const [PID, JOB, DAEMON] = [5_000_000, 5_000_001, 5_000_002];
const running = (pid: number, parent = 1, session = PID) => ({ pid, parent, session, group: pid });

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** Replaces processes, signals and /proc with `host`. */
function fakeHost() {
  for (const mock of Object.values(host)) mock.mockReset();
  host.list.mockReturnValue([]);
  const stdin = Object.assign(new EventEmitter(), { write() {}, end: host.endWatchdog });
  const child = Object.assign(idleChild(), { pid: PID, signalCode: null, stdin });
  vi.spyOn(childProcess, "spawn").mockReturnValue(child);
  vi.spyOn(process, "kill").mockImplementation(host.signal);
  const { readdirSync, readFileSync } = fs;
  let listed: RunningProcess[] = [];
  replace(fs, "readdirSync", (path: string, options: never) => {
    if (path !== "/proc") return readdirSync(path, options);
    listed = host.list();
    return listed.map(({ pid }) => String(pid));
  });
  replace(fs, "readFileSync", (path: string, options: never) => {
    const found = listed.find(({ pid }) => path === `/proc/${pid}/stat`);
    return found
      ? `${found.pid} (job) S ${found.parent} ${found.group} ${found.session}`
      : readFileSync(path, options);
  });
  syncBuiltinESMExports();
  const polls = new HeldCalls();
  replacePauses(() => polls.call());
  return { exit: () => child.emit("exit", 0), poll: () => polls.resolve(polls.count - 1) };
}

describe.skipIf(!hasProcFiles())("a supervised command", () => {
  test("waits for a process that one listing has missed, and keeps its watchdog until then", async () => {
    const { exit, poll } = fakeHost();
    const command = new SupervisedCommand(["job"], {}, { awaitsServices: true });
    host.list.mockReturnValueOnce([]).mockReturnValueOnce([running(JOB)]);
    exit();
    expect(await hasSettled(command.exitCode)).toBe(false);
    expect(host.endWatchdog).not.toHaveBeenCalled();
    await poll();
    expect(await command.exitCode).toBe(0);
    command.signal("SIGKILL");
    expect(host.signal).not.toHaveBeenCalled();
  });

  test("follows a descendant's session only until that is empty", () => {
    fakeHost();
    const command = new SupervisedCommand(["job"], {});
    const orphan = running(DAEMON, 1, DAEMON);
    const groups = [[running(PID), running(DAEMON, PID, DAEMON)], [orphan], [], [orphan]].map((processes) => {
      host.list.mockReturnValue(processes);
      host.signal.mockClear();
      command.signal("SIGTERM");
      return host.signal.mock.calls.map(([group]) => -group);
    });
    expect(groups).toEqual([[PID, DAEMON], [PID, DAEMON], [PID], [PID]]);
  });

  test.each([
    ["SIGKILL", "SIGKILL"],
    ["SIGINT", "SIGTERM"],
  ] as const)("that got %s sends %s to a process that appears later", async (first, later) => {
    const { exit } = fakeHost();
    new SupervisedCommand(["job"], {}).signal(first);
    host.list.mockReturnValue([running(JOB)]);
    exit();
    await nextTurn();
    expect(host.signal).toHaveBeenCalledWith(-JOB, later);
  });

  test("does not treat an earlier reload as an interruption", async () => {
    const { exit } = fakeHost();
    const command = new SupervisedCommand(["job"], {}, { allowsBackground: true });
    host.list.mockReturnValue([running(JOB)]);
    command.signal("SIGHUP");
    exit();
    expect(await hasSettled(command.exitCode)).toBe(true);
    expect(host.signal.mock.calls).toEqual([[-PID, "SIGHUP"]]);
  });

  test.each([true, false])(
    "reports a lost lock after its successful exit (signalled: %s)",
    async (isSignalled) => {
      const { exit } = fakeHost();
      const loss = new AbortController();
      const hold = heldLock(loss.signal);
      const invocation = holdingInvocation(["job"]);
      const result = runHolding(
        invocation,
        idleClient({ shortestTimeoutMs: 3_600_000 }),
        "the lock",
        async () => hold,
      );
      await nextTurn();
      override(hold, { isHeld: false });
      if (isSignalled) loss.abort();
      expect(await hasSettled(result)).toBe(false);
      exit();
      await expect(result).rejects.toMatchObject({ exitCode: HoldExit.lost });
    },
  );
});

test.skipIf(!hasProcFiles()).each(["its supervisor", "somebody else"])(
  "a command that %s has interrupted may leave nothing in the background",
  async (sender) => {
    const { exit } = fakeHost();
    const command = new SupervisedCommand(["job"], {}, { allowsBackground: true });
    if (sender === "its supervisor") command.signal("SIGINT");
    else vi.mocked(childProcess.spawn).mock.results[0]!.value.signalCode = "SIGKILL";
    host.list.mockReturnValue([running(JOB)]);
    exit();
    expect(await hasSettled(command.exitCode)).toBe(false);
    expect(host.signal).toHaveBeenCalledWith(-JOB, "SIGTERM");
  },
);

test.skipIf(!hasProcFiles()).each([
  ["pipe:[1]", "pipe:[1]", true],
  ["pipe:[1]", "pipe:[2]", false],
  ["/dev/null", "/dev/null", false],
])("if we write to %s and a job to %s, it shares our output: %s", (ours, theirs, expected) => {
  const { readlinkSync } = fs;
  const outputs = { [`/proc/${process.pid}/fd/1`]: ours, [`/proc/${JOB}/fd/1`]: theirs };
  vi.spyOn(fs, "readlinkSync").mockImplementation((path) => outputs[String(path)] ?? readlinkSync(path));
  syncBuiltinESMExports();
  expect(hasOurOutput(JOB)).toBe(expected);
});
