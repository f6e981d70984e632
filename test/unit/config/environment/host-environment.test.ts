import { chmodSync, chownSync, existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { hostEnvironment, inspectHost } from "../../../../src/cli/installation/script-environment.ts";
import { privateTmpWarning } from "../../../../src/cli/process/private-tmp.ts";
import { ignoredSettings } from "../../../../src/config/environment/ignored-settings.ts";
import { jvmFlagsOf } from "../../../../src/config/environment/jvm-flags.ts";
import { shellDiagnostics } from "../../../../src/config/environment/shell-diagnostics.ts";
import { configFromEntries } from "../../../../src/config/load.ts";
import { runMenagerie } from "../../../support/cli/run-menagerie.ts";
import { SAVED } from "../../../support/repository/saved-text.ts";
import { temporaryDirectory } from "../../../support/servers/test-server.ts";

function host(files: Readonly<Record<string, string | Uint8Array>>): { directory: string; file: string } {
  const directory = temporaryDirectory("it's a host");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries({
    "zoo.cfg": `dataDir=${directory}\nclientPort=2181\n`,
    ...files,
  })) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  return { directory, file: join(directory, "zoo.cfg") };
}

test("runs both files in order, with their conditions and includes, and only once", () => {
  const { file } = host({
    "zookeeper-env.sh": 'set -eu\necho noise\nJVMFLAGS="$JVMFLAGS -Db=$(echo 2)"\numask 027',
    "java.env": 'if false; then JVMFLAGS=-Dnever; fi\n. "$ZOOCFGDIR/more"',
    more: 'JVMFLAGS+=" -Dc=3"',
  });
  const { environment, flags } = inspectHost(file, { JVMFLAGS: "-Da=1" });
  expect(flags).toEqual(["-Da=1", "-Db=2", "-Dc=3"]);
  expect(environment).toMatchObject({ gaps: [], failures: [], umask: 0o027 });
  expect(inspectHost(file, environment.variables).flags).toEqual(flags);
});

test.each([
  ['cd "$ZOOCFGDIR"', 2],
  ['cd "$ZOOCFGDIR"; cd -', 0],
])("after %s, which could move a relative dataDir, a strict check exits with %i", async (line, expected) => {
  const { code, err } = await runMenagerie(["check", "--strict", host({ "java.env": line }).file]);
  expect([code, err.includes("obeys the cd")]).toEqual([expected, expected !== 0]);
});

test.each(Object.entries(SAVED))("reads java.env: %s", (_, save) => {
  expect(inspectHost(host({ "java.env": save('JVMFLAGS="-Done=bär"\n') }).file, {}).flags).toEqual([
    "-Done=bär",
  ]);
});

test("an inspection does not run another user's file", () => {
  const { file, directory } = host({ "java.env": 'JVMFLAGS=-Da=1\n: >"$ZOOCFGDIR/ran"' });
  if (process.geteuid!() === 0) chownSync(join(directory, "java.env"), 4242, 0);
  const user = vi.spyOn(process as Required<typeof process>, "geteuid").mockReturnValue(4243);
  onTestFinished(() => user.mockRestore());
  expect(inspectHost(file, {}).flags).toEqual(["-Da=1"]);
  expect(existsSync(join(directory, "ran"))).toBe(false);
});

test.each(["java.env", "."])("an inspection runs nothing if other users can write to %s", (name) => {
  const { file, directory } = host({ "java.env": 'JVMFLAGS=-Da=1\n: >"$ZOOCFGDIR/ran"' });
  chmodSync(join(directory, name), 0o777);
  expect(inspectHost(file, {}).flags).toEqual(["-Da=1"]);
  expect(existsSync(join(directory, "ran"))).toBe(false);
});

test.each([
  "exit 0",
  'JVMFLAGS="-Da=s3cr3t',
  ". /no/such/file",
  'export JVMFLAGS = "-Da=s3cr3t"',
  "export JVMFLAGS=“-Xmx1g -Da=s3cr3t”",
  "JVMFLAGS=“-Da=s3cr3t”",
  "JVMFLAGS=-Da=$(cat /no/such/file)",
  "# 登录\r\nJVMFLAGS=-Da=1 s3cr3t\r\n",
])("check --strict fails for %s", async (text) => {
  const { code, err } = await runMenagerie(["check", "--strict", host({ "java.env": text }).file]);
  expect([code, err]).toEqual([2, expect.stringContaining("java.env")]);
  expect(err).not.toContain("s3cr3t");
});

test.each([
  "exit 0",
  "set -u; : $UNSET",
  "NODE=/no/such/node",
  "NODE_OPTIONS=--no-such-flag",
  "NODE_OPTIONS=--require=/missing",
])("even a lenient check fails for %s", async (text) => {
  const { code, err } = await runMenagerie([
    "check",
    "--accept",
    "ignored-flags",
    host({ "java.env": text }).file,
  ]);
  expect([code, err]).toEqual([2, expect.stringContaining("would not start")]);
});

