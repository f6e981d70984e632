import { expect, onTestFinished, test, vi } from "vitest";
import { IncompleteError } from "../../../../src/actions/action-error.ts";
import { CommandConnection, type OpenClient } from "../../../../src/cli/session/connection.ts";
import { CallFailure, callFailure } from "../../../../src/cli/session/failure.ts";
import { withConnection } from "../../../../src/cli/session/with-session.ts";
import { commandError } from "../../../../src/cli/shell/output/error-text.ts";
import { Host } from "../../../../src/client/host.ts";
import {
  AuthFailedError,
  Client,
  ClosedError,
  ConnectionError,
  DeadlineError,
  SessionExpiredError,
} from "../../../../src/client/index.ts";
import { renewsDeadlines } from "../../../../src/client/renewed-deadlines.ts";
import { stubClient } from "../../../support/cli/shell-session.ts";
import { hasSettled } from "../../../support/held-calls.ts";

test.each([
  [new SessionExpiredError("gone", "unknown"), "SESSIONEXPIRED", undefined],
  [new ClosedError("gone", "unknown"), "CONNECTIONLOSS", undefined],
  [new AuthFailedError("gone", "unknown"), "AUTHFAILED", "/a"],
  [new DeadlineError("gone", "unknown"), "CONNECTIONLOSS", "/a"],
  [new ConnectionError("lost", "gone", { outcome: "unknown" }), "CONNECTIONLOSS", "/a"],
])("%s becomes %s, and may still have been applied", (error, code, path) => {
  expect({ ...callFailure(error, "/a") }).toMatchObject({ code, path, outcome: "unknown" });
});

test("an empty path hides that of the failure", () => {
  expect(commandError(new CallFailure("NOAUTH", "/a"), "")?.message).toBe("Insufficient permission : ");
});

test("a long outage keeps its latest reasons, and passes warnings on", () => {
  const open = vi.fn<OpenClient>(() => stubClient({}, "connecting"));
  const warn = vi.fn();
  const connection = new CommandConnection("a:1", open, warn);
  const log = open.mock.calls[0]![1];
  const reasons = Array.from({ length: 150 }, (_, at) => ({ message: `${at}` }));
  for (const { message } of reasons) log.warn({}, message);
  for (const code of ["MENAGERIE_NOT_CONNECTED", "MENAGERIE_TLS_NOT_RENEWED"]) log.warn({ code }, code);
  expect(connection.lossError().reasons).toEqual(reasons.slice(50));
  expect(warn).toHaveBeenCalledTimes(2);
});

function freezeTime(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
  });
}

test.each(["ready", "settles"] as const)(
  "%s waits exactly for its timeout, even before any server is known",
  async (method) => {
    freezeTime();
    const client = stubClient({ serverCount: 0 }, "connecting");
    const wait = new CommandConnection("a:1", () => client)[method](1000);
    vi.advanceTimersByTime(999);
    client.enter("suspended");
    expect([await hasSettled(wait), vi.getTimerCount()]).toEqual([false, 1]);
    vi.advanceTimersByTime(1);
    expect(await hasSettled(wait)).toBe(true);
  },
);

test.each([
  [true, /^\{"type":"note"/],
  [false, /^Warning: not connected/],
])("a command warns of an outage, and ends with its session (JSON: %s)", async (json, warning) => {
  freezeTime();
  // The client never dials.
  vi.spyOn(Host.prototype, "step").mockReturnValue();
  vi.spyOn(Client.prototype, "close").mockResolvedValue();
  const output = { out: vi.fn(), err: vi.fn() };
  await withConnection(
    { flags: { json }, variables: { MENAGERIE_SERVER: "unused.invalid" }, output },
    {},
    async (_, options) => {
      expect([options.afterExpiry, renewsDeadlines(options)]).toEqual(["end", true]);
      vi.advanceTimersByTime(15_000);
    },
  );
  expect(output.err.mock.calls).toEqual([[expect.stringMatching(warning)]]);
});

test.each([
  ["0x5", "undo 0x5 /a"],
  [undefined, "history /a -R --from 0x4"],
])("an action that stops after the write %s keeps its cause's code and advises %s", (zxid, advice) => {
  const fields = { done: 0, total: 2, path: "/a", since: "0x4", verb: "set", undo: { path: "/a", zxid } };
  const error = commandError(new IncompleteError(new CallFailure("NOAUTH"), fields));
  expect([error?.code, error?.message.split("run: ")[1]]).toEqual(["NOAUTH", advice]);
});
