import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { splitLine } from "../../../../src/cli/commands/completion/split-line.ts";
import { PROGRAM } from "../../../../src/cli/definitions/index.ts";
import { credentialsOf, serverOf, tlsFilesOf } from "../../../../src/cli/frame/connection.ts";
import type { CommandDefinition } from "../../../../src/cli/frame/definition.ts";
import { runCommandLine } from "../../../../src/cli/frame/run-command-line.ts";
import { adminUrlOf } from "../../../../src/monitor/admin-discovery.ts";
import { formatTable } from "../../../../src/tools/table.ts";
import { runMenagerie } from "../../../support/cli/run-menagerie.ts";

function commandsOf(command: CommandDefinition, names: string[] = []): [string, CommandDefinition][] {
  const below = (command.subcommands ?? []).flatMap((each) => commandsOf(each, [...names, each.name]));
  return [[names.join(" "), command], ...below];
}

/** Parses a command line without running its command. */
async function parse(line: string) {
  const result: { args?: readonly string[]; trailing?: readonly string[]; flags?: object; err: string } = {
    err: "",
  };
  const recording = (command: CommandDefinition): CommandDefinition => ({
    ...command,
    subcommands: (command.subcommands ?? []).map(recording),
    ...(command.run && {
      async run({ args, trailing, flags }) {
        Object.assign(result, { args, trailing, flags });
        return 0;
      },
    }),
  });
  const code = await runCommandLine(
    recording(PROGRAM),
    splitLine(line.replace(/ +# .*/, ""), "bash").words.slice(1),
    {
      variables: {},
      output: { out() {}, err: (text) => (result.err += text) },
      prompt: async () => undefined,
      readInput: async () => new Uint8Array(0),
    },
  );
  return { code, ...result };
}

test.each(commandsOf(PROGRAM))(
  "menagerie %s has help for every flag, and examples that parse",
  async (name, command) => {
    const { code, out } = await runMenagerie([...name.split(" ").filter(Boolean), "--help"]);
    expect(code).toBe(0);
    for (const flag of command.flags ?? []) if (!flag.isHidden) expect(out).toContain(flag.syntax);
    expect(command.examples.length).toBeGreaterThan(0);
    for (const example of command.examples)
      expect([example, await parse(example)]).toMatchObject([example, { code: 0, err: "" }]);
  },
);

test.each([
  ["check --config d", { configDir: "d" }],
  ["migrate plan a:1 --config f --config g", { configFile: ["f", "g"] }],
  ["backup --json list d", { json: true }],
  ["migrate plan --config --config", { configFile: ["--config"] }],
])("the command line %s is understood", async (line, flags) => {
  expect(await parse(`menagerie ${line}`)).toMatchObject({ code: 0, flags });
});

test.each(["get /a /b", "get -w /a", "get -server a:1 /a", "ls -server a:1", "log d --from 0x2"])(
  "the command line %s is a usage error",
  async (line) => expect((await parse(`menagerie ${line}`)).code).toBe(1),
);

test.each([
  "set /a b --sever x",
  "set /a two words",
  "delete /a /b",
  "create /a --server=",
  "lock /a true",
  "copy /a --to x",
])("%s is rejected before its command runs", async (line) => {
  const result = await parse(`menagerie ${line}`);
  expect([result.code, result.args]).toEqual([1, undefined]);
});

test("arguments after -- reach the command of lock unparsed", async () => {
  const { trailing } = await parse("menagerie lock /a -- ls -server --help -- x");
  expect(trailing).toEqual(["ls", "-server", "--help", "--", "x"]);
});

test("a flag overrides the environment, which overrides the default", () => {
  const variables = { MENAGERIE_SERVER: "b:2" };
  expect([serverOf({ server: "a:1" }, variables), serverOf({}, variables), serverOf({}, {})]).toEqual([
    "a:1",
    "b:2",
    "localhost:2181",
  ]);
});

test("credentials come from a file with a byte order mark and CRLF, and flags replace the environment's", () => {
  const directory = mkdtempSync(join(tmpdir(), "menagerie-auth-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const authFile = join(directory, "auth");
  writeFileSync(authFile, "\ufeffann:s3cr3t \r\nrest");
  expect(credentialsOf({ authFile }, { MENAGERIE_AUTH: "bob:s3cr3t" })).toEqual(["ann:s3cr3t "]);
  expect(credentialsOf({}, { MENAGERIE_AUTH_FILE: authFile })).toEqual(["ann:s3cr3t "]);
});

test("a misspelt MENAGERIE_TLS does not turn TLS off", () => {
  expect(() => tlsFilesOf({}, { MENAGERIE_TLS: "ture" })).toThrow("must be true or false");
});

describe("the URL of a reported AdminServer", () => {
  test.each([
    ["zk1", "0.0.0.0", ["http"], false, "http://zk1:81/commands"],
    ["localhost", "127.0.0.1", ["http"], false, "http://127.0.0.1:81/commands"],
    ["zk1", "10.0.0.1", ["http", "https"], true, "https://zk1:81/commands"],
    ["zk1", "::", ["https"], false, "https://zk1:81/commands"],
    ["zk1", "0.0.0.0", ["http"], true, undefined],
    ["zk1", "127.0.0.1", ["http"], false, undefined],
  ] as const)("for %s, bound to %s with %j, TLS %s, is %s", (host, address, schemes, usesTls, url) => {
    const location = {
      state: "listening",
      address,
      port: 81,
      schemes,
      path: "/commands/",
      instance: "a",
    } as const;
    expect(adminUrlOf({ host, port: 1 }, location, usesTls).url).toBe(url);
  });
});

test("a table aligns its columns and drops those that do not fit", () => {
  const rows = [
    ["NAME", "N", "NOTE"],
    ["a", "100", "x"],
  ];
  expect(formatTable(rows, { rightAligned: [1], widthMax: 14 })).toEqual(["NAME    N", "a     100"]);
});

test.each(["-V", "--version"])("%s prints what the version command prints", async (flag) => {
  expect(await runMenagerie([flag])).toEqual(await runMenagerie(["version"]));
});
