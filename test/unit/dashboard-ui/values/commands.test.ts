import { expect, test } from "vitest";
import { namesOnlineCommand, splitCommands } from "../../../../dashboard-ui/values/commands.ts";
import { PROGRAM } from "../../../../src/cli/definitions/index.ts";
import { type CommandDefinition, flagNames } from "../../../../src/cli/frame/definition.ts";

const FLAGS = "--server zk1:2281 --tls";

test.each([
  ["Run `menagerie init-admin USER`.", ["Run ", `menagerie init-admin USER ${FLAGS}`, "."]],
  ["`menagerie undo '/a`b'\\''c'`", ["", `menagerie undo '/a\`b'\\''c' ${FLAGS}`, ""]],
  ["`menagerie get /a --server other:1`", ["", "menagerie get /a --server other:1", ""]],
  ["with `menagerie rule`", ["with ", "menagerie rule", ""]],
  [
    '`addauth digest U:P`, `create /o "" auth::r`',
    ["", "addauth digest U:P", ", ", 'create /o "" auth::r', ""],
  ],
  ["/a`b`c does not exist", ["/a`b`c does not exist"]],
])("splits %j", (message, parts) => {
  expect(splitCommands(message, FLAGS)).toEqual(parts);
});

function* commandsOf(
  command: CommandDefinition,
  line: string,
  inherited: string[],
): Iterable<[string, boolean]> {
  const flags = [...inherited, ...(command.flags ?? []).flatMap(flagNames)];
  if (command.subcommands === undefined) yield [line, flags.includes("--server") && flags.includes("--tls")];
  for (const each of command.subcommands ?? []) yield* commandsOf(each, `${line} ${each.name}`, flags);
}

test("exactly the commands that have the flags get them", () => {
  const commands = [...commandsOf(PROGRAM, "menagerie", [])];
  const isCompleted = (line: string) => splitCommands(`\`${line}\``, FLAGS)[1]!.endsWith(FLAGS);
  expect(commands.map(([line]) => [line, isCompleted(line)])).toEqual(commands);
});

test("advice needs the flags only for a command that connects", () => {
  const texts = ["menagerie top shows who is limited.", "Run menagerie recover.", "Raise initLimit."];
  expect(texts.map(namesOnlineCommand)).toEqual([true, false, false]);
});
