// What the frame derives from a command's definition: its parser, its help and its errors.
import { describe, expect, test } from "vitest";
import { CliError } from "../../../../src/cli/frame/cli-error.ts";
import type { CommandDefinition } from "../../../../src/cli/frame/definition.ts";
import { runCommandLine } from "../../../../src/cli/frame/run-command-line.ts";
import { commaList, repeated, seconds, wholeNumber } from "../../../../src/cli/frame/values.ts";

function command(name: string, fields: Partial<CommandDefinition> = {}): CommandDefinition {
  return {
    name,
    summary: `do ${name}`,
    examples: [`tool ${name}`],
    async run({ args, trailing, flags, output }) {
      output.out(JSON.stringify({ name, args, trailing, flags }));
      return 0;
    },
    ...fields,
  };
}

const JSON_FLAG = { syntax: "--json", description: "as JSON" };
const TOOL: CommandDefinition = {
  name: "tool",
  summary: "a tool",
  version: "1.2",
  examples: [],
  subcommands: [
    command("serve", {
      group: "run",
      details: "It never ends.",
      usageExitCode: 3,
      suggestedFor: ["start"],
      args: [{ syntax: "[mode]", description: "how", default: "fast", choices: ["fast", "safe"] }],
      flags: [
        JSON_FLAG,
        { syntax: "-p, --port <port>", description: "where", aliases: ["-port"], parse: wholeNumber(1, 9) },
        { syntax: "--level <level>", description: "how loud", default: "low", choices: ["low", "high"] },
        { syntax: "--tag <tag>", description: "a label", default: [], parse: repeated },
        { syntax: "--quiet", description: "say nothing", aliases: ["-quiet"], conflicts: ["port"] },
        { syntax: "--internal", description: "for us", isHidden: true },
      ],
    }),
    command("wrap", {
      group: "data",
      flags: [JSON_FLAG],
      trailing: { syntax: "<program>", description: "" },
    }),
    command("read", {
      group: "data",
      args: [{ syntax: "[path]", description: "" }],
    }),
    command("legacy", { group: "other", emulatesApache: true }),
    command("store", {
      group: "other",
      defaultSubcommand: "list",
      subcommands: [command("list", { flags: [JSON_FLAG] })],
    }),
    command("fail", {
      group: "other",
      flags: [{ ...JSON_FLAG, syntax: "-j, --json" }],
      run: () => Promise.reject(new CliError("no", 5, "NO")),
    }),
    command("crash", { group: "other", run: () => Promise.reject(new TypeError("a bug")) }),
    command("three", { group: "other", run: async () => 3 }),
  ],
};

async function run(line: string, variables = {}) {
  const printed = { out: "", err: "" };
  const code = await runCommandLine(TOOL, line.split(" "), {
    variables,
    output: { out: (text) => (printed.out += text), err: (text) => (printed.err += text) },
    prompt: async () => undefined,
    readInput: async () => new Uint8Array(0),
  });
  return { code, ...printed };
}

const DEFAULTS = { level: "low", tag: [] };

test.each<[string, object]>([
  ["serve", { args: ["fast"], flags: DEFAULTS }],
  ["serve -port=9 safe", { args: ["safe"], flags: { ...DEFAULTS, port: 9 } }],
  [
    "serve --tag -port --tag=a -quiet",
    { args: ["fast"], flags: { ...DEFAULTS, tag: ["-port", "a"], quiet: true } },
  ],
  ["wrap -- --json x", { trailing: ["--json", "x"] }],
  ["read", {}],
  ["read -- -a", { args: ["-a"] }],
  ["legacy -x -- y", { args: ["-x", "--", "y"] }],
  ["store", { name: "list" }],
  ["store --json", { name: "list", flags: { json: true } }],
])("%s reaches its command", async (line, expected) => {
  const { out } = await run(line);
  expect(JSON.parse(out)).toEqual({
    name: line.split(" ")[0],
    args: [],
    trailing: [],
    flags: {},
    ...expected,
  });
});

test.each([
  ["serve slow", 3, "Allowed choices are fast, safe"],
  ["serve --level mid", 3, "Allowed choices are low, high"],
  ["serve --port", 3, "argument missing"],
  ["serve --port 10", 3, "Write a whole number from 1 to 9."],
  ["serve --port 1 --quiet", 3, "cannot be used with"],
  ["serve fast safe", 3, "too many arguments"],
  ["wrap --bogus", 1, "unknown option"],
])("%s is a usage error, as text or as JSON", async (line, exitCode, text) => {
  const message = expect.stringContaining(text);
  expect(await run(line)).toEqual({ code: exitCode, out: "", err: message });
  const { code, err } = await run(line.replace(" ", " --json "));
  expect([code, JSON.parse(err)]).toEqual([exitCode, { error: { message, code: "USAGE", exitCode } }]);
});

test("a command decides the exit code, and only an expected failure is printed", async () => {
  expect((await run("three")).code).toBe(3);
  expect(await run("fail")).toEqual({ code: 5, out: "", err: "no\n" });
  expect(JSON.parse((await run("fail -j")).err)).toEqual({
    error: { message: "no", code: "NO", exitCode: 5 },
  });
  await expect(run("crash")).rejects.toThrow("a bug");
  expect(await run("start")).toMatchObject({ code: 1, err: expect.stringContaining("Did you mean serve?") });
});

describe("help", () => {
  const helpOf = async (line: string) => (await run(line)).out.replace(/ +/g, " ");

  test("of the program lists the names of its commands by group", async () => {
    expect(await helpOf("--help")).toMatch(
      /-V, --version print the version\n -h, --help show this help\n\nRun servers:\n serve do serve\n\nRead and write znodes:\n wrap do wrap\n read do read\n\nOther:\n.* help show the help of a command\n/s,
    );
    expect((await run("-V")).out).toBe("1.2\n");
  });

  test("of a command has its details, defaults and examples, but no hidden flag", async () => {
    const help = await helpOf("serve --json --help");
    for (const part of [
      "Do serve.\n\nIt never ends.",
      'mode how (choices: "fast", "safe", default: "fast")',
      "--port <port> where\n",
      "a label (default: none)",
      "Examples:\n tool serve",
    ])
      expect(help).toContain(part);
    expect(help).not.toContain("--internal");
    expect(await helpOf("wrap -h")).toContain("Usage: tool wrap [options] -- <program>");
    expect(await helpOf("store --help")).toContain("list do list");
  });

  test("of an imitated program is ours, unless a script of Apache's asks", async () => {
    expect(await helpOf("legacy --help")).toContain("Do legacy.");
    expect(JSON.parse((await run("legacy --help", { ZOOSCRIPT: "zkCli.sh" })).out).args).toEqual(["--help"]);
  });
});

test("a range includes both of its ends", () => {
  expect([["2", "4"].map(wholeNumber(2, 4)), ["2", "1m"].map(seconds(2, 60))]).toEqual([
    [2, 4],
    [2, 60],
  ]);
  for (const text of ["1", "5", "3.0"]) expect(() => wholeNumber(2, 4)(text)).toThrow("from 2 to 4");
  for (const text of ["1", "61s", "soon"]) expect(() => seconds(2, 60)(text)).toThrow("from 2 to 60");
  expect(() => wholeNumber(2)("1")).toThrow("of 2 or more");
  expect(commaList("b,c", ["a"])).toEqual(["a", "b", "c"]);
});
