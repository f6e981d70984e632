import { expect, test } from "vitest";
import { deletionStart, type SubtreeChange } from "../../../src/actions/undo/deletion-start.ts";

const KINDS = { "+": "create", "*": "create", "=": "update", "-": "delete", "~": "reap" } as const;
const times = (count: number, words: (at: number) => string) =>
  Array.from({ length: count }, (_, at) => words(at)).join(" ");
const removal = (session: string, from: number, count: number) =>
  times(count, (at) => `${session}-/${from + at}`);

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
])("a deletion %s", (_, script) => {
  const words = script.split(" ");
  let timeMs = 0;
  const changes = words.flatMap((word, zxid): SubtreeChange[] => {
    const [, session, sign, path] = /^!?([a-z])(.)(.*)/.exec(word) ?? [];
    if (session === undefined) timeMs += 1000 * Number(word);
    const kind = KINDS[sign as keyof typeof KINDS];
    return session === undefined
      ? []
      : [{ zxid, timeMs, session, kind, path: `/r${path}`, hasData: "+=".includes(sign!) }];
  });
  expect(deletionStart("/r", changes).zxid).toBe(words.findIndex((word) => word.startsWith("!")));
});
