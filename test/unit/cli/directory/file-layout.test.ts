import { expect, test } from "vitest";
import { fileLayout } from "../../../../src/cli/directory/file-layout.ts";
import type { NameRules } from "../../../../src/cli/directory/file-names.ts";
import { statWith } from "../../../support/clients/replies.ts";

const LINUX: NameRules = {
  isWindows: false,
  ignoresCase: false,
  ignoresNormalization: false,
  pathBytesMax: 300,
};

test.each<[Partial<NameRules>, string[], string[]]>([
  [
    {},
    ["A", "a", "e\u0301", "\u00e9", "..\\x", "con"],
    [".git", "zknode.data", ".menagerie-export", "\u00e9".repeat(128)],
  ],
  [{ pathBytesMax: 4 }, ["abc"], ["abcd"]],
  [{ ignoresCase: true }, ["A"], ["a", ".GIT", ".Menagerie-Export"]],
  [{ ignoresNormalization: true }, ["e\u0301"], ["\u00e9", ".g\u200cit"]],
  [{ isWindows: true }, ["console"], ["..\\x", "c:x", "NUL.txt", "a.", "a ", "GIT~1", "private"]],
])("with %j, %j are exported and %j are reported", (rules, exported, omitted) => {
  const paths = ["", ...exported, ...omitted, ...omitted.map((name) => `${name}/child`)];
  const znodes = new Map(paths.map((name) => [`/${name}`, { data: null, isPublic: true, stat: statWith() }]));
  const { entries, omissions } = fileLayout(
    "/",
    { znodes, unreadable: new Set() },
    { ...LINUX, ...rules },
    (path) => path === "/private",
    () => undefined,
  );
  expect([...entries.keys()]).toEqual(exported.toSorted().map((name) => `/${name}`));
  expect(omissions).toEqual(
    omitted.toSorted().map((name) => expect.stringContaining(`/${name} is not exported`)),
  );
});
