import { afterEach, expect, test, vi } from "vitest";
import { Lock } from "../../../../../src/recipes/index.ts";
import { BEGIN, ScheduledJob, type StartedRun } from "../../../../../src/recipes/scheduling/scheduled-job.ts";
import { Deadline } from "../../../../../src/recipes/shared/deadline.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../../../support/clients/action-world.ts";

const world = actionWorld();
const run = (line: string) =>
  runMenagerie(line.split(" "), { variables: { MENAGERIE_SERVER: world.server.connectString } });
afterEach(() => void vi.restoreAllMocks());

test.each([-3600, 3600])(
  "once runs for the last due time, if its offset is %i s from now",
  async (distance) => {
    const begin = vi.spyOn(ScheduledJob.prototype, BEGIN).mockResolvedValue("claimed");
    const [period, due] = [86_400, Math.floor(Date.now() / 1000) + distance];
    await run(`once /job --period ${period} --offset ${due % period} -- true`);
    expect(begin.mock.calls[0]![0]).toBe((distance < 0 ? due : due - period) * 1000);
  },
);

test.each([
  ["failed", 0, true],
  ["lost", 0, true],
  ["succeeded", 0, false],
  ["failed", 60_000, false],
] as const)(
  "a skipped once mentions a %s run from %i ms earlier: %s",
  async (outcome, ageMs, isMentioned) => {
    const begin = vi.spyOn(ScheduledJob.prototype, BEGIN).mockResolvedValue("claimed");
    vi.spyOn(ScheduledJob.prototype, "lastRun").mockImplementation(async () => ({
      dueMs: begin.mock.calls[0]![0] - ageMs,
      startedAtMs: 0,
      outcome,
      identifier: "web1",
    }));
    expect(await run("once /job -- true")).toEqual({
      code: 77,
      out: "",
      err: isMentioned ? expect.stringContaining(`${outcome} on web1\n`) : "",
    });
  },
);

test("a skipped once has its exit code although the last run cannot be read", async () => {
  vi.spyOn(ScheduledJob.prototype, BEGIN).mockResolvedValue("claimed");
  vi.spyOn(ScheduledJob.prototype, "lastRun").mockRejectedValue(new Error("failed"));
  expect(await run("once /job -- true")).toEqual({ code: 77, out: "", err: "" });
});

test.each(["once /a", "once /a --last -- true", "lock /a", "elect /a --list -- true"])(
  "%s is a mistake",
  async (line) => {
    expect(await run(line)).toMatchObject({ code: 1, err: expect.stringContaining("command") });
  },
);

test("elect --list shows a leader without a name, and no control characters", async () => {
  const candidates = ["", "a\x1b"];
  vi.spyOn(Lock.prototype, "contenders").mockResolvedValue(candidates);
  expect(JSON.parse((await run("elect /a --list --json")).out)).toEqual({ leader: "", candidates });
  expect((await run("elect /a --list")).out).not.toContain("\x1b");
});

test.each([
  ["", "acquire", undefined],
  [" --wait 5", "acquire", 5000],
  [" --wait 0", "tryAcquire", undefined],
] as const)("SIGINT ends the wait of lock%s", async (flags, method, deadlineMs) => {
  const on = vi.spyOn(process, "on");
  const acquire = vi.spyOn(Lock.prototype, method).mockImplementation(async () => {
    on.mock.calls.findLast(([name]) => name === "SIGINT")![1]("SIGINT");
    throw new Error("aborted");
  });
  expect((await run(`lock /a${flags} -- true`)).code).toBe(130);
  expect(acquire.mock.calls).toEqual([[{ signal: expect.objectContaining({ aborted: true }), deadlineMs }]]);
});

test("once reports that an earlier run was lost, although it runs itself", async () => {
  const path = await world.plant();
  const client = await world.server.connect();
  const job = new ScheduledJob(client, path, { onError() {} });
  const earlier = await job[BEGIN](1000, new Deadline("the run"));
  await client.close();
  const { err } = await run(`once ${path} -- true`);
  await (earlier as StartedRun).end("failed").catch(() => {});
  await job.close();
  expect(err).toContain("1970-01-01T00:00:01.000Z may be incomplete");
});

test("once waits for the ensemble no longer than one period", async () => {
  const timers = vi.spyOn(globalThis, "setTimeout");
  await run(`once ${await world.plant()} --period 777 --wait 888 -- true`);
  expect(timers.mock.calls.map(([, ms]) => ms)).toContain(777_000);
});
