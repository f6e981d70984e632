import * as fc from "fast-check";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { printLine } from "../../../../../src/cli/commands/history/line-text.ts";
import type {
  ChangeLine,
  HistoryLine,
  StepLine,
  HistoricalZnodeJson as Znode,
} from "../../../../../src/protocol/history.ts";
import { historicalContext } from "../../../../support/cli/command-contexts.ts";

const TIME = "2030-01-31T04:00:00.000Z";
const OPEN = ["world:anyone:cdrwa"];
const znode = (data: string | null, fields: Partial<Znode> = {}): Znode => ({
  data,
  mode: "persistent",
  acl: OPEN,
  stat: {
    czxid: "0x1",
    ctime: TIME,
    mzxid: "0x1",
    mtime: TIME,
    version: 0,
    aversion: 0,
    ephemeralOwner: "0x0",
    dataLength: data?.length ?? 0,
  },
  ...fields,
});

/** What is printed, with `! ` before the lines of standard error. */
function printed(line: HistoryLine, authorName?: string, offsetMinutes = 0): string[] {
  const zone = vi.spyOn(Date.prototype, "getTimezoneOffset").mockReturnValue(offsetMinutes);
  onTestFinished(() => zone.mockRestore());
  const lines: string[] = [];
  const console = { out: (text: string) => lines.push(text), err: (text: string) => lines.push(`! ${text}`) };
  printLine(line, historicalContext({ console }), authorName);
  return lines;
}

const difference = (before: Znode | null, after: Znode | null) =>
  printed({ type: "difference", path: "/a", before, after }).slice(1);
const CHANGE: ChangeLine = {
  type: "change",
  path: "/a",
  time: TIME,
  zxid: "0x5",
  kind: "delete",
  session: "0x9",
  before: znode(""),
  after: null,
};

test("a change names its time, its cause and its author", () => {
  const origin: Partial<ChangeLine> = {
    users: ["ann", "bob"],
    addresses: ["192.0.2.1"],
    cause: "sessionEnd",
    sessionEnd: "expired",
  };
  expect(printed({ ...CHANGE, ...origin }, "Kafka broker 2", 90)).toEqual([
    "2030-01-31T02:30:00.000-01:30  0x5  delete /a (its session expired)",
    "  by Kafka broker 2, session 0x9, user ann or bob, from 192.0.2.1",
    "",
  ]);
  expect(printed(CHANGE, undefined, -60).slice(0, 2)).toEqual([
    "2030-01-31T05:00:00.000+01:00  0x5  delete /a",
    "  by session 0x9",
  ]);
  expect(
    printed({ ...CHANGE, session: "0x0", cause: "expiry", before: znode("", { mode: "container" }) }),
  ).toEqual([
    `${TIME}  0x5  delete /a (the container was empty)`,
    "  by the server",
    "  type: container",
    "",
  ]);
});

test("a step of an undo shows only what it changes, and notes go to standard error", () => {
  const step: Omit<StepLine, "op"> = {
    type: "step",
    path: "/a",
    before: znode("new"),
    after: znode("old", { acl: ["world:anyone:r"] }),
  };
  expect(printed({ ...step, op: "setACL" })).toEqual([
    "setACL /a",
    "  ACL: world:anyone:cdrwa -> world:anyone:r",
  ]);
  expect(printed({ ...step, op: "setData" })).toEqual(["setData /a", "  - new", "  + old"]);
  expect(printed({ ...step, op: "delete", after: null })).toEqual(["delete /a", "  - new"]);
  expect(printed({ type: "range", from: "0x1", fromTime: TIME, to: "0x2" })).toEqual([
    `! Searched the transactions after 0x1 (${TIME}) up to 0x2.`,
  ]);
});

