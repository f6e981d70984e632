import { expect, test } from "vitest";
import { completeLine } from "../../../../../src/cli/commands/completion/complete-line.ts";
import { splitLine } from "../../../../../src/cli/commands/completion/split-line.ts";
import { PROGRAM } from "../../../../../src/cli/definitions/index.ts";
import type { CommandDefinition, FlagDefinition } from "../../../../../src/cli/frame/definition.ts";
import { liftCompletionDeadlines } from "../../../../support/cli/completion-deadlines.ts";
import { actionWorld } from "../../../../support/clients/action-world.ts";

const world = actionWorld();
const flags: FlagDefinition[] = [
  { syntax: "-m, --mode <mode>", description: "", aliases: ["--kind"], choices: ["fast", "slow"] },
  { syntax: "--out <file>", description: "", choices: ["none"], complete: "file" },
  { syntax: "--quiet", description: "" },
  { syntax: "--old", description: "", isHidden: true },
];
const argument = (syntax: string, ...choices: string[]) => ({ syntax, description: "", choices });
const command = (name: string, fields: Partial<CommandDefinition> = {}): CommandDefinition => ({
  name,
  summary: "",
  examples: [],
  ...fields,
});
const TOOL = command("tool", {
  subcommands: [
    command("copy", { flags, args: [argument("<from>", "a", "-a"), argument("[to...]", "b")] }),
    command("run", {
      flags,
      args: [argument("<job>", "j")],
      trailing: { syntax: "<command...>", description: "", complete: "file" },
      subcommands: [command("list")],
    }),
    command("say", { args: [argument("<text>", "a b'c'$!é", "h:p q")] }),
  ],
});

test.each([
  ["", "words copy run say"],
  ["help ", "words copy run say"],
  ["help run ", "words list"],
  ["copy -", "words -m --mode --out --quiet --help"],
  ["copy -m ", "words fast slow"],
  ["copy --kind s", "words slow"],
  ["copy --mode fast ", "words a -a"],
  ["copy --mode -- --q", "words --quiet"],
  ["copy --mode=fast --quiet --unknown ", "words a -a"],
  ["copy --mode= ", "words a -a"],
  ["copy a b b ", "words b"],
  ["copy -- -", "words -a"],
  ["copy -- --mode ", "words b"],
  ["copy --out ", "file"],
  ["copy --out n", "words none"],
  ["copy --out o", "file"],
  ["run ", "words list j"],
  ["run --quiet ", "words j"],
  ["run j ", "words"],
  ["run j -- -", "file"],
])("%j is completed with %s", async (line, expected) => {
  expect(await completeLine(TOOL, "zsh", { MENAGERIE_LINE: `tool ${line}` })).toBe(
    `${expected.replaceAll(" ", "\n")}\n`,
  );
});

test.each([
  ["bash", "a", undefined, "a\\ b\\'c\\'\\$\\!é"],
  ["bash", "'a b", "a b", "a b'\\''c'\\''$!é"],
  ["bash", '"a b', "a b", `a b'c'\\$"\\!"é`],
  ["bash", "h:", "", "p\\ q"],
  ["bash", "h:p\\ ", "p\\ ", "p\\ q"],
  ["fish", "h:p", "p", "h:p q"],
])("%s completes %j by replacing %j with %s", async (shell, word, MENAGERIE_WORD, expected) => {
  expect(await completeLine(TOOL, shell, { MENAGERIE_LINE: `tool say ${word}`, MENAGERIE_WORD })).toBe(
    `words\n${expected}\n`,
  );
});

test.each([
  ["bash", "a  ''\t\"\"\n", ["a", "", "", ""], undefined],
  ["bash", "'a\\' \\ b\\", ["a\\", " b"], undefined],
  ["bash", `a"b\\" 'c`, [`ab" 'c`], '"'],
  ["powershell", "C:\\a` b 'c`", ["C:\\a b", "c`"], "'"],
])("%s splits %j", (shell, line, words, openQuote) => {
  expect(splitLine(line, shell)).toEqual({ words, openQuote });
});

test("znodes are listed with the login on the line", async () => {
  liftCompletionDeadlines();
  const root = await world.plant("/a");
  await world.protect(root, "c");
  const complete = (rest: string) =>
    completeLine(PROGRAM, "zsh", {
      MENAGERIE_LINE: `menagerie get ${rest}`,
      MENAGERIE_SERVER: world.server.connectString,
    });
  expect(await complete(`${root}/`)).toBe("words\n");
  expect(await complete(`--auth ann:s3cr3t ${root}/`)).toBe(`words\n${root}/a\n`);
  expect(await complete("")).toContain("\n/zookeeper/\n");
});
