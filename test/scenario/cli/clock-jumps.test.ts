import { expect, onTestFinished, test } from "vitest";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";

const [NOON, DAY] = [Date.parse("2020-06-01T12:00:00Z"), 86_400];

/** Sets /a to each value, with the server's clock at that many seconds after noon. */
async function historyOf(values: Record<string, number>) {
  let seconds = -60;
  const clock = { now: () => ({ elapsedMs: performance.now(), wallMs: NOON + 1000 * seconds }) };
  const server = await startWithDashboard({}, { clock });
  onTestFinished(() => server[Symbol.asyncDispose]());
  const zk = await server.client();
  await zk.create("/a");
  const zxids: Record<string, string> = {};
  for (const [value, at] of Object.entries(values)) {
    seconds = at;
    zxids[value] = zxidText((await zk.set("/a", value)).mzxid);
  }
  const run = (...args: string[]) =>
    runMenagerie([...args, "2020-06-01T12:00:00Z", "--server", server.address]);
  return { zk, zxids, run };
}

test.each([
  ["ahead before that time", { old: -30, ahead: DAY, good: -10, mistake: 10 }],
  ["behind after that time", { good: -10, mistake: 10, behind: -DAY, later: 20 }],
])("a time means the same after the clock was briefly %s", async (_case, values) => {
  const { zk, run } = await historyOf(values);
  expect(await run("get", "/a", "--at")).toMatchObject({
    out: "good\n",
    err: expect.stringContaining("clock"),
  });
  await run("undo", "/a", "--yes", "--from");
  expect((await zk.getText("/a")).value).toBe("good");
});

test("a time that the clock has passed twice is rejected with both zxids, and a list covers both", async () => {
  const { zk, zxids, run } = await historyOf({ a: -1, b: 1, c: 1800, d: -1800, e: -1, f: 1 });
  expect(await run("undo", "/a", "--yes", "--from")).toMatchObject({
    code: 1,
    err: expect.stringContaining(`after ${zxids.a}, and after ${zxids.e}`),
  });
  expect((await zk.getText("/a")).value).toBe("f");
  expect((await run("history", "/a", "--json", "--from")).out.trim().split("\n").length).toBe(5);
});

test("a steady clock gives no note", async () => {
  const { run } = await historyOf({ good: -10, mistake: 10 });
  expect(await run("get", "/a", "--at")).toEqual({ code: 0, out: "good\n", err: "" });
});
