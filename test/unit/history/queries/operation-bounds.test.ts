import { describe, expect, test } from "vitest";
import { changedByOthers, operationOf } from "../../../../src/history/queries/operation.ts";
import { subtreeOfOtherDeletes } from "../../../../src/history/queries/recursive-delete.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import {
  MARKER_CHECKS,
  type OperationMarker,
  STOP_MARKER_CHECKS,
} from "../../../../src/protocol/operation-marker.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { TURNS, zx } from "../../../support/data/storage.ts";
import { deleteBody, logged, session, setDataBody } from "../../../support/data/tree.ts";
import { HistoryFixture } from "../../../support/history/history-fixture.ts";

function bodyOf(word: string): TxnBody {
  if (word.startsWith("*")) {
    const paths = Array.from({ length: 100 }, (_, at) => `${word.slice(1)}${at}`);
    return { type: OpCode.multi, txns: paths.map((path) => deleteBody(path)) } as TxnBody;
  }
  if (word.startsWith("-")) return deleteBody(word.slice(1));
  if (word.startsWith("/")) return setDataBody(word, null, 1);
  const [count, path] = word.startsWith("stop")
    ? [STOP_MARKER_CHECKS, word.slice("stop".length)]
    : [MARKER_CHECKS[word as OperationMarker], "/"];
  return { type: OpCode.multi, txns: Array(count).fill({ type: OpCode.check, path, version: 0 }) };
}

/**
 * Each word is a txn: a marker, a write, with `-` a deletion, or with `*` a batch of deletions. `other:` changes its
 * session, and `@` sets the clock in seconds.
 */
function txnsOf(script: string) {
  let timeMs = 0;
  return script.split(" ").map((text, at) => {
    const [, other, word, seconds] = /^(other:)?([^@]+)(?:@(\d+))?$/.exec(text)!;
    if (seconds !== undefined) timeMs = 1000 * Number(seconds);
    return logged(at + 1, bodyOf(word!), session(other ? 2 : 1), timeMs);
  });
}

describe.each([1, 2, 100])("with %i txns in a log", (size) => {
  function archiveOf(script: string, committed?: number) {
    const files = new HistoryFixture();
    const txns = txnsOf(script);
    for (let at = 0; at < txns.length; at += size) files.log(txns.slice(at, at + size));
    return files.reader({ server: { committed: () => zx(committed ?? txns.length), timer: TURNS } }).open();
  }

  test.each<[string, number[][]]>([
    ["/a begin /b /c end /d begin /e /f end /g", [[1], [3, 4], [6], [8, 9], [11]]],
    ["begin /a other:begin other:/x other:end /b end", [[2, 6], [4]]],
    [
      "begin /a /b begin /c /d end",
      [
        [2, 3],
        [5, 6],
      ],
    ],
    ["begin /a /b@15 /c@16", [[2, 3], [4]]],
    ["begin /a progress@10 /b progress@20 /c@30 /d@40", [[2, 4, 6], [7]]],
    ["begin /a /b@100 progress /c@200 /d progress /e@300 end", [[2, 3, 5, 6, 8]]],
    ["-/r/a/x -/r/a -/r/b/x -/r/b -/r -/s", [[1, 2, 3, 4, 5], [6]]],
    ["-/r/a -/r/b@15 -/r/c@30 -/r@45", [[1, 2, 3, 4]]],
    ["-/r/a -/r/b@16 -/r", [[1], [2, 3]]],
    [
      "-/r/a/x -/r/a -/r/b/x -/r/b",
      [
        [1, 2],
        [3, 4],
      ],
    ],
    ["-/r/a /r/b -/r/b -/r", [[1], [3, 4]]],
    // A cleanup job's batches look like those of a recursive delete, but are none.
    ["*/r/logs/a */r/logs/b@10 */r/users/a@20", [[1], [2], [3]]],
    ["*/r/a/x -/r/b/x other:*/r/o /beat -/r/b -/r/c stop/r", [[1, 2, 5, 6], [3]]],
    ["*/r/s/a */r/t/a */r/t/b stop/r/t */r/u/a", [[1], [2, 3], [5]]],
    ["-/r/a -/r/b@16 -/r/c stop/r", [[1], [2, 3]]],
    ["-/r/a /r/new -/r/b -/r/c stop/r", [[1], [3, 4]]],
    ["-/r/a -/r/b other:stop/r", [[1], [2]]],
    ["-/r/a stop/r -/r/b stop/r -/r/c", [[1, 3], [5]]],
    ["-/r/a stop/r -/r/b -/r", [[1, 3, 4]]],
    [
      "-/r/a -/r other:/r -/r/b -/r/c stop/r",
      [
        [1, 2],
        [4, 5],
      ],
    ],
    ["-/rr/a -/r/a other:-/r/b -/r", [[1], [2, 4]]],
  ])("%s has the operations %j, from whichever txn they are sought", async (script, operations) => {
    const archive = await archiveOf(script);
    for (const zxids of operations)
      for (const zxid of zxids) {
        expect(await operationOf(archive, zx(zxid), false), `from ${zxid}`).toMatchObject({
          first: zxids[0],
          last: zxids.at(-1),
          txns: zxids.length,
        });
        expect(await operationOf(archive, zx(zxid), true)).toMatchObject({ first: zxid, last: zxid });
      }
  });

  test.each<[string, number, string | undefined]>([
    ["*/r/logs/a */r/logs/b@10 */r/users/a@20", 1, "/r"],
    ["-/r/a -/r/b@40 -/r", 3, "/r"],
    ["-/r/a -/r/b@40 -/r", 1, "/r"],
    ["-/r/a -/r/b@40 -/r/c stop/r", 3, "/r"],
    ["-/r/a -/r/b -/r/c stop/r", 2, undefined],
    ["-/r/a -/r/b@121 -/r", 3, undefined],
    ["-/r/a -/r other:/r -/r/a -/r", 5, undefined],
  ])("after %s, the undo of txn %i leaves deleted znodes in %s", async (script, zxid, subtree) => {
    const archive = await archiveOf(script);
    const operation = await operationOf(archive, zx(zxid), false);
    const scope = { path: "/", depth: Infinity };
    expect(await subtreeOfOtherDeletes(archive, zx(zxid), operation, scope)).toBe(subtree);
  });

  test.each(["progress /a /b", "/a /b end", "begin /a@121 end"])("%s lacks its beginning", async (script) => {
    await expect(operationOf(await archiveOf(script), zx(2), false)).rejects.toThrow(
      "beginning is not in the log",
    );
  });

  test("an operation ends with its last committed txn", async () => {
    expect(await operationOf(await archiveOf("begin /a /b /c end", 3), zx(2), false)).toMatchObject({
      last: 3,
    });
  });

  test("all writes of others to an operation's znodes are found, and only those within it", async () => {
    const archive = await archiveOf("other:/c begin /a other:/x other:/a /b other:/b /c other:/c end");
    expect([...(await changedByOthers(archive, await operationOf(archive, zx(3), false)))]).toEqual([
      "/a",
      "/b",
    ]);
  });
});
