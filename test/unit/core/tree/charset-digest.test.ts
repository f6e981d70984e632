import { crc32 } from "node:zlib";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { CharsetDigest } from "../../../../src/core/tree/charset-digest.ts";
import { DIGEST_VERSION, DigestSum, nodeDigest } from "../../../../src/core/tree/digest.ts";
import { BULK_DELETION_MIN } from "../../../../src/core/tree/observed-rows.ts";
import { PATH_CHARSETS, PathCharset } from "../../../../src/core/tree/path-charsets.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { encodeTxn, type LoggedTxn, type TxnBody } from "../../../../src/protocol/txn.ts";
import {
  bytes,
  createBody,
  deleteBody,
  dump,
  logged,
  newDatabase,
  OPEN,
  session,
  setAclBody,
  setDataBody,
} from "../../../support/data/tree.ts";
import { override } from "../../../support/override.ts";

/** The bytes of the non-ASCII names in each charset. */
const NAMES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "US-ASCII": { 配置: "??", é: "?" },
  "ISO-8859-1": { 配置: "??", é: "\xe9" },
  GBK: { 配置: "\xc5\xe4\xd6\xc3", é: "\xa8\xa6" },
};
const OWNER = session(1);
const BODIES: readonly TxnBody[] = [
  createBody("/plain"),
  createBody("/配置"),
  createBody("/配置/db"),
  setDataBody("/配置/db", bytes("new"), 1),
  createBody("/café"),
  ...Array.from({ length: BULK_DELETION_MIN + 5 }, (_, n) =>
    createBody(`/配置/e${n}`, null, { ephemeral: true }),
  ),
  { type: OpCode.closeSession, paths2Delete: null },
  setAclBody("/café", OPEN, 1),
  deleteBody("/café"),
  createBody("/later"),
];

/** The txns of a leader with this charset. */
function txnsIn(charset: string, bodies = BODIES): LoggedTxn[] {
  const { tree } = newDatabase();
  const crcOf = (path: string): number =>
    ~crc32(
      Buffer.from(
        path.replace(/配置|é/g, (name) => NAMES[charset]![name]!),
        "latin1",
      ),
    );
  return bodies.map((body, at) => {
    const txn = logged(at + 1, body, OWNER);
    tree.apply(txn.header, body, NO_CHANGE_SINK);
    if ("ephemeral" in body && body.ephemeral) return txn;
    const sum = new DigestSum();
    for (const path of Object.keys(dump(tree))) {
      const row = tree.lookup(path);
      sum.add(
        nodeDigest(
          path,
          tree.data(row),
          tree.statPersisted(row),
          override(new PathCharset(charset), { crcOf }),
        ),
      );
    }
    return { ...txn, digest: { version: DIGEST_VERSION, treeDigest: sum.toInt64() } };
  });
}

function replay(txns: readonly LoggedTxn[]) {
  const find = vi.spyOn(CharsetDigest, "find");
  onTestFinished(() => find.mockRestore());
  const database = newDatabase();
  for (const txn of txns) database.replay(encodeTxn(txn));
  return {
    verdict: database.validateLastTxn(),
    firstMismatch: database.mismatches[0]?.zxid,
    walks: find.mock.calls.length,
  };
}

describe.each(Object.keys(NAMES))("digests in %s", (charset) => {
  const txns = txnsIn(charset);

  it("agree with intact data, and need a walk only when a name reveals the charset", () => {
    expect(replay(txns)).toEqual({ verdict: "agrees", walks: charset === "ISO-8859-1" ? 2 : 1 });
  });

  it.each([
    [
      "wrong data below a non-ASCII path",
      txns.with(3, { ...txns[3]!, body: setDataBody("/配置/db", bytes("bad"), 1) }),
      4,
    ],
    ["a missing txn", txns.toSpliced(3, 1), 5],
  ])("reveal %s, without a walk for each later txn", (_, damaged, firstMismatch) => {
    expect(replay(damaged)).toEqual({ verdict: "differs", firstMismatch, walks: 3 });
  });

  it("agree again if only the first comparison differs", () => {
    const wrong = { ...txns[1]!, digest: txns[0]!.digest };
    expect(replay(txns.with(1, wrong))).toMatchObject({ verdict: "agrees", firstMismatch: 2 });
  });

  it("are recognised in a tree of any shape", () => {
    const names = ["a", "é", "配置-1", "配置-22", "xéy配置"];
    const below = (parent: string, depth: number): string[] =>
      depth === 0
        ? []
        : names.flatMap((name) => [`${parent}/${name}`, ...below(`${parent}/${name}`, depth - 1)]);
    const paths = [...below("", 3), "/é1", "/éé", "/é2", "/é3", "/zookeeper/é"];
    const creates = paths.map((path, at) =>
      createBody(path, at % 3 === 0 ? null : new Uint8Array(at * 7).fill(at)),
    );
    const all = txnsIn(charset, [...creates, deleteBody("/é/a/配置-1"), deleteBody("/a/a/a")]);
    const lastThree = all.map((txn, at) => (at < all.length - 3 ? { ...txn, digest: undefined } : txn));
    expect(replay(lastThree)).toEqual({ verdict: "agrees", walks: 1 });
  });

  it("may be followed by digests in another charset", () => {
    const { verdict, firstMismatch } = replay([
      ...txns.slice(0, 4),
      ...txnsIn(charset === "GBK" ? "US-ASCII" : "GBK").slice(4),
    ]);
    expect([verdict, firstMismatch]).toEqual(["agrees", undefined]);
  });
});

it("does not walk the tree for each lock whose name is in an unknown charset", () => {
  const locks = Array.from({ length: 20 }, () => [createBody("/é"), deleteBody("/é")]);
  const txns = txnsIn("GBK", [createBody("/plain"), ...locks.flat()]);
  const unknown = txns.map((txn, at) => (at % 2 === 1 ? { ...txn, digest: txns[0]!.digest } : txn));
  expect(replay(unknown)).toEqual({ verdict: "agrees", firstMismatch: 2, walks: 2 });
});

it.each([
  ["x-windows-949", "똠", "8c63"],
  ["Big5-HKSCS", "嘅", "9def"],
  ["x-EUC-TW", "一乂", "c4a18ea2a1a1"],
  ["EUC-JP", "é", "8fabb1"],
  ["x-euc-jp-linux", "é", "3f"],
  ["TIS-620", "ก€", "a13f"],
])("encodes a path in %s", (name, text, hex) => {
  const charset = PATH_CHARSETS.find((each) => each.name === name)!;
  expect(charset.crcOf(`/${text}`)).toBe(~crc32(Buffer.from(`2f${hex}`, "hex")));
});
