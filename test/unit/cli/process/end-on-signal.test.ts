import { EventEmitter } from "node:events";
import { expect, it, onTestFinished, vi } from "vitest";
import {
  endOnSignal,
  ignoresHangup,
  type SignalledProcess,
  stopSignals,
} from "../../../../src/cli/process/end-on-signal.ts";
import { OperatorCommands } from "../../../../src/cli/process/operator-commands.ts";
import { ignoreHangup, inheritingHangup } from "../../../../src/tools/hangup.ts";
import { runCommand } from "../../../../src/tools/rollout/run-command.ts";

/** A fake process that records how it was terminated. */
function processWith(pid: number): { self: SignalledProcess & EventEmitter; ends: string[] } {
  const ends: string[] = [];
  const self = Object.assign(new EventEmitter(), {
    pid,
    // The emitter's own function, with the overloads for signals.
    once: process.once,
    kill: (target: number, signal?: string | number): true => {
      ends.push(`kill ${target} ${signal}`);
      return true;
    },
    exit: (code?: number | string | null) => {
      ends.push(`exit ${code}`);
      throw new Error("the process has ended");
    },
  });
  return { self, ends };
}

it("a signal closes a server that has started, and is reported", () => {
  const { self, ends } = processWith(4711);
  const reported: string[] = [];
  endOnSignal(
    () => ({ close: async () => void ends.push("close") }),
    (signal) => reported.push(signal),
    self,
  );
  self.emit("SIGTERM");
  expect(ends).toEqual(["close"]);
  expect(reported).toEqual(["SIGTERM"]);
});

it("a signal terminates a process that is still starting", () => {
  const { self, ends } = processWith(4711);
  endOnSignal(() => undefined, expect.unreachable, self);
  self.emit("SIGTERM");
  expect(ends).toEqual(["kill 4711 SIGTERM"]);
});

it("a signal terminates process 1 of a container that is still starting", () => {
  const { self, ends } = processWith(1);
  endOnSignal(() => undefined, expect.unreachable, self);
  expect(() => self.emit("SIGTERM")).toThrow("the process has ended");
  expect(ends).toEqual(["exit 143"]);
});

it.each([
  ["ignore", true, true],
  ["stop", false, false],
  [undefined, true, false],
  [undefined, false, true],
])(
  "SIGHUP: with %s from the script and a terminal (%s), it is ignored: %s",
  (seen, hasTerminal, expected) => {
    expect(ignoresHangup({ MENAGERIE_SIGHUP: seen }, hasTerminal)).toBe(expected);
  },
);

it.each([["kill -HUP $$"], [["sh", "-c", "kill -HUP $$"]]])(
  "the command %j ignores SIGHUP only if its parent does",
  async (command) => {
    stopSignals({ MENAGERIE_SIGHUP: "ignore" });
    const underNohup = inheritingHangup(command);
    process.off("SIGHUP", ignoreHangup);
    expect(await runCommand(underNohup, 60_000)).toBeUndefined();
    expect(await runCommand(inheritingHangup(command), 60_000)).toBe("ended with SIGHUP");
  },
);

it("a signal ends a rollout only after its running command", async () => {
  const events: string[] = [];
  const kill = vi.spyOn(process, "kill").mockImplementation((_, signal) => {
    events.push(`${signal}`);
    return true;
  });
  onTestFinished(() => kill.mockRestore());
  const output = { out: () => {}, err: () => void events.push("waiting") };
  const invocation = { flags: {}, variables: { MENAGERIE_SIGHUP: "stop" }, output };
  const commands = new OperatorCommands(invocation, 60_000, () => void events.push("report"));
  const running = commands.run("true");
  process.listeners("SIGTERM").at(-1)!("SIGTERM");
  expect(events).toEqual(["waiting"]);
  await running;
  expect(events).toEqual(["waiting", "report", "SIGTERM"]);
});
