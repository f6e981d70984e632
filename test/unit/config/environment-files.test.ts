import { join } from "node:path";
import { expect, test } from "vitest";
import { applyEnvironmentFiles } from "../../../src/config/environment/environment-files.ts";
import { jvmFlagsOf } from "../../../src/config/environment/jvm-flags.ts";
import { directoryWith } from "../../support/cli/directories.ts";

test.each(["start", "copy"] as const)(
  "to %s, the files of each directory build on each other, and apply once",
  (purpose) => {
    const first = directoryWith({ "zookeeper-env.sh": "JVMFLAGS+=b", "java.env": "JVMFLAGS+=c" });
    const second = directoryWith({ "java.env": "JVMFLAGS+=d" });
    let variables: Record<string, string | undefined> = { PATH: process.env.PATH, JVMFLAGS: "a" };
    for (const directory of [first, `${first}/.`, second])
      ({ variables } = applyEnvironmentFiles(directory, variables, purpose));
    expect(variables.JVMFLAGS).toBe("abcd");
  },
);

test("an include in the first file makes the flags uncertain, although the second has none", () => {
  const directory = directoryWith({ "zookeeper-env.sh": ". ./more.sh", "java.env": "A=1" });
  expect(applyEnvironmentFiles(directory, {}, "copy").hasUnknownFlags).toBe(true);
});

test("flags have the JVM's order of precedence, with those of each file in its place", () => {
  const directory = directoryWith({ one: "b # comment\nc # comment", two: "'g #'" });
  const flags = jvmFlagsOf({
    _JAVA_OPTIONS: `"-XX:VMOptionsFile=${join(directory, "two")}" h`,
    JVMFLAGS: "f",
    SERVER_JVMFLAGS: "e",
    JDK_JAVA_OPTIONS: `"@${join(directory, "one")}" d`,
    JAVA_TOOL_OPTIONS: "a",
  });
  expect(flags).toEqual([..."abcdef", "g #", "h"]);
});
