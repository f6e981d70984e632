import { expect, test } from "vitest";
import { PROGRAM } from "../../../../src/cli/definitions/index.ts";
import type { CommandDefinition } from "../../../../src/cli/frame/definition.ts";
import { runCommandLine } from "../../../../src/cli/frame/run-command-line.ts";
import { recordedOutput } from "../../../support/cli/fake-system.ts";
import { invocationOf } from "../../../support/cli/run-menagerie.ts";

/** Parses a line with the real definitions, and runs nothing. */
async function parsed(line: string) {
  let flags: unknown;
  const inert = (command: CommandDefinition): CommandDefinition => ({
    ...command,
    subcommands: command.subcommands?.map(inert) ?? [],
    async run(invocation) {
      flags = invocation.flags;
      return 0;
    },
  });
  const code = await runCommandLine(
    inert(PROGRAM),
    line.split(" "),
    invocationOf([], {}, recordedOutput().output),
  );
  return { code, flags };
}

test.each(
  Object.entries({
    "recover --discard 0,2 --discard 3 --without 4 --without 5 --keep 0": {
      discard: [0, 2, 3],
      without: [4, 5],
      keep: 0,
    },
    "rollout --skip 0,2 --skip 3 --settle 0": { skip: [0, 2, 3], settle: 0, timeout: 300 },
    "find / --kind ttl,container --kind ephemeral --owner 0xFFFFFFFFFFFFFFFF": {
      kind: ["ttl", "container", "ephemeral"],
      owner: ["0xFFFFFFFFFFFFFFFF"],
    },
    "doctor --ignore a,b --ignore c": { ignore: ["a", "b", "c"], seconds: 3, data: true },
    "check --accept a,b --accept c --config=x=y": { accept: ["a", "b", "c"], configDir: "x=y" },
    "migrate plan --config a,b --config-file c": { configFile: ["a,b", "c"] },
    "migrate run plan --steps 0": { steps: 0, settle: 10 },
    "history / --audit-log a,b --audit-log c --last 0": { auditLog: ["a,b", "c"], last: 0 },
    "server -Da=1,2 -Db=3 --data-dir x": { define: ["a=1,2", "b=3"], dataDir: "x" },
    "get / --auth a:1,2 --auth b:3": { auth: ["a:1,2", "b:3"] },
    "copy / --to-auth a:1 --to-auth b:2 --server x": { toAuth: ["a:1", "b:2"], server: "x" },
    "apps --registry /a,b --registry /c": { registry: ["/a,b", "/c"] },
    "dashboard --allow-host a --allow-host b": { allowHost: ["a", "b"], address: "127.0.0.1" },
    "lock /a --wait 0 --kill-after 0": {
      wait: 0,
      killAfter: 0,
      sessionTimeout: 15,
      waitFor: "all",
      onSuspended: "grace",
    },
    "once /a --period 366d --offset 0 --skip-exit-code 255": {
      period: 31_622_400,
      offset: 0,
      skipExitCode: 255,
      wait: 60,
    },
    "set /a -v -2147483648": { ifVersion: -(2 ** 31) },
    "du -L 0": { levels: 0 },
    "proxy --stop-timeout 0": { stopTimeout: 0, listen: "localhost:2181" },
  }),
)("%s gives %j", async (line, flags) => {
  expect(await parsed(line)).toMatchObject({ code: 0, flags });
});

test.each(
  Object.entries({
    "0": 0,
    "7B": 7,
    "1.5k": 1536,
    "1.5KB": 1500,
    "2KiB": 2048,
    "0.5M": 524_288,
    "2mb": 2e6,
    "1MiB": 1_048_576,
  }),
)("the size %s is %i bytes", async (text, bytes) => {
  expect((await parsed(`find / --larger-than ${text}`)).flags).toMatchObject({ largerThan: [bytes] });
});

test.each([
  "recover --keep 0 --keep 1",
  "recover --discard 1,",
  "apply --skip 1,",
  "find / --older-than 7",
  "find / --larger-than 1x",
  "find / --kind ttl,other",
  "find / --owner 12",
  "find / --name=",
  "find / --data=",
  "find / --rate 0",
  "backup x --keep 0",
  "backup x --data-dir a --server b",
  "backup x --data-dir a --admin b",
  "restore x --end-sessions --keep-sessions",
  "member remove --above 0",
  "once /a --skip-exit-code 256",
  "set /a -c -v 0",
  "delete /a -R -v 0",
  "acl set /a x -R -v 0",
  "create /a -c -s",
  "create /a -c --ttl 1",
  "undo 0x1 --txn --to 0x2",
  "export /a --dir x --at 0x1",
  "export /a --dir x --data-dir y",
  "apply --skip 1 --replace-cas",
  "apply --skip 1 --retire-cas",
  "apply --skip 1 --recreate empty",
  "init a --add --ports 1",
  "init a --add --backup-to x",
  "init a --add --data-dir x",
  "get /a --server=",
  "get /a --auth-file=",
  "get /a --linearizable --at 0x1",
])("%s is invalid", async (line) => {
  expect(await parsed(line)).toEqual({ code: 1 });
});

test.each(["status", "top", "doctor", "rollout", "apps", "migrate plan", "migrate run x"])(
  "%s has its own exit code for an unknown flag",
  async (line) => {
    expect(await parsed(`${line} --unknown`)).toEqual({ code: 3 });
  },
);

test("a value after = is kept whole, and a missing one is an error", async () => {
  expect((await parsed("server --data-dir=a\nb")).flags).toMatchObject({ dataDir: "a\nb" });
  expect(await parsed("server --data-dir")).toEqual({ code: 1 });
});
