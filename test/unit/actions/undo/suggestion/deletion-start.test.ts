import { expect, test } from "vitest";
import {
  consumersOf,
  deletionStart,
  type SubtreeChange,
} from "../../../../../src/actions/undo/suggestion/deletion-start.ts";

const KINDS = { "+": "create", "*": "create", "=": "update", "-": "delete", "~": "reap" } as const;
const times = (count: number, words: (at: number) => string) =>
  Array.from({ length: count }, (_, at) => words(at)).join(" ");
const removal = (session: string, from: number, count: number) =>
  times(count, (at) => `${session}-/${from + at}`);

function changesOf(words: string[]): SubtreeChange[] {
  let timeMs = 0;
  return words.flatMap((word, zxid): SubtreeChange[] => {
    const [, session, sign, path] = /^!?([a-z])(.)(.*)/.exec(word) ?? [];
    if (session === undefined) timeMs += 1000 * Number(word);
    const kind = KINDS[sign as keyof typeof KINDS];
    return session === undefined
      ? []
      : [{ zxid, timeMs, session, kind, path: `/r${path}`, hasData: "+=".includes(sign!) }];
  });
}

// A word is a session, a kind and a path below the root, or a pause in seconds. `*` creates a znode without data, and
// `!` marks the expected start.
test.each([
  ["spans attempts of several sessions", "!a-/1 a-/2 600 b-/3 60 c-/4 c-"],
  ["leaves out an old deletion", "a-/1 1000 !a-/2 a-"],
  ["spans a heartbeat in the subtree", "!a-/1 a=/beat a-/2 b=/beat a-/beat a-"],
  [
    "spans temporary znodes between attempts",
    `!a-/1 a-/2 ${times(30, (at) => `b+/t/${at} b-/t/${at}`)} c-/t c-`,
  ],
  ["spans a fast producer", `!${times(30, (at) => `a-/${at} b+/${30 + at}`)} ${removal("a", 30, 30)} a-`],
  ["spans the server's removal of a container", "!a-/c/1 60 s~/c 60 s~"],
  ["spans an application that recreates its parents", "!a-/c/1 a-/c a- b* b*/c a-/c a-"],
  ["keeps a znode that replaced a deleted one", "a-/1 a+/2 !a-/2 a-"],
  ["spans a znode that the deleter creates", "!a-/1 a-/2 a+/3 a-/3 a-"],
  ["stops at a new subtree", "a-/1 a-/2 a- b* b*/3 !a-/3 a-"],
  ["stops at a restored subtree", "a-/1 a-/2 a- b* b+/1 !a-/1 a-"],
  ["keeps newer values rather than one deleted znode", "a-/1 a=/2 a=/3 !b-/2 b-/3 b-"],
  ["leaves out finished jobs", `${times(40, (at) => `p+/${at + 5} c-/${at}`)} !${removal("a", 40, 5)} a-`],
  [
    "leaves out the deleter's own finished jobs",
    `${times(40, (at) => `a-/${at} a+/${at + 5}`)} !${removal("a", 40, 5)} a-`,
  ],
  [
    "leaves out the parts of finished jobs",
    `${times(40, (at) => `c-/${at}/x c-/${at} p+/${at + 1} p+/${at + 1}/x`)} !a-/40/x a-/40 a-`,
  ],
  ["gains nothing from a temporary znode", "a-/1 b+/x/t b-/x/t b=/2 !c-/2 c-"],
  ["of many znodes spans several writes", `!a-/x ${times(8, (at) => `b=/${at}`)} ${removal("a", 0, 40)} a-`],
  [
    "of many znodes stops at too many writes",
    `a-/x ${times(9, (at) => `b=/${at}`)} !${removal("a", 0, 40)} a-`,
  ],
  [
    "spans writes before a znode that the deleter creates",
    "!a-/0 b=/4 b=/5 a-/1 a-/2 a+/x/3 a-/x/3 a-/4 a-/5 a-",
  ],
  [
    "spans recreated parents despite a write in the last attempt",
    "!a-/1 a-/2 a-/3 a- b* b*/2 b*/3 a-/2 b=/3 a-/3 a-",
  ],
  ["spans the longest pause", "!a-/1 900 b-/2 b-"],
  ["spans a write within an attempt", "!a-/1 15 b=/2 a-/2 a-"],
  ["stops at a write between attempts", "a-/1 16 b=/2 !a-/2 a-"],
])("a deletion %s", (_, script) => {
  const words = script.split(" ");
  expect(deletionStart("/r", changesOf(words)).zxid).toBe(words.findIndex((word) => word.startsWith("!")));
});

test.each([
  ["c-/1 c-/2 c-/3 p+/9", ["c"]],
  ["c-/1 c-/2 c-/3 c-/4 p+/9", []],
  ["c-/1/x c-/1/y c-/1 p+/2", ["c"]],
  ["c-/1 p+/1", []],
  ["c-/1 c+/1", ["c"]],
  ["p+/2 c-/1", []],
  ["c-/a/1 p+/b/2", []],
  ["c-/1 s~ p* p+/2", []],
  ["c-/1 d-/2 p+/3 a-/3", ["c", "d"]],
])("the consumers in %s are %j", (script, sessions) => {
  expect([...consumersOf("/r", changesOf(script.split(" ")))]).toEqual(sessions);
});