describe("a difference", () => {
  const numbers = (count: number) => Array.from({ length: count }, (_, at) => `${at + 1}`).join("\n");

  test.each<[string, Znode | null, Znode | null, unknown[]]>([
    ["between equal znodes", znode("a"), znode("a"), ["  (the same as before)"]],
    ["between null and empty data", znode(null), znode(""), ["  - (null)", "  + (empty)"]],
    ["between empty and null data", znode(""), znode(null), ["  - (empty)", "  + (null)"]],
    ["of a new empty znode", null, znode(null), []],
    [
      "in binary data",
      null,
      znode(null, { dataBase64: "/wA=" }),
      [expect.stringMatching(/^ {2}\+ \|00000000.*ff 00/)],
    ],
    [
      "late in a text",
      znode(numbers(9)),
      znode(`${numbers(8)}\nnine`),
      ["  @ line 7", "    7", "    8", "  - 9", "  + nine"],
    ],
  ])("%s", (_, before, after, lines) => {
    expect(difference(before, after)).toEqual(lines);
  });

  test("is cut after 200 lines and 2,000 characters", () => {
    expect(difference(null, znode(numbers(200))).at(-1)).toBe("  + 200");
    expect(difference(null, znode(numbers(203))).slice(199)).toEqual([
      "  + 200",
      "  (and 3 more lines; --json has all data)",
    ]);
    expect(difference(null, znode("x".repeat(1999)))).toEqual([`  + ${"x".repeat(1999)}`]);
    expect(difference(null, znode("x".repeat(2004)))).toEqual([
      `  + ${"x".repeat(1999)} (and 5 more characters)`,
    ]);
  });

  test.each([
    [78, 2000, false],
    [79, 2000, true],
    [79, 1999, false],
  ])("after %i equal characters of %i begins near the change: %s", (equal, length, isSkipped) => {
    const lineWith = (letter: string) => znode("=".repeat(equal).padEnd(length, letter));
    const start = isSkipped ? `(after 39 equal characters) ${"=".repeat(40)}` : "=".repeat(equal);
    expect(
      difference(lineWith("a"), lineWith("b")).map((line) => line.replace(/([ab])\1\1+.*/, "$1")),
    ).toEqual([`  - ${start}a`, `  + ${start}b`]);
  });
});

test("applying the printed difference to the old lines gives the new lines", async () => {
  const lines = fc.array(fc.constantFrom("a", "b", "c", "-d", "+e"), { maxLength: 8 });
  await fc.assert(
    fc.property(lines, lines, lines, lines, (start, removed, added, end) => {
      const old: string[] = [...start, ...removed, ...end];
      const fresh: string[] = [...start, ...added, ...end];
      fc.pre(old.length > 0 && fresh.length > 0 && old.join() !== fresh.join());
      const patched: string[] = [];
      let at = 0;
      for (const line of difference(znode(old.join("\n")), znode(fresh.join("\n")))) {
        const [mark, text] = [line[2], line.slice(4)];
        if (mark === "@") {
          while (at < Number(text.replace("line ", "")) - 1) patched.push(old[at++]!);
          continue;
        }
        if (mark !== "+") expect(text).toBe(old[at++]);
        if (mark !== "-") patched.push(text);
      }
      expect([...patched, ...old.slice(at)]).toEqual(fresh);
    }),
    { seed: 1, numRuns: 300 },
  );
});

test.each([
  ["expiry", "it expired"],
  ["sessionEnd", "its session ended"],
  ["reconfig", "reconfig"],
] as const)("the cause %s reads %j, and a client's name is quoted", (cause, text) => {
  expect(
    printed({ ...CHANGE, cause, clientName: 'a", user root', before: znode("", { mode: "ttl", ttlMs: 5 }) }),
  ).toEqual([
    `${TIME}  0x5  delete /a (${text})`,
    '  by session 0x9, client "a\\", user root"',
    "  type: TTL of 5 ms",
    "",
  ]);
});

test.each([
  ["created", null, znode("")],
  ["deleted", znode(""), null],
  ["changed", znode(""), znode(null)],
])("a difference says %s", (verb, before, after) => {
  expect(printed({ type: "difference", path: "/a", before, after })[0]).toBe(`${verb} /a`);
});

test("a common start is skipped if either line is too long", () => {
  const [short, long] = [znode("a".repeat(1990)), znode("a".repeat(1990) + "b".repeat(50))];
  expect([...difference(short, long), ...difference(long, short)]).toEqual(
    Array(4).fill(expect.stringContaining("(after 1950 equal characters)")),
  );
});

test("HBase's values are compared by field", () => {
  const value = (last: string) => znode(null, { dataBase64: btoa(`PBUF\x08${last}`) });
  expect(difference(value("\x01"), value("\x02"))).toEqual([
    expect.stringMatching(/- .*: 1$/),
    expect.stringMatching(/\+ .*: 2$/),
  ]);
});

test("binary values are compared by a hash beyond their first MiB", () => {
  const endingIn = (byte: number) =>
    znode(null, {
      dataBase64: Buffer.alloc(2 ** 20 + 3, 0xff)
        .fill(byte, 2 ** 20)
        .toString("base64"),
    });
  expect(difference(endingIn(1), endingIn(2)).slice(-2)).toEqual([
    expect.stringMatching(/^ {2}- \(3 more bytes, with SHA-256 \w{64}\)$/),
    expect.stringMatching(/^ {2}\+ \(3 more bytes, with SHA-256 \w{64}\)$/),
  ]);
});
