import { describe, expect, it, vi } from "vitest";
import {
  argumentBytesOf,
  runFourLetterWord,
} from "../../../../src/admin/four-letter-words/run-four-letter-word.ts";
import { stmk } from "../../../../src/admin/four-letter-words/trace-mask.ts";
import { whitelistOf } from "../../../../src/admin/four-letter-words/whitelist.ts";
import {
  FOUR_LETTER_WORDS,
  fourLetterWordOf,
  TELNET_CLOSE,
} from "../../../../src/admin/four-letter-words/word-table.ts";
import { CONNECTION_A, FakeAdminView, nextTurn, quorumView } from "../../../support/admin/fake-admin-view.ts";

const WORDS =
  "conf cons crst dirs dump envi gtmk hash isro mntr ruok srst srvr stat stmk wchc wchp wchs".split(" ");

async function run(
  word: string,
  whitelist: ReadonlySet<string>,
  view = new FakeAdminView(),
): Promise<string> {
  let text = "";
  await runFourLetterWord(word, new Uint8Array(8), view, { whitelist, nextTurn }, (chunk) => {
    text += chunk;
  });
  return text;
}

describe("recognition by the first four bytes", () => {
  it("recognises Apache's four-letter words, and only those", () => {
    expect(Object.keys(FOUR_LETTER_WORDS).sort()).toEqual(WORDS);
    for (const word of WORDS) expect(fourLetterWordOf(Buffer.from(word).readInt32BE())).toBe(word);
    for (const text of ["RUOK", "xxxx", "rouk", "\0\0\0\x2d"]) {
      expect(fourLetterWordOf(Buffer.from(text).readInt32BE())).toBe(undefined);
    }
  });

  it("recognises telnet's close sequence", () => {
    expect(fourLetterWordOf(Buffer.from("fff4fffd", "hex").readInt32BE())).toBe(TELNET_CLOSE);
  });

  it("no four-letter word is also a valid frame length", () => {
    const juteMaxBuffer = 0xfffff;
    for (const word of WORDS) expect(Buffer.from(word).readInt32BE()).toBeGreaterThan(juteMaxBuffer);
  });
});

describe("whitelist", () => {
  it("allows only srvr by default", () => {
    expect([...whitelistOf([], false)]).toEqual(["srvr"]);
  });

  it("read-only mode adds isro", () => {
    expect([...whitelistOf([], true)].sort()).toEqual(["isro", "srvr"]);
  });

  it("trims whitespace and ignores empty entries", () => {
    expect([...whitelistOf([" ruok", "stat ", ""], false)].sort()).toEqual(["ruok", "srvr", "stat"]);
  });

  it("a star allows every four-letter word, even in a list", () => {
    for (const word of WORDS) expect(whitelistOf(["ruok", " * "], false).has(word)).toBe(true);
  });

  it("rejects other commands with one line, even while not serving, and without reading their argument", async () => {
    const view = new FakeAdminView();
    view.serving = false;
    const whitelist = whitelistOf([], false);
    for (const word of WORDS.filter((w) => w !== "srvr")) {
      expect(await run(word, whitelist, view)).toBe(
        `${word} is not executed because it is not in the whitelist.\n`,
      );
      expect(argumentBytesOf(word, whitelist)).toBe(0);
    }
    expect(view.mask.toNumber()).toBe(306);
  });

  it("rejects telnet's sequence like a command, and ignores it with a star", async () => {
    const rejection = "telnet close is not executed because it is not in the whitelist.\n";
    expect(await run(TELNET_CLOSE, whitelistOf([], false))).toBe(rejection);
    expect(await run(TELNET_CLOSE, whitelistOf(["*"], false))).toBe("");
  });

  it("a listed name that is not a four-letter word has no effect", async () => {
    expect(await run("constructor", whitelistOf(["constructor"], false))).toBe("");
    expect(argumentBytesOf("constructor", whitelistOf(["constructor"], false))).toBe(0);
  });
});

describe("arguments", () => {
  it("only stmk takes an argument", () => {
    const whitelist = whitelistOf(["*"], false);
    for (const word of WORDS) expect(argumentBytesOf(word, whitelist)).toBe(word === "stmk" ? 8 : 0);
  });
});

