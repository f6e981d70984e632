import { describe, expect, test } from "vitest";
import { grantsMore } from "../../../../src/actions/acl-entry.ts";
import { exportLines, readExport } from "../../../../src/actions/export/export-file.ts";
import { EXPORT_FORMAT, parseExport, relativePath } from "../../../../src/actions/export/export-format.ts";
import { aclFromEntries, dataOf, isParent } from "../../../../src/actions/znode-values.ts";
import { statWith } from "../../../support/clients/replies.ts";

const fileOf = (...znodes: unknown[]) => ({ format: EXPORT_FORMAT, root: "/r", znodes });
const parse = (value: unknown) => parseExport(JSON.stringify(value), "f");
const navigator = (path: unknown, permissions = ["read"], t: unknown = []) => ({
  h: { path, data: null, acl: [{ scheme: "world", id: "anyone", permissions }] },
  t,
});

test.each<[unknown, string]>([
  [null, "f is not an export"],
  [{ ...fileOf(), format: "other", "/a": {} }, "f is not an export"],
  [{ ...fileOf(), unreadable: "1" }, "f: unreadable must be a number"],
  [fileOf(null), "f, znode 1: path must be"],
  [fileOf({ path: "/", data: "" }), 'f, znode 1 ("/"): path must be'],
  [fileOf({ path: "/a", data: "" }, { path: "/a", data: "" }), 'znode 2 ("/a"): the path occurs twice'],
  [fileOf({ path: "", data: 1 }), "data must be a string or null"],
  [fileOf({ path: "", data: "\ud800" }), "unpaired surrogate"],
  [fileOf({ path: "", dataBase64: "AAAAA" }), "not valid base64"],
  [fileOf({ path: "", data: "", acl: [] }), "acl must be a list of scheme:id:perms"],
  [fileOf({ path: "", data: "", acl: ["world:anyone:x"] }), "entry 1 is not"],
  [[navigator("/a", ["read"], [navigator("/a/b", ["fly"])])], '("/a/b"): acl must be a list of objects'],
  [[navigator("/a", ["read"], "none")], "znode 2: path must be"],
  [[navigator("")], "znode 1: path must be"],
  [{ "/a": { content: null, acls: [{ perms: 1, id: {} }] } }, "acls must be a list"],
])("%j is rejected", (value, message) => {
  expect(() => parse(value)).toThrow(message);
});

test("several topmost znodes of a foreign export go below /, without /zookeeper", () => {
  const paths = ["/b", "/a", "/zookeeper"];
  expect(parse(paths.map((path) => navigator(path)))).toMatchObject({
    root: "/",
    znodes: [{ path: "/a" }, { path: "/b" }],
  });
});

test.each(['{"a" 1}', '{"a": [1'])("%j is reported as broken JSON", (text) => {
  expect(() => parseExport(text, "f")).toThrow(/^f is not JSON: .+ Correct it, or export again$/);
});

describe("an export file", () => {
  const content = {
    root: "/r",
    unreadable: 2,
    znodes: [
      { path: "", data: "é" },
      { path: "/a", data: null },
    ],
  };
  const text = exportLines({ ...content, znodes: content.znodes.toReversed() }).join("");

  test("may have a byte order mark", () => {
    expect(readExport(Buffer.from(`\ufeff${text}`), "f")).toEqual(content);
  });

  test.each([
    ["UTF-16LE", Buffer.from(text, "utf16le")],
    ["UTF-16BE of ASCII text", Buffer.from("{}", "utf16le").swap16()],
    ["Windows-1252", Buffer.from(text, "latin1")],
  ])("is refused as %s", (_, bytes) => {
    expect(() => readExport(bytes, "f")).toThrow(/^f is not UTF-8/);
  });

  test("is named in its errors", () => expect(() => readExport(Buffer.from("[]"), "f")).toThrow(/^f is not/));
});

test("the root of an export has the empty path, also if it is /", () => {
  expect([relativePath("/", "/"), relativePath("/", "/a"), relativePath("/r", "/r/a")]).toEqual([
    "",
    "/a",
    "/a",
  ]);
});

test("values that did not pass through a file are checked too", () => {
  expect(() => dataOf({ path: "/a", dataBase64: "!" })).toThrow("/a: dataBase64 is not valid base64");
  expect(() => aclFromEntries(["nonsense"])).toThrow('"nonsense" is not an ACL entry');
});

test.each([
  [["digest:ann:hash:r"], ["digest:ann:x:r"], false],
  [["digest:ann:x:r"], ["digest:ann:hash:r"], false],
  [["digest:ann:hash:r"], ["digest:ann:other:r"], true],
  [["ip:::1:rw"], ["ip:::1:r", "ip:::1:w"], false],
  [["ip:::1:rw"], ["world:anyone:r"], true],
])("%j grants more than %j: %s", (acl, other, expected) => {
  expect(grantsMore(acl, other)).toBe(expected);
});

test.each([
  [["/app", "/app2", "/zookeeper2"], "/", ["/app", "/app2", "/zookeeper2"]],
  [["/app/child", "/app"], "/app", ["", "/child"]],
])("the foreign paths %j have the root %s", (paths, root, relative) => {
  const text = JSON.stringify(Object.fromEntries(paths.map((path) => [path, { content: "" }])));
  expect(readExport(Buffer.from(text), "f")).toMatchObject({
    root,
    znodes: relative.map((path) => ({ path })),
  });
});

test.each([
  { data: "\ufeff😀\n" },
  { data: "" },
  { data: null, counter: 2 ** 31 - 1 },
  { dataBase64: "AAAA\r\nAAAA\r\n/w==\n" },
  { dataBase64: "" },
  { dataBase64: "-_8" },
])("a file keeps %j, and a root with special characters", (fields) => {
  const file = { root: '/a"\\é', unreadable: 2, znodes: [{ path: "", ...fields }] };
  expect(readExport(Buffer.from(exportLines(file).join("")), "f")).toEqual(file);
});

test.each([
  [["/a", "/ab"], "/", ["/a", "/ab"]],
  [["/a/b", "/a"], "/a", ["", "/b"]],
  [["/zookeeper", "/zookeeper/quota"], "/zookeeper", ["", "/quota"]],
  [["/", "/zookeeper/quota", "/zookeepers"], "/", ["", "/zookeepers"]],
])("a foreign export of %j has the root %s, and keeps empty data", (paths, root, relative) => {
  expect(parse(Object.fromEntries(paths.map((path) => [path, { content: "" }])))).toEqual({
    root,
    isForeign: true,
    znodes: relative.map((path) => ({ path, dataBase64: "" })),
  });
});

test("a user has both the permissions of its entry and those of everybody", () => {
  expect(
    ["rw", "rwd"].map((perms) => grantsMore([`sasl:ann:${perms}`], ["sasl:ann:w", "world:anyone:r"])),
  ).toEqual([false, true]);
});

test.each([
  [0, 4, false],
  [0, 5, false],
  [0, 6, true],
  [1, 4, true],
])(
  "a znode written at 5, with %i children that changed at %i, is a parent: %s",
  (numChildren, pzxid, expected) => {
    expect(isParent(statWith({ numChildren, pzxid, mzxid: 5 }))).toBe(expected);
  },
);
