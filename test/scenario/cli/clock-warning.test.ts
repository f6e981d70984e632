// A command that turns a duration into a time with its own clock warns, or refuses a change, if the server's clock is
// far from it.
import { describe, expect, onTestFinished, test } from "vitest";
import { startFrontEnds } from "../../support/cli/front-ends.ts";

const HOUR_MS = 3_600_000;

async function serverAhead(offsetMs: number) {
  const clock = { now: () => ({ elapsedMs: performance.now(), wallMs: Date.now() + offsetMs }) };
  const at = await startFrontEnds({}, { clock });
  onTestFinished(at.close);
  await at.zk.create("/a/b", { parents: true });
  // Only an administrator may add a rule.
  await at.zk.setAcl("/", [
    { perms: 31, id: { scheme: "world", id: "anyone" } },
    { perms: 31, id: { scheme: "auth", id: "" } },
  ]);
  return at;
}

describe.each([
  "find /a --older-than 12h",
  "find /a --older-than 12h --delete --dry-run",
  "find /a --newer-than 12h",
  "apps /a",
])("%s", (line) => {
  test.each([
    [-24.5 * HOUR_MS, "24 h ahead of"],
    [3.5 * HOUR_MS, "3 h behind"],
  ])("warns if the server's clock is off by %d ms", async (offsetMs, difference) => {
    const at = await serverAhead(offsetMs);
    const { code, err } = await at.menagerie(...line.split(" "));
    expect(err).toContain(`Warning: This machine's clock is ${difference} that of ${at.address}.`);
    expect(code).toBe(0);
  });

  test("does not warn of a few seconds", async () => {
    const { code, err } = await (await serverAhead(4000)).menagerie(...line.split(" "));
    expect(err).not.toContain("clock");
    expect(code).toBe(0);
  });
});

test("with --json the warning is a note, and a search without an age has none", async () => {
  const at = await serverAhead(HOUR_MS);
  const { err } = await at.menagerie("find", "/a", "--older-than", "1h", "--json");
  const notes = err.trim().split("\n");
  expect(notes.map((line) => JSON.parse(line))).toContainEqual({
    type: "note",
    text: expect.stringContaining("clock"),
  });
  expect((await at.menagerie("find", "/a")).err).not.toContain("clock");
});

test.each([
  ["find", "/a", "--older-than", "1ms", "--delete", "--yes"],
  ["undo", "--from", "1m ago", "/a", "--yes"],
])("%s refuses to change data by a wrong clock", async (...line) => {
  const at = await serverAhead(-24 * HOUR_MS);
  expect(await at.menagerie(...line)).toMatchObject({
    code: 1,
    err: expect.stringContaining("Nothing was changed. Correct the clock first."),
  });
  expect(await at.zk.exists("/a/b")).not.toBeNull();
});

test.each([
  [-24 * HOUR_MS, 1, 0],
  [4000, 0, 1],
])(
  "with a clock that is off by %d ms, a rule with an expiry exits with %d",
  async (offsetMs, code, count) => {
    const at = await serverAhead(offsetMs);
    const rule = (line: string) => at.menagerie("rule", ...line.split(" "), "--auth", "ann:s3cr3t");
    expect((await rule("add --expires 30d address 192.0.2.1 block")).code).toBe(code);
    expect(JSON.parse((await rule("list --json")).out).rules).toHaveLength(count);
  },
);