describe("long responses", () => {
  const watchesOf = (count: number) =>
    function* () {
      for (let i = 0; i < count; i++) yield { path: `/app/node-${i}`, sessionIds: [] };
    };

  it("are written in chunks, one per turn", async () => {
    const view = new FakeAdminView();
    Object.assign(view, { watchesByPath: watchesOf(10_000) });
    const chunks: string[] = [];
    let turns = 0;
    const options = {
      whitelist: whitelistOf(["*"], false),
      nextTurn: async () => {
        turns++;
      },
    };
    await runFourLetterWord("wchp", new Uint8Array(), view, options, (chunk) => {
      chunks.push(chunk);
      expect(turns).toBe(chunks.length - 1);
    });
    expect(chunks.join("")).toMatch(/^\/app\/node-0\n.*\/app\/node-9999\n\n$/s);
    expect(chunks.join("").split("\n")).toHaveLength(10_002);
    expect(Math.max(...chunks.map((chunk) => chunk.length))).toBeLessThan(17 * 1024);
    expect(chunks.length).toBeGreaterThan(9);
  });

  it("wait for the socket", async () => {
    const view = new FakeAdminView();
    let made = 0;
    Object.assign(view, {
      *watchesByPath() {
        for (;;) {
          made++;
          yield { path: "/app/".padEnd(1000, "x"), sessionIds: [] };
        }
      },
    });
    const options = { whitelist: whitelistOf(["*"], false), nextTurn };
    const full = new Error("the socket was closed");
    const write = () => (made > 100 ? Promise.reject(full) : Promise.resolve());
    await expect(runFourLetterWord("wchp", new Uint8Array(), view, options, write)).rejects.toBe(full);
    expect(made).toBeLessThan(120);
  });
});

const member = (fields: object) => ({ quorumView: { ...quorumView([]), ...fields } });
const connected = (fields: object) => ({ clients: [{ ...CONNECTION_A, ...fields }] });
const NO_SESSIONS = { bucketCount: 0, elementCount: 0, buckets: [] };

it.each<[string, string, object]>([
  ["conf", "quorumPort=1|2\n", member({ quorumAddress: { all: ["[::1]:1", "b:2"] } })],
  ["conf", "peerType=1\n", member({ isObserver: true })],
  ["mntr", "zk_observer_master_id\t0\n", member({ observerMasterId: 0 })],
  ["srvr", "Set aside doubtful: 1\n", member({ doubtfulSets: 1 })],
  ["stat", "Set aside doubtful: 2\n", { ...member({ doubtfulSets: 2 }), serving: false }],
  ["cons", ",lcxid=0x0,", connected({ lastCxid: 0 })],
  ["cons", ",lcxid=0x1a,", connected({ lastCxid: 26 })],
  [
    "cons",
    ') tls=p cipher=c x509="CN=\\"a\\"\\n"\n',
    connected({ tls: { protocol: "p", cipher: "c", identity: 'CN="a"\n' } }),
  ],
  [
    "dump",
    "Local Session Sets (0)/(0):\nGlobal Session Sets",
    { sessions: () => ({ local: NO_SESSIONS, global: NO_SESSIONS }) },
  ],
])("%s can report %j", async (word, text, state) => {
  expect(await run(word, new Set(WORDS), Object.assign(new FakeAdminView(), state))).toContain(text);
});

it.each([
  ["dump", "ephemerals"],
  ["wchc", "watchesBySession"],
  ["wchp", "watchesByPath"],
] as const)("%s treats an unknown caller as anonymous, and not as a member", async (word, method) => {
  const view = new FakeAdminView();
  const read = vi.spyOn(view, method);
  await run(word, new Set(WORDS), view);
  expect(read).toHaveBeenCalledWith({ credentials: [] });
});

it("stmk reads its argument from the middle of a buffer", () => {
  expect(stmk(new FakeAdminView(), Uint8Array.of(9, 0, 0, 0, 1, 128, 0, 0, 0, 9).subarray(1, 9))).toEqual([
    String(0x1_8000_0000),
  ]);
});