test.each(["line 3:", "Zeile 3:", "行 3:", "第 3 行：", "3. sor:"])(
  "finds the line in a message with %s",
  (line) => {
    expect(
      shellDiagnostics(`Starting\n/c/java.env: ${line} s3cr3t: 未找到命令\n`, "/c/java.env", "s3cr3t"),
    ).toEqual(["bash cannot run line 3 of /c/java.env (未找到命令). Correct that line."]);
  },
);

test("an inspection that may not run a file says so, and still checks its syntax", () => {
  const { file, directory } = host({ "java.env": 'JVMFLAGS="-Da=1' });
  chmodSync(directory, 0o777);
  expect(inspectHost(file, {}).environment).toMatchObject({
    gaps: [expect.stringContaining("another user")],
    failures: expect.arrayContaining([expect.stringContaining("line 1")]),
  });
});

test("a file that exits prevents the start", () => {
  expect(() => hostEnvironment({ configName: host({ "java.env": "exit 1" }).file }, {}, "start")).toThrow(
    "exits",
  );
});

test("adds the JVM's own variables and files in its order", () => {
  const { directory } = host({ options: "# -Dno=1\n-Dfile='a # b'\n" });
  const variables = {
    _JAVA_OPTIONS: "-D5",
    JVMFLAGS: "-D4",
    SERVER_JVMFLAGS: "-D3",
    JDK_JAVA_OPTIONS: `"@${directory}/options"`,
    JAVA_TOOL_OPTIONS: '-D1="x y"',
  };
  expect(jvmFlagsOf(variables)).toEqual(["-D1=x y", "-Dfile=a # b", "-D3", "-D4", "-D5"]);
});

test("names the file beside zoo.cfg if the configuration directory has its own, and no value", () => {
  const { file, directory } = host({
    "conf/java.env": "",
    "java.env": "JVMFLAGS=-Dzookeeper.ssl.keyStore.password=s3cr3t",
  });
  const { environment, flags } = inspectHost(file, { ZOOCFGDIR: join(directory, "conf") });
  expect(ignoredSettings(file, environment.variables, flags)).toEqual([
    expect.stringMatching(/java\.env .* -Dzookeeper\.ssl\.keyStore\.password\. /),
  ]);
});

test("warns of data in systemd's private /tmp", () => {
  const mounts = (): string =>
    "91 80 8:1 /tmp/systemd-private-1-zookeeper.service-a/tmp /tmp rw - ext4 /dev/sda1 rw";
  const files = { dataDir: "/var/lib/zk", dataLogDir: "/tmp/zk" };
  expect(privateTmpWarning(files, mounts)).toContain("/tmp/zk");
  expect(privateTmpWarning(files, () => "")).toBeUndefined();
  expect(privateTmpWarning({ ...files, dataLogDir: "/tmpfs" }, mounts)).toBeUndefined();
});

test.each([
  ['"s3://bucket/zk"', "s3://bucket/zk"],
  ["'/mnt/my backups'", "/mnt/my backups"],
  ["~/backups", "~/backups"],
  ["s3:bucket", "s3:bucket"],
])("backup.to=%s means %s, with a warning", (written, location) => {
  const { backup, notices } = configFromEntries({ dataDir: "/d", clientPort: "1", "backup.to": written });
  expect(backup.location).toBe(location);
  expect(notices).toContainEqual(expect.objectContaining({ level: "warn", key: "backup.to" }));
});

test.each(["./more.env", "../conf/more.env", "配置/more.env"])(
  "reports an error in the included file %s",
  (name) => {
    expect(shellDiagnostics(`${name}: line 2: x: command not found\n`, "/c/java.env", "")).toEqual([
      expect.stringContaining(`line 2 of ${name}`),
    ]);
  },
);

test("only a strict check fails for a file that is too slow to inspect", async () => {
  const spawn = vi.spyOn(process.getBuiltinModule("node:child_process"), "spawnSync");
  onTestFinished(() => spawn.mockRestore());
  spawn.mockReturnValue({
    error: Object.assign(new Error("timed out"), { code: "ETIMEDOUT" }),
    output: [],
    pid: 0,
    stdout: "",
    stderr: "",
    status: null,
    signal: "SIGTERM",
  });
  const { file } = host({ "java.env": "fetch-secrets" });
  expect(await runMenagerie(["check", file])).toMatchObject({
    code: 0,
    err: expect.stringContaining("did not finish"),
  });
  expect((await runMenagerie(["check", "--strict", file])).code).toBe(2);
});
