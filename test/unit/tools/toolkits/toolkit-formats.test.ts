import { readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { EntryFilter } from "../../../../src/tools/toolkits/entry-filter.ts";
import { inHashOrder, longDate } from "../../../../src/tools/toolkits/java-formats.ts";
import { runToolkit } from "../../../../src/tools/toolkits/toolkits.ts";
import { txnText } from "../../../../src/tools/toolkits/txn-text.ts";
import { runTool } from "../../../support/clients/tool-run.ts";
import { logBytes } from "../../../support/data/storage.ts";
import { createBody, logged } from "../../../support/data/tree.ts";
import { directories } from "../../../support/doctor/helpers.ts";

const newDirectory = directories();
const run = (args: string[], input?: string[]) => runTool((terminal) => runToolkit(args, terminal), input);
const ints = (...values: number[]) => Buffer.from(Int32Array.from(values).buffer).swap32();
const sized = (text?: string) =>
  text === undefined ? ints(-1) : Buffer.concat([ints(text.length), Buffer.from(text)]);

function fileOf(bytes: Buffer, name = "file"): string {
  const file = join(newDirectory(), name);
  writeFileSync(file, bytes);
  return file;
}

/** A snapshot with two sessions, and these znodes below its root: `path` or `path=data`. Each pzxid is 7. */
function snapshot(...znodes: string[]): Buffer {
  const records = ["", ...znodes]
    .map((each) => each.split("="))
    .flatMap(([path, data]) => [sized(path), sized(data), ints(-1, -1), Buffer.alloc(56), ints(7)]);
  const body = Buffer.concat([
    Buffer.from("ZKSN"),
    ints(2, -1, -1),
    ints(2, 4, 1, 1000, 0, 2, 2000),
    ints(0),
    ...records,
    sized("/"),
  ]);
  const [low, high] = body.reduce(([a, b], byte) => [a + byte, b + a + byte] as const, [1, 0] as readonly [
    number,
    number,
  ]);
  return Buffer.concat([body, ints(0, ((high % 65521) << 16) | (low % 65521)), sized("/")]);
}

/** One literal block, for up to 16 KiB. */
function snappy(bytes: Buffer): Buffer {
  const { length } = bytes;
  return Buffer.concat([
    Buffer.from("\x82SNAPPY\0", "latin1"),
    ints(1, 1, length + 5),
    Buffer.of(length | 128, length >> 7, 61 << 2, length - 1, (length - 1) >> 8),
    bytes,
  ]);
}

test.each([
  ["renamed", "7", (bytes: Buffer) => bytes],
  ["snapshot.1f.gz", "1f", gzipSync],
  ["snapshot.2.snappy", "7", snappy],
])("%s lists null data, the later copy of a znode, and the last zxid %s", async (name, zxid, compress) => {
  const { stdout } = await run([
    "zkSnapShotToolkit",
    "-d",
    fileOf(compress(snapshot("/a=old", "/a/b", "/a=new")), name),
  ]);
  expect(stdout.match(/(?<=data = ).*/g)).toEqual(["", btoa("new"), ""]);
  expect(stdout).toContain(
    `0x00000000000002, 2000, 0\n0x00000400000001, 1000, 0\n----\nLast zxid: 0x${zxid}\n`,
  );
});

test.each([
  [[], "/"],
  [
    ["/a", "/a/b"],
    ["/", ["a", "b"]],
  ],
])("the JSON of %j is complete", async (paths, expected) => {
  const { stdout } = await run(["zkSnapShotToolkit", "-json", fileOf(snapshot(...paths))]);
  expect(JSON.parse(stdout, (_, value) => value.name ?? value)[3]).toEqual(expected);
});

const compare = async (options: string, input?: string[]) =>
  (
    await run(
      [
        "zkSnapshotComparer",
        "-l",
        fileOf(snapshot("/a", "/B")),
        "-r",
        fileOf(snapshot("/a")),
        ...options.split(" "),
      ],
      input,
    )
  ).stdout;

test("a comparison takes signed thresholds, and pairs names in Java's order", async () => {
  expect((await compare("-b -1 -n +0 -d")).match(/\/\w (found [\w ]+|to .*\n.*)/g)).toEqual([
    "/B to /a\nleft is less",
    "/B found only in left tree",
    "/a to /a\nsame",
    "/a found in both trees",
  ]);
});

test.each([
  ["0", "Analysis for depth 0"],
  ["1", "Filtered left node /B of size 0"],
  ["-1", "\nDepth must be in range [0, 1]"],
  ["x", "Input x is not valid"],
  ["/x", "neither found"],
])("an interactive comparison answers %s", async (input, text) => {
  expect(await compare("-b 9 -n 9 -i", [input])).toContain(text);
});

test.each([
  ["-h", 0, "usage:"],
  ["-x", 1, "usage:"],
  ["-c", 0, "EOF reached after 2"],
  ["-r -v", 0, "data of 2"],
])("the log toolkit with %s exits with %i", async (options, code, text) => {
  expect(await run(["zkTxnLogToolkit", ...options.split(" "), fileOf(logBytes([1, 2]))])).toMatchObject({
    code,
    stdout: expect.stringContaining(text),
  });
});

test("a log is not chopped at a partial record", async () => {
  const file = fileOf(logBytes([1, 2]).subarray(0, -1));
  expect([(await run(["zkTxnLogToolkit", "-c", "-z", "1", file])).code, readdirSync(dirname(file))]).toEqual([
    2,
    ["file"],
  ]);
});

test.each<[TxnBody, string]>([
  [{ type: OpCode.delete, path: "/a,b}%" }, "'/a%2Cb%7D%25"],
  [{ type: OpCode.createTTL, path: "/a", data: null, acl: [], parentCVersion: 0, ttl: 5 }, "/a,,[],0,5"],
  [{ type: OpCode.setData, path: "/a", data: Buffer.from("\ufeffé"), version: 0 }, "/a,\ufeffé,0"],
  [
    { type: OpCode.setACL, path: "/a", acl: [{ perms: 1, id: { scheme: "ip", id: null } }], version: 0 },
    "'/a,v{s{1,s{'ip,}}},0",
  ],
  [{ type: OpCode.check, path: "/a", version: 0 }, "'/a,0"],
  [{ type: OpCode.error, err: 0 }, "0"],
  [{ type: OpCode.closeSession, paths2Delete: ["/a", "/b"] }, "v{'/a,'/b}"],
])("the fields %j are printed as by Apache", (body, text) => {
  const header = { ...logged(1, createBody("/a", null)).header, type: OpCode.create, cxid: -2 };
  expect(txnText({ header, body, digest: undefined }, Buffer.of()).split("cxid ")[1]).toBe(
    `0xfffffffffffffffe zxid 0x1 create ${text}\n`,
  );
});

test("neighbouring seconds keep their own text", () => {
  expect([1999, 2000].map((ms) => /:(\d+) /.exec(longDate(6e11 + ms))![1])).toEqual(["01", "02"]);
});

test.each([
  [8, 16],
  [9, 32],
])("of %i colliding hashes, the second is %i", (length, second) => {
  expect(
    inHashOrder(
      Array.from({ length }, (_, at) => at * 16),
      Number,
      16,
    )[1],
  ).toBe(second);
});

test.each([{ session: "0xff00000000000001" }, { from: "0x1" }, { to: "0x1" }])(
  "the warning of an unmatched path allows for %j",
  (other) => {
    const filter = new EntryFilter({ path: "/a", ...other }, 0);
    const printed: string[] = [];
    for (const paths of [["/ab"], [null, "/a/b"]]) {
      filter.hasPath(paths);
      filter.warnOfUnmatchedPath((text) => printed.push(text));
    }
    expect(printed).toEqual([expect.stringContaining("with the other filters")]);
  },
);
