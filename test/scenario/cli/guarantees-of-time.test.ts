// A time means what the user thinks, through every front end, also after the server's clock has jumped.
import { describe, expect, onTestFinished, test } from "vitest";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { PAST_READS, startFrontEnds, UNDOS } from "../../support/cli/front-ends.ts";

const NOON = "2020-06-01T12:00:00Z";
const DAY = 86_400;

/** Sets /a to each value, with the server's clock at that many seconds after noon. */
async function historyOf(values: Record<string, number>) {
  let seconds = -60;
  const clock = { now: () => ({ elapsedMs: performance.now(), wallMs: Date.parse(NOON) + 1000 * seconds }) };
  const at = await startFrontEnds({}, { clock });
  onTestFinished(at.close);
  await at.zk.create("/a");
  const zxids: Record<string, string> = {};
  for (const [value, time] of Object.entries(values)) {
    seconds = time;
    zxids[value] = zxidText((await at.zk.set("/a", value)).mzxid);
  }
  return { at, zxids, value: async () => (await at.zk.getText("/a")).value };
}

describe.each([
  ["ahead before that time", { old: -30, ahead: DAY, good: -10, mistake: 10 }],
  ["behind after that time", { good: -10, mistake: 10, behind: -DAY, later: 20 }],
])("after the clock was briefly %s", (_case, values) => {
  test("every read of that time gives the value that the user means", async () => {
    const { at } = await historyOf(values);
    for (const [name, read] of Object.entries(PAST_READS))
      expect(await read(at, "/a", NOON), name).toBe("good");
    expect((await at.menagerie("get", "/a", "--at", NOON)).err).toContain("clock");
  });

  test.each(Object.entries(UNDOS))("an undo through the %s restores it", async (_name, undo) => {
    const { at, value } = await historyOf(values);
    expect([await undo(at, "/a", { from: NOON }), await value()]).toEqual([undefined, "good"]);
  });
});

test("a time that the clock has passed twice is rejected with both zxids, and a list covers both", async () => {
  const { at, zxids, value } = await historyOf({ a: -1, b: 1, c: 1800, d: -1800, e: -1, f: 1 });
  const offer = `after ${zxids.a}, and after ${zxids.e}`;
  for (const [name, read] of Object.entries(PAST_READS))
    expect(await read(at, "/a", NOON), name).toContain(offer);
  for (const [name, undo] of Object.entries(UNDOS))
    expect(await undo(at, "/a", { from: NOON }), name).toContain(offer);
  expect(await value()).toBe("f");
  expect((await at.menagerie("history", "/a", "--json", "--from", NOON)).out.trim().split("\n").length).toBe(
    5,
  );
});

test("a steady clock gives only the note about the chosen instant", async () => {
  const { at } = await historyOf({ good: -10, mistake: 10 });
  expect(await at.menagerie("get", "/a", "--at", NOON)).toEqual({
    code: 0,
    out: "good\n",
    err: expect.stringMatching(/^Note: --at \S+ means \S+\n$/),
  });
});
