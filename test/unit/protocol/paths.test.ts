import { expect, test } from "vitest";
import { sequentialPath } from "../../../src/protocol/argument-schemas.ts";
import {
  COUNTER_MAX,
  counterMarker,
  counterOf,
  markedCounter,
} from "../../../src/protocol/counter-marker.ts";
import {
  childOf,
  isBelowZookeeper,
  isSystemPath,
  pathAndAncestors,
  sequenceSuffix,
  validatePath,
  withoutChroot,
} from "../../../src/protocol/path.ts";
import { escapeRuleName, isRulePath } from "../../../src/protocol/rules.ts";

test.each([
  ["/", true, false, false],
  ["/zookeeper", true, false, false],
  ["/zookeeper2/a", false, false, false],
  ["/zookeeper/quota", true, true, false],
  ["/zookeeper/quota/a", false, true, false],
  ["/zookeeper/config", true, true, false],
  ["/zookeeper/config/rules", false, true, true],
  ["/zookeeper/config/rules/a", false, true, true],
  ["/zookeeper/config/rules2", false, true, false],
])("%s is a system znode: %s, below /zookeeper: %s, a rule path: %s", (path, ...expected) => {
  expect([isSystemPath(path), isBelowZookeeper(path), isRulePath(path)]).toEqual(expected);
});

test("all short paths and sequential prefixes are valid unless a segment is empty or relative", () => {
  const isValid = (path: string) => path === "/" || !/\/\.{0,2}(\/|$)/.test(path);
  const paths = ["/"];
  for (const path of paths) {
    if (path.length < 6) paths.push(`${path}/`, `${path}.`, `${path}a`);
    expect(validatePath(path) === undefined, path).toBe(isValid(path));
    const prefix = expect(() => sequentialPath.check(path, "create", "path"), path);
    (isValid(`${path}0`) ? prefix.not : prefix).toThrow();
  }
});

test("paths are joined and stripped at whole segments", () => {
  expect(["", "/", "/a"].map((parent) => childOf(parent, "b"))).toEqual(["/b", "/b", "/a/b"]);
  expect(pathAndAncestors("/a/b")).toEqual(["/a/b", "/a", "/"]);
  expect(["/zoo", "/zoo/zoo", "/zookeeper", "/abc/zoo"].map((path) => withoutChroot(path, "/zoo"))).toEqual([
    "/",
    "/zoo",
    "/zookeeper",
    "/abc/zoo",
  ]);
});

test("a sequence number keeps its sign within ten characters", () => {
  expect([0, -1, -(2 ** 31)].map(sequenceSuffix)).toEqual(["0000000000", "-000000001", "-2147483648"]);
});

test.each([0, 1, 2 ** 30, COUNTER_MAX])(
  "the counter %d is read from its marker and from a Stat",
  (counter) => {
    for (const parent of ["/", "/a"]) expect(markedCounter(counterMarker(parent, counter))).toBe(counter);
    expect(markedCounter(counterMarker("/", counter).replace("/", "/a"))).toBeUndefined();
    expect(markedCounter(counterMarker("/", COUNTER_MAX + 1 + counter))).toBeUndefined();
    expect(counterOf({ cversion: (2 * counter) | 0, numChildren: 0 })).toBe(counter);
  },
);

test("a path in a rule has its separators and percent signs escaped", () => {
  expect(escapeRuleName("/a%20 b;\t=é")).toBe("/a%2520%20b%3B%09=é");
});
