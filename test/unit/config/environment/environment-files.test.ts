import { chmodSync, chownSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { applyAssignments, knownVariables } from "../../../../src/config/environment/assignments.ts";
import { applyEnvironmentFiles } from "../../../../src/config/environment/environment-files.ts";
import { ignoredSettings } from "../../../../src/config/environment/ignored-settings.ts";
import { jvmFlagsOf } from "../../../../src/config/environment/jvm-flags.ts";
import { shellDiagnostics } from "../../../../src/config/environment/shell-diagnostics.ts";
import { threadEnvironment } from "../../../../src/config/environment/thread-environment.ts";
import { nodeFlags } from "../../../../src/config/node-flags.ts";
import { directoryWith } from "../../../support/cli/directories.ts";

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

// The expected values are those of OpenJDK 25.
test.each([
  ["# don't\n-Da='b c#' # d", ["-Da=b c#"]],
  ['-Da="x:\\\n    y" -Db="x\\\r\n  y"\r\n', ["-Da=x:y", "-Db=xy"]],
  [
    String.raw`-Da="say \"a b\" c" "-Db=a\\b\tc\q" -Dc=C:\new`,
    ['-Da=say "a b" c', "-Db=a\\b\tcq", "-Dc=C:\\new"],
  ],
  ["-Da=o'brien\n-Db=x\n-Dc='d e'", ["-Da=obrien", "-Db=x", "-Dc=d e"]],
  [`-Da="" -Db="it's" -Dc="open\r\n`, ["-Da=", "-Db=it's", "-Dc=open"]],
])("the @FILE %j has the flags that Java reads", (options, flags) => {
  expect(jvmFlagsOf({ JVMFLAGS: `@${join(directoryWith({ options }), "options")}` })).toEqual(flags);
});

const { PATH } = process.env;

test.each([
  ["java.env", 0o644, true],
  ["java.env", 0o646, false],
  ["real/env", 0o666, false],
  ["real", 0o777, false],
  ["real", 0o1777, true],
])("with %s at mode %i, an inspection runs the files: %s", (path, mode, runs) => {
  const directory = directoryWith({ "zookeeper-env.sh": "", "real/env": "A=$(echo ran)" });
  symlinkSync("real/env", join(directory, "java.env"));
  for (const name of ["zookeeper-env.sh", "real", "real/env"]) chmodSync(join(directory, name), 0o755);
  chmodSync(join(directory, path), mode);
  expect(applyEnvironmentFiles(directory, { PATH }, "inspect").variables.A === "ran").toBe(runs);
});

test("a converted file may read its input, set IFS, find itself twice and assign several lines", () => {
  const directory = directoryWith({
    "java.env": 'cat >/dev/null\r\nIFS=,\r\nA="$BASH_SOURCE\r\n$BASH_SOURCE"',
  });
  expect(applyEnvironmentFiles(directory, { PATH }, "start").variables.A).toBe(
    `${directory}/java.env\n${directory}/java.env`,
  );
});

test("a failure is attributed to its own file", () => {
  const directory = directoryWith({ "zookeeper-env.sh": "", "java.env": "\n./no-such-command" });
  for (const name of ["zookeeper-env.sh", "java.env"]) chmodSync(join(directory, name), 0o644);
  expect(applyEnvironmentFiles(directory, { PATH }, "inspect").failures).toEqual([
    expect.stringContaining(`line 2 of ${directory}/java.env`),
  ]);
});

test.each([
  ["# a && . b", 0, false],
  ["case a in a) ;; esac", 1, false],
  ["JVMFLAGS=$(a)", 1, true],
  ["JVMFLAGS=-Da=$(a)", 1, false],
])("a copy of %j has %i gaps, and unknown flags: %s", (text, count, isUnknown) => {
  const { gaps, hasUnknownFlags } = applyEnvironmentFiles(directoryWith({ "java.env": text }), {}, "copy");
  expect([gaps.length, hasUnknownFlags]).toEqual([count, isUnknown]);
});

test("defaults replace empty variables, and words that need a shell are dropped", () => {
  expect(knownVariables(applyAssignments(`A="\${EMPTY:-a} b\${UNSET:-} c$(d) e"`, { EMPTY: "" })).A).toBe(
    "a b e",
  );
});

test.each([
  "-Dzookeeper.snapCount",
  "-Dzookeeper.authProvider.1",
  "-Djavax.net.ssl.trustStore",
  "-javaagent:a.jar",
])("%s in a foreign file is reported without its value, unless that is in effect", (name) => {
  const variables = { ZOOCFGDIR: directoryWith({ environment: `JAVA_OPTS=${name}=1` }) };
  expect(ignoredSettings(null, variables, [`${name}=2`])).toEqual([
    expect.stringContaining(`without ${name}. `),
  ]);
  expect(ignoredSettings(null, variables, [`${name}=1`])).toEqual([]);
});

test("a flag that names an unreadable file stays in place", () => {
  const flags = [`@${directoryWith()}`];
  expect(jvmFlagsOf({}, flags)).toEqual(flags);
});

test("each line has its first cause reported, unless that may be a password", () => {
  const stderr = "/a: line 1: not found\n/a: line 1: later\n/a: line 2: sesame\n/b: line 3: other";
  expect(shellDiagnostics(stderr, "/a", "sesame")).toEqual([
    "bash cannot run line 1 of /a (not found). Correct that line.",
    "bash cannot run line 2 of /a. Run the file with bash to see why.",
    "bash cannot run line 3 of /b, which /a uses. Run the file with bash to see why.",
  ]);
});

test("NODE_OPTIONS precedes the command line, and is all that a thread does not inherit", () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("NODE_OPTIONS", "--no-deprecation");
  expect(nodeFlags()).toMatch(/^--no-deprecation/);
  expect(threadEnvironment()).toMatchObject({ PATH, NODE_OPTIONS: "" });
});

test.skipIf(process.geteuid?.() !== 0)(
  "one file of another user in a shared directory prevents both from being applied",
  () => {
    const directory = directoryWith({ "zookeeper-env.sh": "A=1", "java.env": "B=1" });
    chmodSync(directory, 0o1777);
    chownSync(join(directory, "java.env"), 1234, 1234);
    expect(applyEnvironmentFiles(directory, {}, "copy").variables).toEqual({});
  },
);
